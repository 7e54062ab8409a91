"""Asks the name servers of a zone directly, since a resolver would cache their first answer."""

import socket
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import dns.exception
import dns.flags
import dns.message
import dns.query

from ..shared.dns_providers.provider import closest
from ..shared.dns_providers.rfc2136 import answers, host_and_port
from ..shared.dns_providers.zones import UnknownZone, Zones

_TIMEOUT = 3  # seconds
_PORT = 53


def of_zone(zones: Zones, zone: str) -> set[str]:
    """Their addresses.  Raises DnsError."""
    addresses = set()
    for host in zones.name_servers(zone):
        addresses.update(_in_zone(zones, zone, host) or _resolved(host))
    if zones.account.provider == "rfc2136":
        # The primary has confirmed the update, and may show a query without the key another view.
        addresses -= set(_resolved(host_and_port(zones.account.server)[0]))
    return addresses


def serving(addresses: set[str], name: str, text: str) -> list[bool]:
    """Whether each server that answers has a TXT record.  A node may reach only some of them, or none."""
    with ThreadPoolExecutor(len(addresses) or 1) as pool:
        results = pool.map(partial(_texts, name=name), addresses)
    return [text in texts for texts in results if texts is not None]


def _in_zone(zones: Zones, zone: str, host: str) -> list[str]:
    """The node's resolver may know a private zone of the same name."""
    if not closest(host, [zone]):
        return []
    try:
        return [record.value for record in zones.read(host, ["A", "AAAA"])]
    except UnknownZone:  # it is in a delegated zone
        return []


def _resolved(host: str) -> list[str]:
    try:
        return [str(entry[4][0]) for entry in socket.getaddrinfo(host, None, type=socket.SOCK_DGRAM)]
    except OSError:
        return []


def _texts(address: str, name: str) -> list[str] | None:
    """None without an authoritative answer."""
    query = dns.message.make_query(name, "TXT")
    try:
        response, _ = dns.query.udp_with_fallback(query, address, _TIMEOUT, _PORT)
    except (OSError, EOFError, dns.exception.DNSException):
        return None
    if not response.flags & dns.flags.AA:
        return None
    return [record.value for record in answers(response, name, "TXT")]
