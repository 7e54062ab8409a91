"""Asks the name servers of a zone directly, since a resolver would cache their first answer."""

import socket
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import dns.exception
import dns.flags
import dns.message
import dns.query
import dns.resolver

from .provider import Account, DnsError
from .rfc2136 import answers, host_and_port

_TIMEOUT = 3  # seconds
# An address and a port.
Server = tuple[str, int]


def of_zone(account: Account, zone: str) -> set[Server]:
    """Raises DnsError."""
    if account.provider == "rfc2136":
        return _by_primary(account.server, zone)
    try:
        hosts = [record.to_text() for record in dns.resolver.resolve(f"{zone}.", "NS")]
    except dns.exception.DNSException as error:
        raise DnsError(f"the name servers of {zone} cannot be found: {error}") from error
    return {(address, 53) for host in hosts for address in _resolved(host)}


def all_serve(servers: set[Server], name: str, text: str) -> bool:
    """Whether a TXT record is on every server that answers.  A node may have no route to some of them."""
    with ThreadPoolExecutor() as pool:
        results = pool.map(partial(_ask, name=name, record_type="TXT"), servers)
    served = [texts for texts in results if texts is not None]
    return bool(served) and all(text in texts for texts in served)


def _by_primary(server: str, zone: str) -> set[Server]:
    """The node's resolver may not know a private zone."""
    primary_host, port = host_and_port(server)
    primary_addresses = _resolved(primary_host)
    servers = {(address, port) for address in primary_addresses}
    for primary in list(servers):
        for host in _ask(primary, zone, "NS") or ():
            addresses = _ask(primary, host, "A") or _resolved(host)
            servers |= {(address, 53) for address in addresses if address not in primary_addresses}
    return servers


def _resolved(host: str) -> list[str]:
    try:
        return [str(entry[4][0]) for entry in socket.getaddrinfo(host, None, type=socket.SOCK_DGRAM)]
    except OSError:
        return []


def _ask(server: Server, name: str, record_type: str) -> list[str] | None:
    """None without an authoritative answer."""
    query = dns.message.make_query(name, record_type)
    try:
        response, _ = dns.query.udp_with_fallback(query, server[0], _TIMEOUT, server[1])
    except (OSError, EOFError, dns.exception.DNSException):
        return None
    if not response.flags & dns.flags.AA:
        return None
    return [record.value for record in answers(response, name, record_type)]
