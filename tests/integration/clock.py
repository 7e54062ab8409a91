"""Make it night for a program, without setting the clock of this host."""

from datetime import UTC, datetime, timedelta


def zone_where_the_night_begins() -> str:
    """A value of TZ in which it is 02:00 at this second: tzset(3)."""
    offset = datetime.now(UTC) - timedelta(hours=2)
    return f"NIGHT{offset:%H:%M:%S}"
