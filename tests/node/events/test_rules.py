"""What counts as an incident, and when its messages are due."""

import json
from dataclasses import asdict, replace

import pytest

from fabfile.node.events import state
from fabfile.node.events.incidents import rules
from fabfile.node.events.status import Failure, Node, Resource
from fabfile.node.shared.messages import Danger

from .scene import NODES, Scene


@pytest.fixture
def scene() -> Scene:
    return Scene()


def test_an_idle_cluster_has_no_events_and_keeps_its_state(scene: Scene) -> None:
    before = scene.state
    scene.wait(1800)
    assert (scene.events, scene.state) == ([], before)
    assert rules.pause(scene.state) == 15


def test_a_lost_node_is_one_message_with_the_reaction_and_one_when_it_is_back(scene: Scene) -> None:
    scene.lose("node1")
    scene.wait(2)
    scene.fence("node1")
    scene.wait(2)
    assert scene.messages == []
    scene.run("web", "node2")
    scene.wait(600)
    scene.boot("node1")
    scene.wait(10)
    assert scene.messages == [
        "firing: node1 was lost and fenced; web runs on node2 after 4.0 s",
        "resolved: node1 is online again",
    ]
    assert scene.kinds == ["node-lost", "node-fenced", "service-moved", "alert", "node-joined", "resolved"]


def test_the_next_sender_finds_a_loss_that_was_over_before_it_looked(scene: Scene) -> None:
    scene.state = state.from_json(json.loads(json.dumps(asdict(scene.state))))
    scene.lose("node1")
    scene.now += 3
    scene.fence("node1")
    scene.run("web", "node0")
    scene.wait(1)
    assert scene.messages == ["firing: node1 was lost and fenced; web runs on node0 after 3.0 s"]


@pytest.mark.parametrize(
    ("result", "seconds", "text"),
    [
        ("success", 7, "node1 was lost and fenced; web does not run"),
        ("failed", 9, "node1 was lost and could not be fenced; web does not run"),
        ("pending", 31, "node1 was lost and is not fenced yet; web does not run"),
    ],
)
def test_a_reaction_that_fails_is_part_of_the_one_message(
    scene: Scene, result: str, seconds: int, text: str
) -> None:
    scene.lose("node1")
    scene.fence("node1", result)
    scene.wait(seconds)
    assert scene.messages == [f"firing: {text}"]
    scene.wait(600)
    assert len(scene.messages) == 1


def test_without_fencing_a_loss_waits_for_none(scene: Scene) -> None:
    scene.change(fencing=False)
    scene.lose("node1")
    scene.wait(1)
    scene.run("web", "node0")
    scene.wait(1)
    assert scene.messages == ["firing: node1 was lost; web runs on node0 after 1.0 s"]


def test_a_node_that_seems_offline_during_an_election_is_not_lost(scene: Scene) -> None:
    scene.status.nodes["node0"] = Node(online=False)
    scene.wait(3)
    scene.status.nodes["node0"] = Node(online=False, joining=True)
    scene.wait(30)
    scene.status.nodes["node0"] = Node()
    scene.wait(30)
    assert scene.events == []


def test_a_node_that_pacemaker_takes_for_shut_down_is_lost_once_it_is_fenced(scene: Scene) -> None:
    scene.lose("node1", clean=True)
    scene.run("web", "node0")
    scene.wait(15)
    scene.fence("node1", requested=True)
    scene.wait(1)
    assert scene.messages == ["firing: node1 was lost and fenced; web runs on node0"]


def test_a_rolling_reboot_raises_nothing_even_if_a_service_has_to_wait_for_its_node(scene: Scene) -> None:
    scene.status.nodes["node1"] = Node(held=True)
    scene.run("web", banned=frozenset({"node0", "node2"}))
    scene.wait(120)
    scene.lose("node1", clean=True)
    scene.wait(300)
    scene.boot("node1", crashed=False)
    scene.wait(5)
    scene.run("web", "node1")
    scene.wait(60)
    assert scene.kinds == ["node-left", "node-joined"]


def test_a_node_that_stays_away_after_a_shutdown_is_reported_until_it_is_removed(scene: Scene) -> None:
    scene.run("_fencing", "node1")
    scene.lose("node0", clean=True)
    scene.wait(901)
    del scene.status.nodes["node0"]
    scene.wait(1)
    assert scene.messages == [
        "firing: node0 has been offline for 15 minutes",
        "resolved: node0 was removed from the cluster",
    ]


