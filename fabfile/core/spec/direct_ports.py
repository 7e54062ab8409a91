"""The value of `open_ports`: the ports at which anybody may reach a program on its node."""

import re
from collections.abc import Iterable
from typing import Final, NamedTuple

from ..errors import shown

PROTOCOLS: Final = ("tcp", "udp")
_ITEM: Final = re.compile(r"([1-9][0-9]{0,4})(?:-([1-9][0-9]{0,4}))?(?:/(tcp|udp))?")
_HIGHEST: Final = 65535


class Range(NamedTuple):
    """The ports of one protocol from `first` to `last`, both included."""

    protocol: str
    first: int
    last: int


def ranges(texts: Iterable[str]) -> list[Range]:
    """The ports of the valid items.  An item without a protocol has both."""
    found = []
    for match in filter(None, map(_ITEM.fullmatch, texts)):
        first = int(match[1])
        last = int(match[2] or first)
        if first <= last <= _HIGHEST:
            found += [Range(protocol, first, last) for protocol in PROTOCOLS if match[3] in (None, protocol)]
    return found


def covers(opened: Iterable[Range], protocol: str, port: int) -> bool:
    return any(ports.protocol == protocol and ports.first <= port <= ports.last for ports in opened)


def problems(texts: tuple[str, ...]) -> list[str]:
    """The predicates of the option for its invalid items."""
    expected = f"a port up to {_HIGHEST} or a range, as in 27015, 27015/udp or 7000-7010/tcp"
    return [f"must be {expected}, got {shown(text)}" for text in texts if not ranges([text])]
