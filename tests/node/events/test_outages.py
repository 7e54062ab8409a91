"""Outages during planned work, a dead Puppet master, and crashes that have several witnesses."""

from dataclasses import replace

import pytest

from fabfile.node.events import status
from fabfile.node.events.status import Failure, Node, Resource
from fabfile.node.shared.messages import Danger

from .scene import NODES, Scene

ONLY_NODE1 = frozenset({"node0", "node2"})
CONSTRAINTS = """<constraints>
  <rsc_order id="a" first="web" then="proxy.copies" kind="Mandatory"/>
  <rsc_colocation id="b" rsc="helper" with-rsc="proxy.copies" score="INFINITY"/>
  <rsc_colocation id="c" rsc="rival" with-rsc="web" score="-INFINITY"/>
</constraints>"""


@pytest.fixture
def scene() -> Scene:
    return Scene()


@pytest.mark.parametrize("away", [Node(held=True), Node(online=False, clean=True)], ids=["standby", "off"])
@pytest.mark.parametrize("banned", [frozenset(), ONLY_NODE1], ids=["free", "bound to another node"])
def test_an_absent_node_does_not_excuse_a_service_that_may_run_elsewhere(
    scene: Scene, away: Node, banned: frozenset[str]
) -> None:
    scene.run("_fencing", "node2")
    scene.status.nodes["node0"] = away
    scene.run("web", banned=banned)
    scene.wait(100)
    assert scene.messages == ["firing: web has not run for 90 s"]


def test_a_service_may_wait_for_its_node_in_standby_but_not_for_ever(scene: Scene) -> None:
    scene.status.nodes["node1"] = Node(held=True)
    scene.run("web", banned=ONLY_NODE1)
    scene.wait(890)
    assert scene.messages == []
    scene.wait(20)
    assert scene.messages == ["firing: web has not run for 15 minutes: it waits for node1"]


def test_only_the_services_that_need_a_waiting_service_are_excused_with_it(scene: Scene) -> None:
    scene.status.nodes["node1"] = Node(held=True)
    scene.run("web", banned=ONLY_NODE1)
    scene.status.resources.update(dict.fromkeys(["proxy", "helper", "rival"], Resource()))
    scene.status = status.with_needs(scene.status, CONSTRAINTS)
    scene.wait(100)
    assert scene.messages == ["firing: rival has not run for 90 s"]


@pytest.mark.parametrize(
    ("seconds", "messages"),
    [(170, []), (600, ["firing: text", "resolved: the Puppet master responds again"])],
)
def test_a_dead_puppet_master_is_one_incident_and_its_restart_none(
    scene: Scene, seconds: int, messages: list[str]
) -> None:
    healthy = dict(scene.reports)
    for node in NODES:
        scene.reports[node] = replace(healthy[node], dangers=(Danger("master", "puppet", node, "text"),))
    scene.wait(seconds)
    scene.reports = healthy
    scene.wait(40)
    assert scene.messages == messages


@pytest.mark.parametrize(
    ("seconds", "messages"),
    [(40, []), (80, ["firing: text", "resolved: the programs of node1 no longer wait for memory"])],
)
def test_a_node_that_keeps_waiting_for_memory_is_an_incident(
    scene: Scene, seconds: int, messages: list[str]
) -> None:
    healthy = scene.reports["node1"]
    scene.reports["node1"] = replace(healthy, dangers=(Danger("low-memory", "node1", "node1", "text"),))
    scene.wait(seconds)
    scene.reports["node1"] = healthy
    scene.wait(40)
    assert scene.messages == messages


def fail(scene: Scene, resource: str, node: str, operation: str, call: str) -> None:
    """Pacemaker lists one more failed operation."""
    failure = Failure(f"{operation} {call} {scene.now}", resource, node, "reason", operation, call)
    scene.change(failures=(*scene.status.failures, failure))


@pytest.mark.parametrize(
    ("operations", "count"),
    [
        ([("asyncmon", "30"), ("monitor", "12")], 1),
        ([("monitor", "12"), ("asyncmon", "30")], 1),
        ([("asyncmon", "30"), ("asyncmon", "30")], 1),
        ([("asyncmon", "30"), ("asyncmon", "33")], 2),
        ([("asyncmon", "30"), ("start", "32")], 2),
    ],
)
def test_one_crash_is_counted_once(scene: Scene, operations: list[tuple[str, str]], count: int) -> None:
    for operation, call in operations:
        fail(scene, "web", "node1", operation, call)
        scene.wait(1)
    scene.wait(10)
    assert scene.kinds.count("service-failed") == count
    assert ("failed 2 times" in scene.messages[0]) == (count == 2)


def test_a_crash_of_a_primary_and_its_failover_are_one_failure(scene: Scene) -> None:
    fail(scene, "db", "node2", "monitor", "12")
    scene.run("db")
    scene.wait(30)
    scene.run("db", "node0")
    scene.wait(70)
    assert scene.messages[1:] == ["resolved: db runs on node0 and has not failed for 60 s"]


def test_a_copy_that_has_failed_starts_again_on_its_own_node(scene: Scene) -> None:
    scene.status.resources["app"] = Resource("copies", NODES)
    scene.wait(20)
    scene.events.clear()
    scene.fail("app", "node1")
    scene.run("app", "node0", "node2")
    scene.wait(3)
    scene.run("app", *NODES)
    scene.wait(1)
    assert [event.node for event in scene.events if event.kind == "service-started"] == ["node1"]


def test_a_service_without_a_process_is_down_whatever_pacemaker_says() -> None:
    scene = Scene()
    scene.run("web", "node1", has_unit=True)
    scene.fail("web", "node1")
    scene.reports["node1"] = replace(scene.reports["node1"], units=[])
    scene.wait(60)
    scene.change(failures=())
    scene.run("web", "node1")
    scene.wait(600)
    assert "service-started" not in scene.kinds
    assert [message.partition(":")[0] for message in scene.messages] == ["firing"]

    scene.reports["node1"] = replace(scene.reports["node1"], units=["web"])
    scene.wait(70)
    assert scene.kinds.count("service-started") == 1
    assert scene.messages[-1].startswith("resolved: web runs on node1")
