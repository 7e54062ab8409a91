"""The times of a schedule.  They differ from systemd's when the clocks change, and follow cron(8) then.

An interval goes by the clock: it runs in both passes of a repeated hour, and not in a skipped one.  A fixed
time comes once: in the first pass of a repeated hour, or right after a skipped one.  The timer of systemd
passes over some of these times; events/probing/jobs.py then wakes the job.
"""

import re
from collections.abc import Collection
from dataclasses import dataclass
from datetime import UTC, date, datetime, time, timedelta, tzinfo
from itertools import product
from zoneinfo import ZoneInfo

_WEEKDAYS = ("Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun")
_EVENT = re.compile(r"(?:(\S+) )?\*-(\S+)-(\S+) (\S+):(\S+):00 (\S+)")
# February 29 can take 40 years to fall on the same weekday again.
_HORIZON = timedelta(days=41 * 366)


@dataclass(frozen=True)
class Calendar:
    """A calendar event of systemd.time(7), as fabfile/core/spec/schedule.py writes it."""

    weekdays: Collection[str]
    months: Collection[int]
    days: Collection[int]
    hours: Collection[int]
    minutes: Collection[int]
    zone: tzinfo

    def has_day(self, day: date) -> bool:
        return day.month in self.months and day.day in self.days and _WEEKDAYS[day.weekday()] in self.weekdays


def parse(event: str) -> Calendar:
    """Raises ValueError for another form, and KeyError for a time zone that this machine lacks."""
    match = _EVENT.fullmatch(event)
    if match is None:
        raise ValueError(f"{event!r} is no calendar event")
    weekdays, months, days, hours, minutes, zone = match.groups()
    return Calendar(
        weekdays=weekdays.split(",") if weekdays else _WEEKDAYS,
        months=_numbers(months, range(1, 13)),
        days=_numbers(days, range(1, 32)),
        hours=_numbers(hours, range(24)),
        minutes=_numbers(minutes, range(60)),
        zone=UTC if zone == "UTC" else ZoneInfo(zone),
    )


def _numbers(field: str, possible: range) -> Collection[int]:
    return possible if field == "*" else [int(number) for number in field.split(",")]


def is_interval(schedule: str) -> bool:
    """Whether a schedule in cron's syntax has a wildcard for its minute or its hour."""
    return schedule == "@hourly" or any(field.startswith("*") for field in schedule.split()[:2])


def first_after(now: float, calendars: Collection[Calendar], *, interval: bool) -> int:
    """The first time after `now`, both in seconds since 1970.  Raises ValueError if none comes."""
    day = datetime.fromtimestamp(now, UTC).date() - timedelta(days=2)
    last_day = day + _HORIZON
    upcoming: list[int] = []
    while day <= last_day:
        for calendar in calendars:
            upcoming += [moment for moment in _times_on(day, calendar, interval=interval) if moment > now]
        if upcoming:
            # Where the clocks go back over midnight, two days overlap.
            last_day = min(last_day, day + timedelta(days=1))
        day += timedelta(days=1)
    if not upcoming:
        raise ValueError("its time never comes")
    return min(upcoming)


def _times_on(day: date, calendar: Calendar, *, interval: bool) -> list[int]:
    if not calendar.has_day(day):
        return []
    moments = []
    for hour, minute in product(calendar.hours, calendar.minutes):
        reading = datetime.combine(day, time(hour, minute), calendar.zone)
        if interval:
            moments += _passes(reading)
            continue
        while not _passes(reading):
            reading += timedelta(minutes=1)
        moments.append(_passes(reading)[0])
    return moments


def _passes(reading: datetime) -> list[int]:
    """The times at which a clock shows that: none, one or two (PEP 495)."""
    first = int(reading.replace(fold=0).timestamp())
    second = int(reading.replace(fold=1).timestamp())
    return [] if second < first else sorted({first, second})
