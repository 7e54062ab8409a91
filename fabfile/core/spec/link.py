"""The networks of the members' second link.

Each node already has an address there: the first of its addresses that is part of one of the networks.
"""

from collections.abc import Sequence
from ipaddress import IPv4Network, IPv6Network, ip_address, ip_network
from typing import Final

from ..errors import Problem, named, shown

# Typed instead of networks: a network of the provider's, and no second link.
OWN: Final = "own"
OFF: Final = "off"
EXPECTED: Final = f"a network such as 10.1.0.0/24, addresses with commas between them, {OWN} or {OFF}"


def _networks(text: str) -> list[IPv4Network | IPv6Network]:
    """The networks in a text, separated by commas; an address is one, too.  Raises ValueError."""
    return [ip_network(part.strip()) for part in text.split(",")]


def address_in(text: str, present: Sequence[str]) -> str:
    """The first of a node's addresses that is part of one of those networks; empty if there is none."""
    networks = _networks(text)
    for address in present:
        if any(ip_address(address) in network for network in networks):
            return address
    return ""


def described(text: str) -> str:
    """The networks of a second link, for a sentence."""
    return "over a network of its own" if text == OWN else f"over {text}"


def is_valid(text: str) -> bool:
    """Whether a text names the networks of a second link."""
    try:
        _networks(text)
    except ValueError:
        return text == OWN
    return True


def format_problems(text: str, field: str) -> list[Problem]:
    """Why a text cannot name the networks of a second link; `field` is its option."""
    if is_valid(text):
        return []
    return [Problem("", field, f"{named(field)} must be {EXPECTED}, got {shown(text)}")]
