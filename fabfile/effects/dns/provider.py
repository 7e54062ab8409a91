"""The interface of a DNS provider.  Names are absolute, in lower case, and have no final dot."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol

TIMEOUT = 8  # seconds for each request


class DnsError(Exception):
    """A request has failed.  `pause`: the seconds for which the provider wants no other request."""

    def __init__(self, text: str, pause: float = 0) -> None:
        super().__init__(" ".join(text.split())[:400])
        self.pause = pause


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


class Provider(Protocol):
    """Methods raise DnsError."""

    def zone_of(self, name: str) -> str:
        """The closest zone that contains a name; empty if the provider has none."""

    def read(self, zone: str, name: str, types: Collection[str]) -> list[Record]:
        """The records of exactly that name, without those of a wildcard that covers it."""

    def replace(self, zone: str, name: str, old: Sequence[Record], new: Sequence[Record]) -> None:
        """Turn the result of read() into other records."""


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
