"""The times of a job on a node are those of cron, also when the clocks change."""

from datetime import UTC, datetime
from itertools import islice
from zoneinfo import ZoneInfo

import pytest
from cronsim import CronSim

from fabfile.core.spec import schedule
from fabfile.node.schedule import timer

CHANGES = [
    ("Europe/Berlin", datetime(2031, 10, 25, 23, 10, tzinfo=UTC)),
    ("Europe/Berlin", datetime(2031, 3, 29, 23, 10, tzinfo=UTC)),
    ("America/Santiago", datetime(2031, 4, 6, 1, 10, tzinfo=UTC)),  # back over midnight
    ("UTC", datetime(2031, 1, 1, tzinfo=UTC)),
]


def next_time(monkeypatch: pytest.MonkeyPatch, text: str, zone: str, now: float) -> int:
    monkeypatch.setenv("OCF_RESKEY_schedule", text)
    monkeypatch.setenv("OCF_RESKEY_calendar", ";".join(schedule.calendars(text, zone)))
    with monkeypatch.context() as patch:
        patch.setattr("time.time", lambda: now)
        return timer.next_time()


@pytest.mark.parametrize(("zone", "start"), CHANGES)
@pytest.mark.parametrize(
    "text",
    ["*/15 * * * *", "0 * * * *", "*/30 2 * * *", "30 2 * * *", "30 23 * * *", "0 3 1,15 * 5", "5 4 29 2 *"],
)
def test_a_node_has_the_times_of_cron(
    monkeypatch: pytest.MonkeyPatch, text: str, zone: str, start: datetime
) -> None:
    now = start.timestamp()
    for expected in islice(CronSim(text, start.astimezone(ZoneInfo(zone))), 16):
        now = next_time(monkeypatch, text, zone, now)
        assert datetime.fromtimestamp(now, UTC) == expected.astimezone(UTC)


def test_a_fixed_time_does_not_come_again_after_a_run_that_ends_in_the_repeated_hour(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    ended = datetime(2031, 10, 26, 1, 10, tzinfo=UTC).timestamp()
    upcoming = next_time(monkeypatch, "30 2 * * *", "Europe/Berlin", ended)
    assert datetime.fromtimestamp(upcoming, UTC) == datetime(2031, 10, 27, 1, 30, tzinfo=UTC)
