"""Fencing in Pacemaker's configuration."""

import re
import xml.etree.ElementTree as ET
from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.errors import ClusterError
from fabfile.core.fencing.configuration import (
    configure,
    configured,
    fenced_properties,
    fencing_xml,
    has,
    outdated,
    wanted,
)
from fabfile.core.fencing.device import Device, Fencing
from fabfile.core.pacemaker.formation import UNFENCED
from tests.pages import DOCS

THREE = ["node0", "node1", "node2"]
ONE_FOR_ALL = Fencing(
    devices=(
        Device(
            id="fencing",
            agent="fence_sirikata_local",
            parameters={"cluster": "demo-3f2a"},
            targets={name: name for name in THREE},
            timeout=20,
        ),
    )
)
ONE_EACH = Fencing(
    devices=tuple(
        Device(
            id=f"fencing.{name}", agent="fence_ipmilan", parameters={"ip": "192.0.2.1"}, targets={name: ""}
        )
        for name in THREE
    ),
    head_start=10,
    deadtime=60,
)


def cib(fencing: Fencing, nodes: list[str], properties: dict[str, str]) -> str:
    """A CIB that holds that fencing and those options."""
    root = ET.Element("cib")
    configuration = fencing_xml(fencing, nodes)
    root.append(configuration)
    options = ET.SubElement(ET.SubElement(configuration, "crm_config"), "cluster_property_set", id="x")
    for name, value in properties.items():
        ET.SubElement(options, "nvpair", id=f"x-{name}", name=name, value=value)
    return ET.tostring(root, encoding="unicode")


def values(fencing: Fencing, nodes: list[str]) -> list[dict[str, str]]:
    """The parameters of each device."""
    return [
        {
            pair.get("name", ""): pair.get("value", "")
            for pair in device.iterfind("instance_attributes/nvpair")
        }
        for device in fencing_xml(fencing, nodes).iter("primitive")
    ]


@pytest.mark.parametrize("fencing", [ONE_FOR_ALL, ONE_EACH], ids=["one for all", "one each"])
@pytest.mark.parametrize("nodes", [THREE, THREE[:2], THREE[:1]], ids=["3 nodes", "2 nodes", "1 node"])
def test_what_is_put_into_a_configuration_is_found_there(fencing: Fencing, nodes: list[str]) -> None:
    properties = fenced_properties(fencing, len(nodes))
    assert configured(cib(fencing, nodes, properties)) == wanted(fencing, nodes)
    assert configured(cib(fencing, nodes, properties)).enabled
    assert not configured(cib(fencing, nodes, dict(UNFENCED))).enabled


def test_another_parameter_is_a_difference() -> None:
    other = Fencing(devices=(Device(id="fencing", agent="fence_sirikata_local", targets={"node0": "node0"}),))
    assert wanted(other, THREE) != wanted(ONE_FOR_ALL, THREE)


def test_pacemaker_fences_where_its_configuration_says_nothing() -> None:
    assert configured("<cib/>").enabled


def test_one_device_for_all_nodes_knows_each_by_its_name() -> None:
    (device,) = values(ONE_FOR_ALL, THREE)
    assert device["cluster"] == "demo-3f2a"
    assert device["pcmk_host_map"] == "node0:node0;node1:node1;node2:node2"
    assert device["pcmk_reboot_timeout"] == "20s"
    assert "pcmk_delay_base" not in device


def test_a_device_of_one_node_serves_it_alone_and_runs_elsewhere() -> None:
    root = fencing_xml(ONE_EACH, THREE)
    assert [device["pcmk_host_list"] for device in values(ONE_EACH, THREE)] == THREE
    assert [(each.get("rsc"), each.get("node"), each.get("score")) for each in root.iter("rsc_location")] == [
        (f"_fencing.{name}", name, "-INFINITY") for name in THREE
    ]


def test_of_two_nodes_the_first_is_ahead_and_more_so_the_one_that_runs_more() -> None:
    first, second, _ = values(ONE_EACH, THREE[:2])
    assert first["pcmk_delay_base"] == "node0:10s"
    assert "pcmk_delay_base" not in second
    assert fenced_properties(ONE_EACH, 2)["priority-fencing-delay"] == "20s"
    assert fenced_properties(ONE_EACH, 3)["priority-fencing-delay"] == "0s"
    assert configured(cib(ONE_EACH, THREE[:2], {})).priority
    assert not configured(cib(ONE_EACH, THREE, {})).priority


