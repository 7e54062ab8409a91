"""The times of backups, as users read them."""

from datetime import UTC, datetime, timedelta

from ..printable import plural


def iso_time(seconds: float) -> str:
    return datetime.fromtimestamp(int(seconds), UTC).isoformat(sep=" ")


def age_text(age: timedelta) -> str:
    """An age in whole minutes, hours or days."""
    minutes = max(int(age.total_seconds()) // 60, 0)
    if minutes < 120:
        return plural(minutes, "minute")
    hours = minutes // 60
    return plural(hours, "hour") if hours < 48 else plural(hours // 24, "day")
