"""The decisions that a node makes beside Patroni."""

import os
import signal
import subprocess
from pathlib import Path

import pytest

from fabfile.node.postgresql.patroni import data, health, leases, role
from fabfile.node.postgresql.patroni.etcd import Entry


@pytest.mark.parametrize(
    ("status", "reported", "was_primary", "primary"),
    [
        (200, "primary", False, True),
        (200, "master", False, True),  # Patroni 3
        (200, "replica", False, False),  # elected, and not yet promoted
        (200, "replica", True, True),  # restarts in its place
        (503, "primary", True, False),  # has lost the leader key
    ],
)
def test_the_address_follows_a_promoted_leader(
    status: int, reported: str, was_primary: bool, primary: bool
) -> None:
    assert role.by_patroni(status, reported, was_primary=was_primary) == primary


def keys(lease: str) -> dict[str, Entry]:
    members = {"members/node0": Entry("{}", lease), "members/node1": Entry("{}", "other")}
    return {"leader": Entry("node0", lease), "config": Entry("{}"), **members}


def test_only_the_lease_of_the_fenced_node_is_revoked() -> None:
    known = leases.observe({}, keys("old"), now=10)
    known = leases.observe(known, keys("old"), now=30)
    assert leases.orphaned(known, {"node0": 20}) == ["old"]


def test_a_late_alert_spares_a_node_that_has_booted_and_leads_again() -> None:
    known = leases.observe({}, keys("old"), now=10)
    known = leases.observe(known, keys("new"), now=30)
    assert leases.orphaned(known, {"node0": 20}) == []


@pytest.mark.parametrize(
    ("progress", "stalled_at"), [("aaaaa", [3]), ("aabbb", []), ([None] * 5, []), (["a", None, "a", "a"], [])]
)
def test_a_stall_is_reported_once_after_its_limit(progress: list[str | None], stalled_at: list[int]) -> None:
    stall = health.Stall()
    step = health.LIMIT * 0.4
    assert [turn for turn, value in enumerate(progress) if stall.lasts(value, turn * step)] == stalled_at


def test_a_frozen_process_differs_from_a_busy_one() -> None:
    with subprocess.Popen(["sleep", "600"]) as process:
        try:
            process.send_signal(signal.SIGSTOP)
            os.waitpid(process.pid, os.WUNTRACED)
            assert health.activity(str(process.pid)) is not None
        finally:
            process.kill()
    assert health.activity("thread-self") is None
    assert health.activity(str(process.pid)) is None
    assert health.activity("") is None


@pytest.mark.parametrize("verb", ["recovering", "waiting for"])
def test_the_title_of_a_standby_names_its_segment(verb: str) -> None:
    titles = ["postgres: my-db: checkpointer ", f"postgres: my-db: startup {verb} 000000020000000000000005"]
    assert health.replayed_segment(titles) == "000000020000000000000005"
    assert health.replayed_segment(titles[:1]) is None


@pytest.mark.parametrize(
    ("files", "removed"),
    [
        (["00000002.history", "000000020000000000000006"], True),
        (["000000030000000000000005"], False),
        (["archive_status"], False),
    ],
)
def test_a_standby_is_lost_only_if_the_primary_has_removed_its_segment(
    files: list[str], removed: bool
) -> None:
    assert health.is_removed("000000020000000000000005", files) == removed


@pytest.fixture
def directory(tmp_path: Path) -> Path:
    """A data directory with a tablespace that a server of another version shares."""
    for folder in ("17/db/pg_tblspc", "space/PG_17_1", "space/PG_15_1"):
        (tmp_path / folder).mkdir(parents=True)
    (tmp_path / "17/db/pg_tblspc/1").symlink_to(tmp_path / "space")
    return tmp_path / "17/db"


def test_only_unfinished_data_is_deleted_and_only_its_part_of_a_tablespace(
    directory: Path, tmp_path: Path
) -> None:
    data.clean(directory)
    assert (directory / "pg_tblspc/1/PG_17_1").exists()
    (tmp_path / "17/db.unfinished").touch()
    data.clean(directory)
    assert sorted(path.name for path in tmp_path.rglob("*")) == ["17", "PG_15_1", "db", "space"]


@pytest.mark.parametrize(
    ("message", "code", "kept"),
    [
        ("rewinding from last common checkpoint", 0, True),
        ("connection refused", 1, True),
        ("rewinding from last common checkpoint", 1, False),
    ],
)
def test_data_is_deleted_only_after_half_a_rewind(
    directory: Path, message: str, code: int, kept: bool
) -> None:
    script = f"test -e {directory}.unfinished || exit 9; echo {message} >&2; exit {code}"
    assert data.rewind(directory, ["sh", "-c", script]) == code
    data.clean(directory)
    assert any(directory.iterdir()) == kept


def test_pacemaker_is_steady_two_minutes_after_its_last_change() -> None:
    steadiness = role.Steadiness()
    looks = [("a", 1000), ("a", 1119), ("a", 1120), ("b", 1121), ("b", 1240), ("b", 1241)]
    assert [steadiness.review(*look) for look in looks] == [False, False, True, False, False, True]
