"""The incidents of a service that runs, but is not ready."""

import pytest

from fabfile.node.events.status import Resource

from .scene import NODES, Scene


@pytest.fixture
def scene() -> Scene:
    """`app` has a copy on each node."""
    scene = Scene()
    scene.status.resources["app"] = Resource("copies", NODES)
    scene.wait(1)
    return scene


def fail_probes(scene: Scene, *nodes: str) -> None:
    scene.run("app", *NODES, unready=dict.fromkeys(nodes, "HTTP 500"))


def test_copies_that_all_fail_their_probes_in_turn_are_one_critical_incident(scene: Scene) -> None:
    for count in (1, 2, 3):
        fail_probes(scene, *NODES[:count])
        scene.wait(5)
    scene.wait(300)
    fail_probes(scene)
    scene.wait(20)
    assert scene.messages == [
        "firing: app runs on node0, node1, node2, but is not ready (HTTP 500)",
        "resolved: app is ready on node0, node1, node2 again",
    ]
    assert scene.state.outbox[0].severity == "critical"


def test_the_alert_says_that_the_proxy_uses_copies_that_are_not_ready(scene: Scene) -> None:
    scene.change(routed=frozenset({"app"}))
    fail_probes(scene, *NODES)
    scene.wait(40)
    [message] = scene.messages
    assert message.endswith("is not ready (HTTP 500); the proxy sends it requests all the same")


def test_one_copy_is_a_warning_which_does_not_hide_the_failure_of_all(scene: Scene) -> None:
    fail_probes(scene, "node1")
    scene.wait(40)
    assert scene.messages == ["firing: app is not ready on node1 (HTTP 500); it is ready on node0, node2"]
    fail_probes(scene, *NODES)
    scene.wait(40)
    assert [message.severity for message in scene.state.outbox] == ["warning", "critical"]
    fail_probes(scene)
    scene.wait(20)
    assert scene.state.incidents == {}


def test_a_probe_that_fails_during_a_switchover_raises_nothing(scene: Scene) -> None:
    fail_probes(scene, *NODES)
    scene.wait(25)
    fail_probes(scene)
    scene.wait(60)
    assert scene.messages == []


def test_a_service_that_no_longer_runs_is_not_called_ready(scene: Scene) -> None:
    fail_probes(scene, *NODES)
    scene.wait(40)
    scene.run("app", unready={})
    scene.wait(60)
    scene.run("app", wanted=False)
    scene.wait(1)
    assert scene.messages[1:] == ["resolved: app was stopped"]