def test_a_fencing_test_raises_nothing_but_a_loss_right_after_it_does(scene: Scene) -> None:
    scene.fence("node0", requested=True)
    scene.wait(12)
    scene.boot("node0")
    scene.wait(2)
    assert scene.messages == []
    scene.lose("node0")
    scene.fence("node0")
    scene.wait(1)
    assert scene.messages == ["firing: node0 was lost and fenced"]


def test_a_power_failure_of_all_nodes_is_reported_when_they_are_back(scene: Scene) -> None:
    for node in NODES:
        scene.boot(node)
    scene.wait(10)
    assert scene.messages == [
        "firing: node0, node1, node2 restarted after a crash or a power failure",
        "resolved: all services run again after the restart",
    ]


@pytest.mark.parametrize("dangers", [None, (Danger("redis", "queue", "node0", "queue has no primary"),)])
def test_after_a_power_failure_not_all_services_run_until_redis_does(
    scene: Scene, dangers: tuple[Danger, ...] | None
) -> None:
    resolution = "resolved: all services run again after the restart"
    for node in NODES:
        scene.boot(node)
    scene.reports["node0"] = replace(scene.reports["node0"], dangers=dangers)
    scene.wait(60)
    assert resolution not in scene.messages
    scene.reports["node0"] = replace(scene.reports["node0"], dangers=())
    scene.wait(10)
    assert resolution in scene.messages


def test_a_node_that_stays_off_after_a_power_failure_is_lost(scene: Scene) -> None:
    scene.boot("node0")
    scene.boot("node1")
    scene.lose("node2")
    scene.status.nodes["node2"] = Node(online=False, clean=True)
    scene.wait(60)
    assert "node-lost" in scene.kinds
    assert "node-left" not in scene.kinds


def test_a_node_whose_loss_brings_a_lost_one_back_is_lost_too(scene: Scene) -> None:
    scene.change(fencing=False)
    scene.lose("node1")
    scene.run("web", "node0")
    scene.wait(60)
    scene.status.nodes["node1"] = Node()
    scene.lose("node2", clean=True)
    scene.wait(60)
    assert scene.messages[-1] == "firing: node2 was lost; db does not run"
    assert "node-left" not in scene.kinds


def test_a_node_of_which_a_restarted_pacemaker_knows_nothing_yet_has_not_left(scene: Scene) -> None:
    scene.status.nodes["node0"] = Node(online=False, clean=True)
    scene.wait(5)
    scene.status.nodes["node0"] = Node()
    scene.wait(5)
    assert scene.kinds == []


def test_without_quorum_there_is_one_incident_and_then_one_for_the_node_that_stays_away(scene: Scene) -> None:
    scene.lose("node1")
    scene.lose("node2")
    scene.change(quorate=False)
    scene.wait(7)
    assert scene.events == []
    scene.wait(600)
    scene.boot("node2")
    scene.fence("node1")
    scene.change(quorate=True)
    scene.run("web", "node0")
    scene.run("db", "node2")
    scene.wait(10)
    assert scene.messages == [
        "firing: no services run on node0, for lack of a quorum without node1, node2",
        "resolved: the cluster has quorum again",
        "firing: node1 was lost and fenced; web runs on node0 after 607.0 s",
    ]
    assert [event.subject for event in scene.events if event.kind == "node-lost"] == ["node1", "node2"]
    assert [event.detail for event in scene.events if event.kind == "quorum-lost"] == ["as seen from node0"]


@pytest.mark.parametrize(("was_sent", "messages"), [(True, ["resolved"]), (False, [])])
def test_the_majority_resolves_only_what_a_minority_has_sent(was_sent: bool, messages: list[str]) -> None:
    minority = Scene()
    minority.lose("node1")
    minority.lose("node2")
    minority.change(quorate=False)
    minority.wait(10)
    minority.state.version = (5, 9)
    if was_sent:
        minority.state.outbox = []
    majority = Scene()
    majority.state.version = (6, 0)

    # The timeline has the alert in any case.
    assert (state.abandoned(minority.state, majority.state) is None) == was_sent
    for _ in range(2):  # the minority may return once more with the same state
        majority.state = state.merged(minority.state, majority.state)
        majority.wait(1)
    assert [message.status for message in majority.state.outbox] == messages


def test_one_failure_of_a_service_is_resolved_after_a_quiet_minute(scene: Scene) -> None:
    scene.fail("web", "node1")
    scene.wait(1)
    scene.run("web", "node1")
    scene.wait(61)
    assert scene.messages == [
        "firing: web failed on node1 (its process ended); it runs on node1 after 1.0 s",
        "resolved: web runs on node1 and has not failed for 60 s",
    ]


