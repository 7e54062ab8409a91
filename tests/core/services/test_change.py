"""Services in Pacemaker's configuration: put there, told to stop, taken out, and put back."""

import xml.etree.ElementTree as ET
from dataclasses import replace

import pytest

from fabfile.core.pacemaker.cib import parse_services
from fabfile.core.services.change import drop, foreign, halt, halted, put, restore, resume
from tests.builders import nodes, service

WEB, DB, OH = service("web", after=("db",)), service("db"), service("oh")
CIB = """<cib><configuration><crm_config><cluster_property_set id="sirikata.places">
<nvpair id="p" name="sirikata-place-oh" value="node1:1"/><nvpair id="q" name="other" value="a b oh"/>
</cluster_property_set></crm_config><resources>
<primitive id="db" class="ocf" provider="sirikata" type="service"><meta_attributes id="m">
<nvpair id="n" name="target-role" value="Stopped"/><nvpair id="o" name="priority" value="5"/>
</meta_attributes>
<instance_attributes id="db.parameters"><nvpair id="db.parameters.user" name="user" value="joe"/>
</instance_attributes></primitive>
<primitive id="oh" class="ocf" provider="sirikata" type="service"/>
<group id="g"><primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"/></group>
<primitive id="stop" class="stonith" type="fence_aws"/>
</resources><constraints>
<rsc_location id="db.prefers" rsc="db" node="node2" score="50"/>
<rsc_location id="theirs" rsc="db" node="node1" score="7"/>
<rsc_location id="cli-ban-web-on-node1" rsc="web" node="node1" score="-INFINITY"/>
<rsc_colocation id="near" rsc="oh" with-rsc="vip" score="INFINITY"/>
</constraints></configuration></cib>"""


def canonical(cib: ET.Element) -> str:
    return ET.canonicalize(ET.tostring(cib, encoding="unicode"), strip_text=True)


@pytest.fixture
def cib() -> ET.Element:
    return ET.fromstring(CIB)


def ids(cib: ET.Element, path: str) -> list[str]:
    return [each.get("id", "") for each in cib.iterfind(f"configuration/{path}")]


def test_the_configuration_says_who_was_told_to_stop_and_what_is_not_ours() -> None:
    assert halted(CIB) == {"db"}
    assert foreign(CIB) == {"vip": "ocf:heartbeat:IPaddr2", "stop": "stonith:fence_aws"}


def test_what_was_put_there_is_read_again(cib: ET.Element) -> None:
    wanted = [replace(DB, on=1), WEB]
    put(cib, wanted, nodes(3))
    found = parse_services(ET.tostring(cib, encoding="unicode"), nodes(3))
    assert [found[each.id] for each in wanted] == wanted
    assert halted(ET.tostring(cib, encoding="unicode")) == set()


def test_of_what_is_changed_only_what_other_tools_have_set_stays(cib: ET.Element) -> None:
    put(cib, [DB], nodes(3))
    db = next(cib.iter("primitive"))
    assert {pair.get("name") for pair in db.iter("nvpair")} == {"command", "priority"}
    assert "theirs" in ids(cib, "constraints/*") and "db.prefers" not in ids(cib, "constraints/*")


def test_a_new_service_inherits_no_ban_of_a_former_one(cib: ET.Element) -> None:
    put(cib, [WEB], nodes(3))
    assert ids(cib, "constraints/*") == [
        "db.prefers",
        "theirs",
        "near",
        "web.after.db",
        "db.stays",
        "web.stays",
    ]


def test_what_goes_stops_before_what_comes_starts(cib: ET.Element) -> None:
    put(cib, [WEB], nodes(3))
    halt(cib, ["oh", "unknown"], before=["web"])
    orders = [order for order in cib.iter("rsc_order") if order.get("first-action")]
    assert [(o.get("first"), o.get("first-action"), o.get("then"), o.get("then-action")) for o in orders] == [
        ("oh", "stop", "web", "start")
    ]
    assert halted(ET.tostring(cib, encoding="unicode")) == {"db", "oh"}


def test_what_is_dropped_leaves_nothing_that_names_it(cib: ET.Element) -> None:
    drop(cib, ["oh"])
    assert ids(cib, "resources/*") == ["db", "g", "stop"]
    assert "near" not in ids(cib, "constraints/*")
    assert cib.find(".//cluster_property_set") is None


def test_everything_can_be_put_back(cib: ET.Element) -> None:
    before = ET.fromstring(CIB)
    put(cib, [WEB, replace(DB, command="/bin/other")], nodes(3))
    halt(cib, ["oh", "vip"], before=["web", "db"])
    restore(cib, before, ["web", "db", "oh", "vip"])
    assert sorted(ids(cib, "constraints/*")) == sorted(ids(before, "constraints/*"))
    assert canonical(cib.find("configuration/resources")) == canonical(before.find("configuration/resources"))  # type: ignore[arg-type]


def test_a_role_comes_back_as_it_was(cib: ET.Element) -> None:
    halt(cib, ["db", "oh"])
    resume(cib, ET.fromstring(CIB), ["db", "oh", "gone"])
    assert canonical(cib) == canonical(ET.fromstring(CIB))
