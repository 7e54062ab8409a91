"""Periods as users type them: 90s, 30m, 1h, 7d."""

import re

from ..errors import Problem, UsageError, named, shown

_UNITS = {"s": 1, "m": 60, "h": 3600, "d": 86400}


def seconds_of(text: str, field: str) -> int:
    """The seconds of a period.  Raises UsageError, which names the option `field`."""
    match = re.fullmatch(r"([0-9]{1,9})([smhd])", text)
    if not match:
        wanted = "must be a number with the unit s, m, h or d, such as 30m"
        raise UsageError([Problem("", field, f"{named(field)} {wanted}, got {shown(text)}")])
    return int(match[1]) * _UNITS[match[2]]
