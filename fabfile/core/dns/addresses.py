"""The addresses at which visitors reach one of the user's hosts: at most one of IPv4, and one of IPv6."""

from collections.abc import Collection, Sequence
from ipaddress import ip_address
from typing import Final

from ...node.shared.dns_cib import Host
from ..look import Question
from ..spec.names import is_address, is_loopback, is_private
from ..spec.node import Node
from ..templates import script

CONFIGURED: Final = Question(script("dns/addresses.sh"), lambda done: done.out.split())


def _is_public(address: str) -> bool:
    if not is_address(address) or is_loopback(address):
        return False
    return not (is_private(address) or ip_address(address).is_link_local)


def host(
    node: Node, by_ssh: Sequence[str], configured: Sequence[str] | None, known: Collection[Host]
) -> Host:
    """A node with the first public address of each family.

    by_ssh      the addresses of the name at which SSH reaches it
    configured  those of its interfaces; None if it is down
    known       the hosts so far.  A colleague may reach the same host only through a private network
    """
    same = [entry for entry in known if (entry.name, entry.address) == (node.name, node.address)]
    former = [address for entry in same for address in entry.for_visitors]
    if configured is None:
        candidates = [node.address, *(former or by_ssh)]
    else:
        # A provider may translate an IPv4 address, so that no interface has it.
        named = [address for address in by_ssh if address in configured or ":" not in address]
        kept = [address for address in former if address in configured]
        translated = [address for address in former if ":" not in address]
        candidates = [node.address, *named, *kept, *configured, *translated]

    by_version: dict[int, str] = {}
    for address in filter(_is_public, candidates):
        by_version.setdefault(ip_address(address).version, address)

    # The visitors of a host in a private network need its private address, whatever else it has.
    is_inside = not any(map(_is_public, by_ssh)) and (not former or node.address in former)
    if is_address(node.address) and is_inside:
        by_version.setdefault(ip_address(node.address).version, node.address)
    chosen = [by_version[version] for version in sorted(by_version)]
    return Host(node.name, node.address, *(chosen or [node.address]))
