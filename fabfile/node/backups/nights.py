"""When a backup is due.  The timers ask each hour."""

from datetime import datetime, timedelta

_HOUR = 2
NIGHTLY = 24  # hours


def is_due(last: float, now: datetime, hours: int = NIGHTLY) -> bool:
    """Whether a period of so many hours has begun since the last backup.  One begins each night.

    `last` is in seconds since 1970.
    """
    night = now.replace(hour=_HOUR, minute=0, second=0, microsecond=0)
    period = timedelta(hours=hours)
    whole_periods = (now - night) // period  # negative before that hour
    beginning = night + whole_periods * period
    return last < beginning.timestamp()
