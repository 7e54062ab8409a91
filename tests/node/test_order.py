"""What a start or a stop in the background waits for."""

import xml.etree.ElementTree as ET

import pytest

from fabfile.core.services import change
from fabfile.core.spec.service import Service
from fabfile.node.service.order import Relations, is_fenced
from fabfile.node.shared.crm_mon import ClusterStatus, MemberState, ResourceState
from tests.builders import nodes, service

BACK = service("back")
FRONT = service("front", after=("back",))
COPIES = [service("back", copies="all"), service("front", after=("back",), copies="all")]
DISK = service("disk", "ocf:heartbeat:Filesystem device=/dev/vdb directory=/srv fstype=ext4")


def configured(services: list[Service]) -> ET.Element:
    cib = ET.fromstring("<cib><configuration/></cib>")
    change.put(cib, services, nodes())
    return cib


def status(*instances: str, unclean: str = "", fencing: bool = True) -> ClusterStatus:
    """Instances such as `back Starting node0`."""
    resources = []
    for name, role, node in map(str.split, instances):
        flags = {"active": True, "failed": False, "managed": True, "blocked": False}
        resources.append(
            ResourceState(id=name, agent="", role=role, target="", nodes=(node,), is_detached=True, **flags)
        )
    members = tuple(MemberState(name=name, online=name != unclean, unclean=name == unclean) for name in "ab")
    return ClusterStatus(
        quorate=True,
        coordinator="a",
        fencing=fencing,
        maintenance=False,
        nodes=members,
        resources=tuple(resources),
        failures=(),
    )


@pytest.mark.parametrize(
    ("services", "instances", "awaited"),
    [
        ([BACK, service("front")], ["back Starting node0"], []),
        ([BACK, service("front")], ["front Stopping node1"], ["front"]),
        ([BACK, FRONT], ["back Starting node1"], ["back"]),
        ([BACK, FRONT], ["back Stopping node1"], ["back"]),
        ([BACK, FRONT], [], ["back"]),
        ([BACK, FRONT], ["back Started node1"], []),
        ([COPIES[0], FRONT], ["back Starting node0", "back Started node1"], []),
        (COPIES, ["back Starting node0", "back Started node1"], ["back"]),
        (COPIES, ["back Started node0", "front Stopping node1"], []),
        ([BACK, service("front", apart_from=("back",))], ["back Stopping node0"], ["back"]),
        ([BACK, service("front", apart_from=("back",))], ["back Stopping node1"], []),
        ([service("front", "/bin/serve ADDRESS", address="10.0.0.9")], [], []),
    ],
)
def test_a_start_on_node0_waits_as_pacemaker_would(
    services: list[Service], instances: list[str], awaited: list[str]
) -> None:
    assert Relations(configured(services)).before_start("front", "node0", status(*instances)) == awaited


def test_a_start_waits_for_the_service_that_it_replaces() -> None:
    cib = configured([BACK, service("front")])
    change.halt(cib, ["back"], before=["front"])
    assert Relations(cib).before_start("front", "node0", status("back Stopping node1")) == ["back"]
    assert Relations(cib).before_start("front", "node0", status()) == []


@pytest.mark.parametrize(
    ("services", "instance", "awaited"),
    [
        ([BACK, FRONT], "front Stopping node1", ["front"]),
        ([BACK, FRONT], "front Starting node1", []),
        ([BACK, service("front")], "front Stopping node1", []),
        (COPIES, "front Stopping node0", ["front"]),
        (COPIES, "front Stopping node1", []),
    ],
)
def test_a_stop_on_node0_waits_for_the_services_that_start_after_it(
    services: list[Service], instance: str, awaited: list[str]
) -> None:
    assert Relations(configured(services)).before_stop("back", "node0", status(instance)) == awaited


@pytest.mark.parametrize(
    ("services", "may_detach"),
    [
        ([BACK, FRONT, DISK], True),
        ([service("front", "/bin/serve ADDRESS", address="10.0.0.9")], True),
        ([DISK, service("front", after=("disk",))], False),
        ([DISK, service("back", after=("disk",)), FRONT], False),
        ([DISK, service("front", apart_from=("disk",))], False),
    ],
)
def test_pacemaker_waits_in_full_for_a_service_that_is_ordered_with_another_agent(
    services: list[Service], may_detach: bool
) -> None:
    assert Relations(configured(services)).may_detach("front") == may_detach


def test_an_order_of_another_tool_is_left_to_pacemaker() -> None:
    cib = configured([BACK, service("front")])
    ET.SubElement(
        next(cib.iter("constraints")), "rsc_order", id="order-back-front", first="back", then="front"
    )
    assert not Relations(cib).may_detach("front")
    assert Relations(cib).before_start("front", "node0", status()) == []


@pytest.mark.parametrize(
    ("cluster", "members", "is_safe"),
    [
        (status(), {"a", "b"}, True),
        (status(), {"a"}, False),
        (status(unclean="b"), {"a"}, False),
        (status(unclean="b"), {"a", "b"}, False),
        (status(unclean="b", fencing=False), {"a"}, True),
    ],
)
def test_a_node_that_was_lost_during_a_stop_has_to_be_fenced(
    cluster: ClusterStatus, members: set[str], is_safe: bool
) -> None:
    assert is_fenced(cluster, members) == is_safe
