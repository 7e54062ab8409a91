"""The interface of a DNS provider.  Names are absolute, in lower case, and have no final dot."""

import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field
from typing import Any, TypeVar

# All in seconds.
TIMEOUT = 8  # for each request
PATIENCE = 90  # for a request that is throttled; DigitalOcean counts by the minute
_FIRST_PAUSE = 0.25
_LAST_PAUSE = 4

T = TypeVar("T")


class DnsError(Exception):
    """A request has failed.  `pause`: the seconds for which the provider wants no other request."""

    def __init__(self, text: str, pause: float = 0) -> None:
        super().__init__(" ".join(text.split())[:400])
        self.pause = pause


class Throttled(DnsError):
    """The provider has turned a request away for now, and has changed nothing."""


class Unpublished(DnsError):
    """The provider has accepted a change of `name`, but it may not have reached the name servers."""

    def __init__(self, text: str, name: str) -> None:
        super().__init__(text)
        self.name = name


@dataclass(frozen=True, kw_only=True)
class Account:
    """The key `dns` of a cluster file, with the value of its token and the id of its cluster."""

    provider: str
    token: str = field(repr=False)
    server: str
    ttl: int
    cluster: str


@dataclass(frozen=True)
class Record:
    """A resource record.

    value     without quotes or a final dot
    ttl       in seconds; None if the provider does not let us choose it
    original  the record as the provider has listed it
    """

    type: str
    value: str
    ttl: int | None = field(default=None, compare=False)
    original: Any = field(default=None, compare=False, repr=False)

    def __str__(self) -> str:
        return f"{self.type} {self.value}"

    @property
    def text(self) -> str:
        """The value as a zone file has it (RFC 1035, 5.1)."""
        if self.type == "TXT":
            return f'"{self.value}"'
        return f"{self.value}." if self.type == "CNAME" else self.value


class Provider(ABC):
    """Methods raise DnsError.

    lag  the seconds that a change may need to reach all name servers
    """

    lag: int

    def __init__(self, patience: float) -> None:
        self._patience = patience

    @abstractmethod
    def zone_of(self, name: str) -> str:
        """The closest zone that contains a name; empty if the provider has none."""

    @abstractmethod
    def read(self, zone: str, name: str, types: Collection[str]) -> list[Record]:
        """The records of exactly that name, without those of a wildcard that covers it."""

    @abstractmethod
    def replace(self, zone: str, name: str, old: Sequence[Record], new: Sequence[Record]) -> None:
        """Turn the result of read() into other records.  Returns when the provider has accepted that."""

    def is_publishing(self) -> bool:
        """Whether the provider says that it still works on a change.  Raises Unpublished."""
        return False

    def name_servers(self, zone: str) -> list[str]:
        return [record.value for record in self.read(zone, zone, ["NS"])]

    def patiently(self, request: Callable[[], T]) -> T:
        """Repeat a request while it is throttled, for at most `patience` seconds."""
        waited = 0.0
        backoff = _FIRST_PAUSE
        while True:
            try:
                return request()
            except Throttled as error:
                pause = max(error.pause, backoff)
                if waited + pause > self._patience:
                    raise
            time.sleep(pause)
            waited += pause
            backoff = min(2 * backoff, _LAST_PAUSE)


def plain(text: str) -> str:
    """The inverse of Record.text."""
    return text.removesuffix(".").strip('"')


def closest(name: str, zones: Collection[str]) -> str:
    """The longest zone that contains a name; empty if none does."""
    return max((zone for zone in zones if f".{name}".endswith(f".{zone}")), key=len, default="")


def relative(name: str, zone: str) -> str:
    return "@" if name == zone else name.removesuffix(f".{zone}")


def of_type(records: Sequence[Record], record_type: str) -> list[Record]:
    return [record for record in records if record.type == record_type]


def types_of(records: Sequence[Record]) -> list[str]:
    """Each type once, in the order of the records."""
    return list(dict.fromkeys(record.type for record in records))
