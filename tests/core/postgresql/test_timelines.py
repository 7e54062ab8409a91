"""Which backup and which WAL lead to a moment: after failures, after restores, and with files missing."""

from collections.abc import Collection
from datetime import UTC, datetime

import pytest

from fabfile.core.errors import UsageError
from fabfile.core.postgresql import timelines
from fabfile.core.postgresql.timelines import End, Inventory
from fabfile.node.postgresql.repository import runs

# Backups at 10:05 and 10:25.  The primary failed at 10:10.  At 10:30 the state of 10:15 was restored.
FAILED = "1\t0/5000100\tno recovery target specified\n"
HISTORIES = {2: (10, FAILED), 3: (30, f"{FAILED}\n2\t0/6000100\tbefore 2026-01-01 10:15:00+00\n")}
# The minute at which each segment was archived, by its timeline and number.
SEGMENTS = {(1, 3): 5, (1, 4): 8, (2, 5): 12, (2, 6): 18, (2, 7): 25, (2, 8): 29, (3, 6): 31, (3, 7): 35}
BACKUPS = ((1, 3), (2, 7))


def moment(minute: int) -> datetime:
    return datetime(2026, 1, 1, 10, minute, tzinfo=UTC)


def backup(timeline: int, segment: int) -> dict[str, object]:
    minute = SEGMENTS[timeline, segment]
    return {
        "label": f"at {minute}",
        "timestamp": {"stop": moment(minute).timestamp()},
        "type": "full",
        "info": {"size": 1, "repository": {"delta": 1}},
        "archive": {"stop": f"{timeline:08X}{segment:016X}"},
        "lsn": {"start": f"0/{segment}000028", "stop": f"0/{segment}000100"},
        "error": False,
    }


def content(*missing: object, backups: Collection[tuple[int, int]] = BACKUPS) -> Inventory:
    """The repository without some segments, and without the history files of some timelines."""
    listing = {}
    for (timeline, segment), minute in SEGMENTS.items():
        suffix = ".partial" if (timeline, segment) in missing else ""
        name = f"{timeline:08X}00000000/{timeline:08X}{segment:016X}{suffix}-{'a' * 40}.zst"
        listing[name] = {"time": moment(minute).timestamp()}
    histories = {}
    for timeline, (minute, text) in HISTORIES.items():
        if timeline not in missing:
            histories[f"{timeline:08X}.history"] = {"time": moment(minute).timestamp(), "text": text}
    info = {"db": [{"system-id": 7, "version": "17"}], "backup": [backup(*place) for place in backups]}
    return timelines.inventory({"info": info, "histories": histories, "runs": runs(listing)})


@pytest.mark.parametrize(
    ("when", "timeline", "label"),
    [
        (moment(9), 2, "at 5"),  # the new primary continued the old one
        (moment(20), 2, "at 5"),
        (moment(28), 2, "at 25"),  # what the restore left behind
        (moment(40), 3, "at 5"),  # the backup of 10:25 has what the database no longer has
        (None, 3, "at 5"),
    ],
)
def test_a_moment_is_reached_on_the_timeline_of_that_time(
    when: datetime | None, timeline: int, label: str
) -> None:
    target = timelines.target(content(), when)
    assert (target.timeline, target.label, target.gap) == (timeline, label, "")


@pytest.mark.parametrize(
    ("missing", "when", "reason"),
    [
        ([], moment(3), "no backup from before"),
        ([(1, 3)], None, "000000010000000000000003 is missing"),
        ([(1, 4)], None, "000000010000000000000004 is missing"),
        ([(2, 6)], moment(20), "before 2026-01-01 10:12:00"),
        ([(3, 6), (3, 7)], None, "000000030000000000000006 is missing"),
        ([3], None, "00000003.history is missing"),
    ],
)
def test_an_older_state_is_never_passed_off_as_the_wanted_one(
    missing: list[object], when: datetime | None, reason: str
) -> None:
    with pytest.raises(UsageError, match=reason):
        timelines.target(content(*missing), when)


def test_moments_before_a_gap_and_after_the_next_backup_can_be_restored() -> None:
    assert timelines.target(content((2, 6)), moment(11)).gap == "000000020000000000000006"
    assert timelines.target(content((2, 6)), moment(28)).gap == ""


def test_a_backup_of_a_timeline_without_its_history_file_is_the_newest() -> None:
    assert timelines.target(content(3, backups=[*BACKUPS, (3, 7)])).label == "at 35"


def test_a_known_end_is_restored_whatever_else_the_repository_has() -> None:
    assert timelines.target(content(), end=End(timeline=2, segment=8)).label == "at 25"
    with pytest.raises(UsageError, match="000000020000000000000009 is missing"):
        timelines.target(content(), end=End(timeline=2, segment=9))


def test_every_moment_can_be_restored_only_since_the_backup_after_the_last_gap() -> None:
    assert "10:05" in timelines.restorable_since(content())
    assert timelines.restorable_since(content((1, 4))) == ""
    assert "10:35" in timelines.restorable_since(content((1, 4), backups=[*BACKUPS, (3, 7)]))


@pytest.mark.parametrize(
    ("state", "checkpoint", "replayed", "end"),
    [
        ("shut down", "0/7000028", "0/0", End(timeline=2, segment=6)),
        ("shut down in recovery", "0/7000028", "0/70000A0", End(timeline=2, segment=6)),
        ("shut down in recovery", "0/7000028", "0/7000400", None),
        ("shut down", "0/7000400", "0/0", None),
        ("in production", "0/7000028", "0/0", None),
    ],
)
def test_only_a_clean_shutdown_proves_the_end(
    state: str, checkpoint: str, replayed: str, end: End | None
) -> None:
    control = {
        "Database cluster state": state,
        "Latest checkpoint location": checkpoint,
        "Latest checkpoint's REDO location": checkpoint,
        "Latest checkpoint's TimeLineID": "2",
        "Minimum recovery ending location": replayed,
    }
    assert timelines.shutdown_end(control) == end
