"""WAL that the archive lacks since the last backup."""

import pytest

from fabfile.node.postgresql import gaps


def name(short: str) -> str:
    """The segment that is written as TIMELINE:NUMBER."""
    timeline, number = map(int, short.split(":"))
    return f"{timeline:08X}{number >> 8:08X}{number & 0xFF:08X}"


@pytest.mark.parametrize(
    ("stored", "start", "last_archived", "missing"),
    [
        pytest.param("1:3 1:4 1:5", "1:3", "1:5", "", id="complete"),
        pytest.param("1:255 1:256", "1:255", "1:256", "", id="across folders"),
        pytest.param("1:254 1:256", "1:254", "1:256", "1:255", id="dropped"),
        pytest.param("1:3 1:4", "1:3", "1:6", "1:6", id="dropped at the end"),
        pytest.param("1:1 1:3 1:4", "1:3", "1:4", "", id="bridged by the backup"),
        pytest.param("1:3 1:4 2:5", "1:3", "2:5", "", id="failover"),
        pytest.param("1:3 2:6", "1:3", "2:6", "2:5", id="dropped before a failover"),
        pytest.param("1:2 1:3 1:4 1:5 2:3 2:4", "1:4", "2:4", "", id="restore"),
        pytest.param("1:2 1:3 1:4 1:5 2:3 2:5", "1:4", "2:5", "2:4", id="dropped after a restore"),
        pytest.param("1:2 1:3 1:4 1:5 2:3 3:6", "2:3", "3:6", "", id="restore undone"),
    ],
)
def test_only_a_segment_after_the_last_backup_is_missed(
    stored: str, start: str, last_archived: str, missing: str
) -> None:
    segments = {name(short) for short in stored.split()}
    assert gaps.missing(segments, name(start), name(last_archived)) == (missing and name(missing))


@pytest.mark.parametrize("last_archived", ["", "00000002.history", f"{name('1:4')}.partial"])
def test_other_files_of_the_wal_are_no_segments(last_archived: str) -> None:
    assert gaps.missing({name("1:3")}, name("1:3"), last_archived) == ""