@pytest.mark.parametrize(("up", "down", "quiet"), [(1, 1, 60), (5, 60, 60), (45, 2, 300)])
def test_a_crash_loop_is_one_incident_and_does_not_flood_the_timeline(
    scene: Scene, up: int, down: int, quiet: int
) -> None:
    for _ in range(40):
        scene.fail("web", "node1")
        scene.wait(down)
        scene.run("web", "node1")
        scene.wait(up)
    assert len(scene.messages) == 1
    scene.wait(300)
    assert scene.messages[1:] == [
        f"resolved: web runs on node1 and has not failed for {quiet} s, after 40 failures"
    ]
    assert len(scene.events) < 25


def recover_slowly(scene: Scene, seconds: int) -> None:
    """web fails, and waits that long for a dependent to stop."""
    scene.status.resources["client"] = Resource(stopping=True)
    scene.fail("web", "node1")
    scene.wait(seconds)
    scene.run("client", "node0", stopping=False)


@pytest.mark.parametrize("seconds", [7, 9, 25])
def test_a_recovery_that_is_under_way_is_a_warning_with_its_outcome(scene: Scene, seconds: int) -> None:
    recover_slowly(scene, seconds)
    scene.wait(1)
    scene.run("web", "node1")
    scene.wait(5)
    [message] = scene.state.outbox
    assert message.severity == "warning"
    assert message.text.endswith(f"it runs on node1 after {seconds + 1}.0 s")


def test_a_recovery_that_never_ends_becomes_critical_and_each_alert_gets_its_end(scene: Scene) -> None:
    recover_slowly(scene, 40)
    scene.wait(100)
    scene.run("web", "node1")
    scene.wait(70)
    assert [(message.status, message.severity, message.kind) for message in scene.state.outbox] == [
        ("firing", "warning", "failure"),
        ("firing", "critical", "outage"),
        ("resolved", "critical", "outage"),
        ("resolved", "warning", "failure"),
    ]


def test_the_alert_that_it_does_not_run_ends_although_it_still_fails_now_and_then(scene: Scene) -> None:
    for down in (20, 1, 1, 1):
        scene.fail("web", "node1")
        scene.wait(down)
        scene.run("web", "node1")
        scene.wait(120)
    assert [(message.status, message.severity) for message in scene.state.outbox] == [
        ("firing", "critical"),
        ("resolved", "critical"),
        ("firing", "warning"),
    ]


def test_an_alert_has_the_end_of_a_reason_that_pacemaker_has_cut_off(scene: Scene) -> None:
    whole = f"it did not stay up. It wrote: {'loading | ' * 15}Assertion failed"
    scene.notices[f"reason web node1 {whole}"] = scene.now
    scene.change(failures=(Failure("1", "web", "node1", whole[:128], "start"),))
    scene.run("web")
    scene.wait(10)
    assert scene.messages == [f"firing: web failed on node1 ({whole}); it does not run"]


def test_a_service_that_was_reported_as_running_and_then_stays_down_is_reported_again(scene: Scene) -> None:
    scene.fail("web", "node1")
    scene.run("web", "node1")
    scene.wait(10)
    scene.fail("web", "node1")
    scene.wait(100)
    assert scene.messages[1:] == ["firing: web has not run for 90 s"]


def test_a_service_that_is_stopped_on_purpose_raises_nothing(scene: Scene) -> None:
    scene.run("web", wanted=False)
    scene.wait(600)
    assert scene.kinds == ["service-stopped"]


def test_a_failing_fence_device_is_an_incident(scene: Scene) -> None:
    scene.fail("_fencing", "node0")
    scene.wait(200)
    assert scene.messages == [
        "firing: the fence device fencing failed on node0 (its process ended); it does not run"
    ]


@pytest.mark.parametrize(
    ("is_requested", "kinds"), [(True, ["database-switchover"]), (False, ["database-failover", "alert"])]
)
def test_a_new_primary_is_an_incident_unless_it_was_requested(
    scene: Scene, is_requested: bool, kinds: list[str]
) -> None:
    if is_requested:
        scene.notices["switchover db node2"] = scene.now
    scene.run("db")
    scene.wait(3)
    scene.run("db", "node0")
    scene.wait(10)
    assert scene.kinds == kinds


def test_the_loss_of_a_primary_waits_for_its_successor(scene: Scene) -> None:
    scene.lose("node2")
    scene.fence("node2")
    scene.wait(12)
    scene.run("db", "node0")
    scene.wait(60)
    assert scene.messages == ["firing: node2 was lost and fenced; db has its primary on node0 after 12.0 s"]


def report(scene: Scene, *dangers: Danger) -> None:
    scene.reports["node2"] = replace(scene.reports["node2"], dangers=dangers)


