"""The schedule of a job: cron's syntax (crontab(5)), and systemd's for the same times (systemd.time(7))."""

import difflib
import re
from collections.abc import Collection, Iterable
from datetime import UTC, datetime

from cronsim import CronSim, CronSimError

from ..errors import shown

_NICKNAMES = {
    "@hourly": "0 * * * *",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@weekly": "0 0 * * 0",
    "@monthly": "0 0 1 * *",
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
}
_WEEKDAYS = ("Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun")
# CronSim wants a time to count from; only its fields are used.
_ANY_TIME = datetime(2000, 1, 1, tzinfo=UTC)
_FORM = "five fields as in cron (minute, hour, day, month, weekday), such as '0 3 * * *', or @daily"
# The last day of a month, and the n-th weekday: extensions that Debian's cron lacks.
_EXTENSION = re.compile(r"#|(?<![A-Z])L", re.IGNORECASE)
_SIMILARITY = 0.8


def problems(text: str) -> list[str]:
    """Why a text is no schedule, or one whose time never comes, as predicates."""
    fields = _NICKNAMES.get(text, text).split()
    if len(fields) != 5 or _EXTENSION.search(" ".join(fields)):
        return [f"must be {_FORM}, got {shown(text)}"]
    minute, hour, day, month, weekday = fields
    # Apart, so that a day that is valid but in none of the months is told from an invalid one.
    try:
        CronSim(f"{minute} {hour} {day} * {weekday}", _ANY_TIME)
        CronSim(f"* * * {month} *", _ANY_TIME)
    except CronSimError as error:
        return [f"has a {str(error).lower()}: it must be {_FORM}, got {shown(text)}"]
    try:
        CronSim(" ".join(fields), _ANY_TIME)
    except CronSimError:
        return [f"never comes, since none of its months has that day, got {shown(text)}"]
    return []


def zone_problems(zone: str, known: Collection[str]) -> list[str]:
    """Why a name is none of the known time zones, as predicates."""
    # Debian 12 has each zone in these two folders, too.
    if zone.removeprefix("posix/").removeprefix("right/") in known:
        return []
    spellings = {name.rpartition("/")[2].lower(): name for name in sorted(known)}
    spellings |= {name.lower(): name for name in known}
    near = difflib.get_close_matches(zone.lower(), spellings, n=1, cutoff=_SIMILARITY)
    advice = f"Did you mean {spellings[near[0]]!r}?" if near else "To list them: timedatectl list-timezones"
    return [f"must be a time zone that this host's tzdata has, got {shown(zone)}. {advice}"]


def calendars(text: str, timezone: str) -> list[str]:
    """The calendar events of systemd that together have the times of a valid schedule."""
    cron = CronSim(_NICKNAMES.get(text, text), _ANY_TIME)
    time = f"{_listed(cron.hours, 24)}:{_listed(cron.minutes, 60)}:00 {timezone or 'UTC'}"
    months = _listed(cron.months, 12)
    days = _listed(cron.days, 31)
    numbers = sorted(day for day in cron.weekdays if isinstance(day, int))
    weekdays = ",".join(dict.fromkeys(_WEEKDAYS[number] for number in numbers))
    if cron.day_and:
        return [f"{weekdays} *-{months}-{days} {time}"]
    # With both a day and a weekday, cron takes either, and systemd would require both.
    return [f"*-{months}-{days} {time}", f"{weekdays} *-{months}-* {time}"]


def _listed(numbers: Iterable[int], possible: int) -> str:
    ordered = sorted(numbers)
    return "*" if len(ordered) == possible else ",".join(map(str, ordered))
