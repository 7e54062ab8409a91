"""Sizes and durations as people type them.  Each function raises ValueError for any other text."""

import math
import re

_HOUR = 3600
_DAY = 24 * _HOUR
_SECONDS = {
    **dict.fromkeys(("", "s", "sec", "second", "seconds"), 1),
    **dict.fromkeys(("m", "min", "minute", "minutes"), 60),
    **dict.fromkeys(("h", "hr", "hour", "hours"), _HOUR),
    **dict.fromkeys(("d", "day", "days"), _DAY),
    **dict.fromkeys(("w", "week", "weeks"), 7 * _DAY),
}
_PERIODS = {"hourly": "1h", "daily": "1d", "nightly": "1d"}
_TIME = re.compile(r"(\d+(?:\.\d+)?) ?([a-z]*) ?")
_SIZE = re.compile(r"(\d{1,20}(?:\.\d+)?) ?([KMGT]?)(?:i?B)?", re.IGNORECASE)


def seconds(text: str) -> int:
    """Whole seconds: `90`, `1m30s`, `1 min 30 s`, like systemd.time(7) and Compose."""
    parts = _TIME.findall(text)
    lacks_unit = len(parts) > 1 and not all(unit for _, unit in parts)
    if not parts or _TIME.sub("", text) or lacks_unit:
        return int(text)
    total = math.fsum(float(number) * _SECONDS.get(unit, math.inf) for number, unit in parts)
    if not total.is_integer():
        raise ValueError(text)
    return int(total)


def mebibytes(text: str) -> float:
    """`512m`, `512 MiB`, `1.5G`, or a number of bytes.  As in Docker, all units are powers of 1024."""
    size = _SIZE.fullmatch(text)
    if not size:
        raise ValueError(text)
    power = " KMGT".index(size[2].upper() or " ")
    return float(size[1]) * 1024.0 ** (power - 2)


def as_size(text: str) -> str:
    """In the form `500M` or `5G`, rounded up."""
    count = math.ceil(mebibytes(text))
    return f"{count}M" if count % 1024 else f"{count // 1024}G"


def as_hours(text: str) -> str:
    """In the form `6h`."""
    return f"{_count(text, _HOUR)}h"


def as_days(text: str) -> str:
    """In the form `14d`."""
    return f"{_count(text, _DAY)}d"


def _count(text: str, unit: int) -> int:
    """A bare number is refused, since nobody would mean seconds by it."""
    text = text.lower()
    count, rest = divmod(seconds(_PERIODS.get(text, text)), unit)
    if rest or text.isdecimal():
        raise ValueError(text)
    return count
