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
_CORES = re.compile(r"(\d*\.?\d+) ?(m|%|cores?|)")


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


def as_memory(text: str) -> str:
    """In the form `512M`.  That form stays in any unit, since another text would restart its service."""
    if re.fullmatch("[0-9]+[MGT]", text):
        return text
    count = mebibytes(text)
    if not (count and count.is_integer()):
        raise ValueError(text)
    return f"{count:.0f}M"


def as_gibibytes(text: str) -> str:
    """Their number, rounded up.  A bare number is refused, since nobody would mean bytes by it."""
    if not text[-1:].isalpha():
        raise ValueError(text)
    return str(math.ceil(mebibytes(text) / 1024))


def as_cores(text: str) -> str:
    """`.5`, `50 %` or `500m` in the form `0.5` or `50%`."""
    share = _CORES.fullmatch(text)
    if not share:
        raise ValueError(text)
    number, unit = share.groups()
    if unit == "m":
        return f"{float(number) / 1000:g}"
    return ("0" if number[0] == "." else "") + number + ("%" if unit == "%" else "")


def as_period(text: str) -> str:
    """In the form `90m`, `8h` or `14d`."""
    minutes = _count(text, 60)
    if minutes % 60:
        return f"{minutes}m"
    return as_hours(text) if minutes % (24 * 60) else as_days(text)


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
