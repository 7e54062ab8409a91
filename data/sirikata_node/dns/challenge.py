"""The TXT record of ACME's DNS challenge (RFC 8555, 8.4).

dns.challenge add NAME VALUE      returns when the name servers of the zone serve it
dns.challenge remove NAME VALUE
"""

import re
import sys
import time

from ..actions import Failure
from . import node
from .provider import DnsError
from .zones import Zones

_TIMEOUT = 180  # seconds
_POLL = 1


def _record_name(name: str) -> str:
    return f"_acme-challenge.{name}"


def add(zones: Zones, name: str, value: str) -> None:
    """Raises DnsError."""
    from . import servers  # a node without the account may also lack dnspython

    # An ACME client names a wildcard by its parent.
    for domain in (zones.domain(name), zones.domain(f"*.{name}")):
        if zones.account.cluster in domain.noted("replaces"):
            raise DnsError(f"the cluster {domain.owner} has taken over {domain.name}")

    record_name = _record_name(name)
    old = zones.texts(record_name)
    zones.set_texts(record_name, old, {value, *(record.value for record in old)})

    zone = zones.zone_of(record_name)
    name_servers = servers.of_zone(zones.account, zone)
    deadline = time.monotonic() + _TIMEOUT
    while not servers.all_serve(name_servers, record_name, value):
        if time.monotonic() > deadline:
            raise DnsError(f"the name servers of {zone} do not serve {record_name} after {_TIMEOUT} s")
        time.sleep(_POLL)


def remove(zones: Zones, name: str, value: str) -> None:
    """Raises DnsError."""
    old = zones.texts(_record_name(name))
    values = {record.value for record in old}
    if value in values:
        zones.set_texts(_record_name(name), old, values - {value})


def main(arguments: list[str]) -> int:
    if len(arguments) != 3 or not re.fullmatch(r"(add|remove) (\*\.)?[\w.-]+ [\w-]+", " ".join(arguments)):
        print("usage: dns.challenge add|remove NAME VALUE", file=sys.stderr)
        return 2
    action, name, value = arguments
    change = add if action == "add" else remove
    try:
        zones = Zones(node.account(node.cluster().parameters))
        node.require_quorum()
        change(zones, name.removeprefix("*.").lower(), value)
    except (DnsError, Failure) as error:
        print(error, file=sys.stderr)
        return 1
    return 0
