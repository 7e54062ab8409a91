"""What the monitor reads: Pacemaker's status, its alerts, disks and databases."""

import json

import pytest

from fabfile.node.events import spool, status
from fabfile.node.events.probing import probes
from fabfile.node.events.status import Node, Resource, Status
from tests.paths import ROOT


def golden(name: str) -> Status | None:
    return status.parse((ROOT / f"tests/core/pacemaker/golden/pacemaker-{name}.xml").read_text())


@pytest.mark.parametrize("version", ["2.1", "3.0"])
def test_the_status_of_both_versions_of_pacemaker_is_read(version: str) -> None:
    assert golden(f"{version}-not-connected") is None
    inquorate = golden(f"{version}-no-quorum")
    assert inquorate and not inquorate.quorate

    failed = golden(f"{version}-failed-resource")
    assert failed and failed.coordinator
    assert set(failed.nodes.values()) == {Node()}
    assert failed.resources["bad"] == Resource("service", ())
    assert len(failed.resources["web"].nodes) == 1
    assert {failure.resource for failure in failed.failures} == {"bad"}


def test_a_node_that_must_be_fenced_has_not_left_cleanly() -> None:
    found = golden("3.0-fencing")
    assert found and found.nodes["node2"] == Node(online=False)
    assert found.resources["fencing"] == Resource("device", ("node0",))
    [success] = [fencing for fencing in found.fencings if fencing.result == "success"]
    assert (success.node, success.requested) == ("node2", False)
    assert success.time == pytest.approx(1796059400.72, abs=0.01)


@pytest.mark.parametrize(
    ("variables", "notice"),
    [
        ("node|node1|||||lost", "lost node1"),
        ("node|node1|||||member", "changed"),
        ("resource|node1|web|start|0|0|ok", "started web node1"),
        ("resource|node1|web|monitor|7|0|not running", "failed web node1"),
        ("fencing|node1||st_notify_fence|0||Operation reboot", "changed"),
    ],
)
def test_an_alert_of_pacemaker_becomes_a_notice(variables: str, notice: str) -> None:
    text = "pacemaker\n" + variables.replace("|", "\n") + "\n"
    assert spool.parse(text, 5.0).notices == {notice: 5.0}


def test_a_command_gets_its_time_from_the_clock_of_the_node() -> None:
    [event] = spool.parse('events\n{"id": "a", "kind": "command", "subject": "up", "age": 3}', 10.0).events
    assert (event.time, event.subject) == (7.0, "up")


@pytest.mark.parametrize(
    ("server", "subjects"),
    [
        ({"standbys": ["node1", "node2"]}, []),
        ({"standbys": ["node1"]}, ["standby db node2"]),
        ({"standbys": ["node1"], "copying": True}, []),
        ({"standbys": ["node1", "node2"], "unarchived": True}, ["archive db"]),
        ({"standbys": ["node1", "node2"], "connections": {"shop": 80, "blog": 7}}, []),
        ({"standbys": ["node1", "node2"], "connections": {"shop": 80, "blog": 8}}, ["connections db"]),
    ],
)
def test_a_primary_reports_missing_standbys_and_archives(
    server: dict[str, object], subjects: list[str]
) -> None:
    server = {"copying": False, "unarchived": None, "room": 97, "connections": {}, **server}
    dangers = probes.server_dangers("db", "node0", ["node0", "node1", "node2"], server)
    assert [f"{danger.kind} {danger.subject}" for danger in dangers] == subjects


@pytest.mark.parametrize(
    ("hours", "problem"),
    [([50, 35], ""), ([40], "the last backup of db is 40 hours old"), ([], "db has no backup (message)")],
)
def test_a_backup_is_old_after_a_day_and_a_half(hours: list[int], problem: str) -> None:
    backups = [{"timestamp": {"stop": 1_000_000 - 3600 * age}} for age in hours]
    info = json.dumps([{"backup": backups, "status": {"message": "message"}}])
    assert probes.backup_problem("db", info, 1_000_000) == problem


@pytest.mark.parametrize("operation", ["Starting", "Stopping"])
@pytest.mark.parametrize("form", ['role="{}"', 'role="Started" pending="{}"'])
def test_an_operation_in_progress_is_seen_in_the_role_or_beside_it(operation: str, form: str) -> None:
    xml = (ROOT / "tests/core/pacemaker/golden/pacemaker-3.0-long-start.xml").read_text()
    worker = '<resource id="worker" resource_agent="ocf:sirikata:service" '
    parsed = status.parse(xml.replace(f'{worker}role="Started"', worker + form.format(operation)))
    assert parsed
    resource = parsed.resources["worker"]
    assert (resource.starting, resource.stopping) == (operation == "Starting", operation == "Stopping")
    assert resource.nodes == ()