@pytest.mark.parametrize(
    ("danger", "resolution"),
    [
        (Danger("disk", "node2", "node2", "text"), "the disks of node2 have room again"),
        (Danger("backup", "db", "node2", "text"), "db has a recent backup again"),
        (Danger("archive", "db", "node2", "text"), "db archives its WAL again"),
        (Danger("gap", "db", "node2", "text"), "the latest writes to db can be restored again"),
        (Danger("failover", "db", "node2", "text"), "etcd takes writes again, so db can fail over"),
        (Danger("etcd", "db node2", "node2", "text"), "etcd on node2 works again"),
        (Danger("extension", "db node2", "node2", "text"), "node2 has all extensions of db again"),
        (Danger("standby", "db node0", "node0", "text"), "the standby of db on node0 streams again"),
    ],
)
def test_a_danger_that_flickers_is_one_incident(scene: Scene, danger: Danger, resolution: str) -> None:
    for _ in range(3):
        report(scene, danger)
        scene.wait(130)
        report(scene)
        scene.wait(20)
    scene.wait(20)
    assert scene.messages == ["firing: text", f"resolved: {resolution}"]


def fail_over(scene: Scene, node: str) -> None:
    failover = Danger("redis-failover", "queue", node, f"queue has failed over to {node}")
    scene.reports[node] = replace(scene.reports[node], dangers=(failover,))


def test_a_second_failover_of_a_redis_within_five_minutes_has_a_message_of_its_own(scene: Scene) -> None:
    fail_over(scene, "node2")
    scene.wait(120)
    report(scene)
    fail_over(scene, "node0")
    scene.wait(120)
    assert scene.messages == [
        "firing: queue has failed over to node2",
        "resolved: queue has failed over again",
        "firing: queue has failed over to node0",
    ]


def test_a_former_primary_that_wakes_up_does_not_repeat_the_failover_of_a_redis(scene: Scene) -> None:
    fail_over(scene, "node2")
    scene.wait(60)
    fail_over(scene, "node0")
    scene.wait(20)
    assert scene.messages == ["firing: queue has failed over to node2"]


def test_a_node_in_standby_needs_no_standby_of_a_database(scene: Scene) -> None:
    scene.status.nodes["node0"] = Node(held=True)
    report(scene, Danger("standby", "db node0", "node0", "text"))
    scene.wait(600)
    assert scene.messages == []


def test_a_silent_monitor_resolves_nothing(scene: Scene) -> None:
    report(scene, Danger("disk", "node2", "node2", "text"))
    scene.wait(1)
    del scene.reports["node2"]
    scene.wait(600)
    assert scene.messages == ["firing: text"]


def test_each_receiver_has_its_own_queue_and_a_new_one_learns_of_open_incidents(scene: Scene) -> None:
    report(scene, Danger("disk", "node2", "node2", "text"))
    scene.wait(1)
    sent = [scene.state.outbox[0].key]
    after = rules.with_outbox(scene.state, ["hook", "mail"], sent, {"hook": "", "mail": "refused"})
    assert [message.receiver for message in after.outbox] == ["mail"]
    assert after.errors == {"mail": "refused"}
    removed = rules.with_outbox(after, ["hook"], sent, {"mail": "refused"})
    assert (removed.outbox, removed.errors) == ([], {})


def test_a_queue_keeps_the_latest_messages(scene: Scene) -> None:
    report(scene, Danger("disk", "node2", "node2", "text"))
    scene.wait(1)
    scene.state.outbox = [replace(scene.state.outbox[0], id=str(number)) for number in range(500)]
    outbox = rules.with_outbox(scene.state, ["hook"], (), {}).outbox
    assert (len(outbox), outbox[-1].id) == (rules.WAITING, "499")


def cut_off_node0(scene: Scene) -> None:
    """Then Corosync has quorum again, while the rest of the status is still that of the minority."""
    scene.lose("node1")
    scene.lose("node2")
    scene.change(quorate=False, fencing=False)
    scene.wait(75)
    scene.change(quorate=True)


def test_a_node_that_returns_does_not_report_the_others_as_lost(scene: Scene) -> None:
    cut_off_node0(scene)
    scene.wait(5)
    assert scene.messages == ["firing: no services run on node0, for lack of a quorum without node1, node2"]
    assert "node-lost" not in scene.kinds
    assert not scene.state.quorate, "its state would outrank that of the majority"


def test_a_quorum_that_is_forced_counts_after_a_moment(scene: Scene) -> None:
    cut_off_node0(scene)
    scene.wait(20)
    assert "resolved: the cluster has quorum again" in scene.messages