def test_a_node_whose_name_begins_with_that_of_the_first_is_not_ahead() -> None:
    late = ["node1", "node10"]
    device = Device(id="fencing", agent="fence_test", targets={name: name for name in late})
    (found,) = values(Fencing(devices=(device,), head_start=10), late)
    assert found["pcmk_delay_base"] == "node10:0s;node1:10s"


def test_nodes_that_start_together_wait_for_each_other_before_they_fence() -> None:
    assert fenced_properties(ONE_FOR_ALL, 3)["dc-deadtime"] == "20s"
    assert fenced_properties(ONE_EACH, 3)["dc-deadtime"] == "60s"
    assert UNFENCED["dc-deadtime"] == "2s"


def test_a_joining_node_leaves_a_device_behind_that_is_not_its_own_any_more() -> None:
    found = configured(cib(ONE_EACH, THREE, {}))
    another = replace(ONE_EACH.devices[2], parameters={"ip": "192.0.2.2"})
    changed = replace(ONE_EACH, devices=(*ONE_EACH.devices[:2], another))
    without = replace(ONE_EACH, devices=ONE_EACH.devices[:2])
    for now in (changed, without):
        complete = wanted(now, THREE)
        assert outdated(found, complete, ["node2"]) == ["_fencing.node2"]
        assert outdated(found, complete, ["node0", "node1"]) == []
    assert outdated(found, wanted(ONE_EACH, THREE), THREE) == []
    single = configured(cib(ONE_FOR_ALL, THREE, {}))
    assert outdated(single, wanted(Fencing(), THREE), THREE) == []


def test_devices_of_other_tools_are_told_apart() -> None:
    found = configured(
        '<cib><resources><primitive id="apc" class="stonith" type="fence_apc"/></resources></cib>'
    )
    assert found.others == ("apc",)
    assert not found.devices


def test_what_is_configured_is_what_is_wanted_and_what_is_not_needed_goes() -> None:
    cib = ET.fromstring("<cib><configuration/></cib>")
    for fencing, names in ((ONE_FOR_ALL, THREE[:2]), (ONE_FOR_ALL, THREE)):
        configure(cib, fencing, names, fenced_properties(fencing, len(names)))
        found = configured(ET.tostring(cib, encoding="unicode"))
        assert found == wanted(fencing, names)


def test_what_is_not_xml_is_an_error() -> None:
    with pytest.raises(ClusterError, match="cannot be read"):
        configured("Call cib_query failed")


def test_how_nodes_are_fenced_is_shown_without_secrets() -> None:
    assert "hunter2" not in repr(Fencing(files={"/etc/x": b"hunter2"}))


def test_the_watchdog_that_the_page_configures_is_a_device_of_another_tool() -> None:
    (primitive,) = re.findall(
        r"--xml-text '(<primitive .*>)'", (DOCS / "operations/fence-devices.md").read_text()
    )
    found = configured(f"<cib><resources>{primitive}</resources></cib>")
    assert (found.others, found.devices) == (("watchdog",), {})


def _changed(fencing: Fencing, **changes: Any) -> Fencing:
    return replace(fencing, devices=tuple(replace(device, **changes) for device in fencing.devices))


def test_devices_that_their_meta_data_have_completed_are_as_wanted() -> None:
    completed = _changed(ONE_EACH, timeout=290, parameters={"ip": "192.0.2.1", "disable_timeout": "0"})
    assert has(wanted(completed, THREE), ONE_EACH, THREE)


@pytest.mark.parametrize(
    ("fencing", "changes"),
    [
        (ONE_EACH, {"parameters": {"ip": "192.0.2.2"}}),
        (ONE_EACH, {"parameters": {"ip": "192.0.2.1", "lanplus": "1"}}),
        (ONE_FOR_ALL, {"timeout": 21}),
    ],
)
def test_a_device_with_another_or_a_surplus_parameter_is_not(
    fencing: Fencing, changes: dict[str, Any]
) -> None:
    assert not has(wanted(_changed(fencing, **changes), THREE), fencing, THREE)
