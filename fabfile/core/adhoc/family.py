"""Gives all hosts of a cluster addresses of one family, as Corosync needs them.

SSH reaches a name with A and AAAA records by whichever family the operator's computer prefers.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from ipaddress import ip_address

from ..spec.names import is_address, is_public


@dataclass(frozen=True, kw_only=True)
class Choice:
    """The addresses of a host.

    preferred   the one in its definition, or else the one at which SSH has reached it
    is_stated   whether its definition has one
    present     the one that it has in the cluster; empty for a new host
    named       those of its name
    configured  those of its interfaces
    """

    preferred: str
    is_stated: bool = False
    present: str = ""
    named: Sequence[str] = ()
    configured: Sequence[str] = ()

    @property
    def fixed(self) -> str:
        """Empty if it may have either family."""
        if self.is_stated:
            return self.preferred
        return self.present if self.present in self.configured else ""

    def of_version(self, version: int) -> str:
        """Empty if neither SSH nor its name gives one."""
        own = [address for address in self.named if address in self.configured]
        return _first([self.preferred, *own], version)


def _first(addresses: Sequence[str], version: int) -> str:
    valid = filter(is_address, addresses)
    return next((address for address in valid if ip_address(address).version == version), "")


def unified(choices: Mapping[int, Choice]) -> dict[int, str]:
    """The address of each host.  Members keep their family, and a new cluster prefers IPv4."""
    fixed = [choice.fixed for choice in choices.values() if is_address(choice.fixed)]
    if fixed:
        version = ip_address(fixed[0]).version
    else:
        version = 4 if all(choice.of_version(4) for choice in choices.values()) else 6

    addresses = {}
    for index, choice in choices.items():
        if choice.is_stated or _first([choice.preferred], version):
            addresses[index] = choice.preferred
            continue
        public = _first(list(filter(is_public, choice.configured)), version)
        addresses[index] = choice.fixed or choice.of_version(version) or public or choice.preferred
    return addresses
