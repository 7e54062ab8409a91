"""When the nightly backup of a database or a volume is due.  Their timers ask each hour."""

from datetime import datetime, timedelta

_HOUR = 2


def is_due(last: float, now: datetime) -> bool:
    """Whether a night has begun since the last backup, whose time is in seconds since 1970."""
    night = now.replace(hour=_HOUR, minute=0, second=0, microsecond=0)
    if night > now:
        night -= timedelta(days=1)
    return last < night.timestamp()
