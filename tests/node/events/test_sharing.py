"""The timeline on a node's disk, and the agreement of the monitors."""

from pathlib import Path

from fabfile.node.events.review import Report
from fabfile.node.events.sharing import timeline
from fabfile.node.events.sharing.disk import Disk
from fabfile.node.events.sharing.peers import Peers
from fabfile.node.events.sharing.timeline import Timeline
from fabfile.node.shared.alerts import Event

from .scene import Scene

DAY = 86400


def event(number: int, time: float = 0) -> Event:
    return Event(time or number, "command", "up", id=str(number))


def test_an_event_is_stored_once_also_after_a_line_that_a_power_cut_has_torn(tmp_path: Path) -> None:
    path = tmp_path / "timeline"
    Timeline(str(path)).add([event(1)])
    path.write_text(path.read_text() + '{"time":2,"ki')
    stored = Timeline(str(path))
    stored.add([event(1), event(3)])
    assert stored.lines_of({"0"}) == [timeline.as_line(event(1)), timeline.as_line(event(3))]


def test_the_oldest_events_are_dropped(tmp_path: Path) -> None:
    path = tmp_path / "timeline"
    Timeline(str(path)).add(map(event, range(1, timeline.MOST + 2)))
    lines = path.read_text().splitlines()
    assert (len(lines), lines[-1]) == (timeline.KEPT, timeline.as_line(event(timeline.MOST + 1)))


def test_a_returning_node_gets_only_the_days_that_differ(tmp_path: Path) -> None:
    stayed = Timeline(str(tmp_path / "stayed"))
    returned = Timeline(str(tmp_path / "returned"))
    stayed.add([event(1), event(2, DAY), event(3, DAY + 1)])
    returned.add([event(1), event(2, DAY)])
    assert stayed.differing_days(returned.summary()) == {"1"}


def test_the_state_survives_a_restart_and_a_damaged_one_is_replaced(tmp_path: Path) -> None:
    scene = Scene()
    scene.lose("node1")
    scene.wait(40)
    Disk(str(tmp_path)).save(scene.state)
    assert Disk(str(tmp_path)).state() == scene.state
    (tmp_path / "state.json").write_text("{")
    assert Disk(str(tmp_path)).state().members == {}


def test_only_a_boot_without_a_shutdown_before_it_counts_as_a_crash(tmp_path: Path) -> None:
    (tmp_path / "running").write_text("an earlier boot")
    disk = Disk(str(tmp_path))
    assert disk.crashed
    disk.close()
    assert not Disk(str(tmp_path)).crashed


def test_the_sender_stays_while_it_can_and_nobody_sends_before_all_have_greeted() -> None:
    peers = Peers()
    peers.change([1, 2, 3], has_joiners=True)
    for member in (1, 2, 3):
        assert peers.sender("node1") == ""
        peers.hear(member, Report(f"node{member - 1}"), is_greeting=True)
    assert peers.sender("node1") == "node1"

    peers.hear(2, Report("node1", ready=False), is_greeting=False)
    assert peers.sender("node1") == "node0"
    peers.change([2, 3], has_joiners=False)
    assert peers.sender("node0") == "node2"
