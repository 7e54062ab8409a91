"""Schedules: what cron means by one, systemd means by its translation."""

import re
import shutil
import subprocess
from datetime import UTC, datetime
from itertools import islice
from zoneinfo import ZoneInfo

import pytest
from cronsim import CronSim

from fabfile.core.spec import schedule

START = datetime(2031, 1, 1, 0, 0, 30, tzinfo=UTC)


@pytest.mark.skipif(not shutil.which("systemd-analyze"), reason="it needs systemd's parser")
@pytest.mark.parametrize("zone", ["UTC", "Asia/Kolkata"])
@pytest.mark.parametrize(
    "text",
    ["* * * * *", "*/20 9-17 * * mon-fri", "0 3 1,15 * 5", "0 0 */10 jul 7", "5 4 29 2 *", "0 0 30 2 wed"],
)
def test_systemd_has_the_times_of_cron(text: str, zone: str) -> None:
    assert schedule.problems(text) == []
    command = ["systemd-analyze", "calendar", "--iterations=8", f"--base-time=@{START.timestamp():.0f}"]
    listing = subprocess.check_output(
        [*command, *schedule.calendars(text, zone)], env={"TZ": "UTC"}, text=True
    )
    times = sorted(set(re.findall(r"(?:elapse|#\d+): \w+ (\S+ \S+) UTC", listing)))[:8]
    expected = islice(CronSim(text, START.astimezone(ZoneInfo(zone))), 8)
    assert times == [f"{time.astimezone(UTC):%Y-%m-%d %H:%M:%S}" for time in expected]


@pytest.mark.parametrize(
    ("text", "predicate"),
    [
        ("0 3 * *", "must be five fields"),
        ("0 0 3 * * *", "must be five fields"),
        ("@reboot", "must be five fields"),
        ("0 0 L * *", "must be five fields"),
        ("0 0 * * 5#2", "must be five fields"),
        ("60 * * * *", "has a bad minute"),
        ("0 0 32 * *", "has a bad day-of-month"),
        ("0 0 * 13 *", "has a bad month"),
        ("*/0 * * * *", "has a bad minute"),
        ("0 0 30 2 *", "never comes"),
        ("0 0 31 apr,jun *", "never comes"),
    ],
)
def test_a_schedule_that_is_invalid_or_never_comes_is_refused(text: str, predicate: str) -> None:
    [problem] = schedule.problems(text)
    assert problem.startswith(predicate)
