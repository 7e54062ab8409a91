"""dns.admin: the actions of the operator's commands."""

import os
import sys
import time
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

from .. import actions, files
from ..actions import Failure, must
from ..commands import run
from ..polling import wait_until
from ..shared.contract import DNS_ADDRESS_TIMER, INSTALL_OWN_PACKAGES
from ..shared.dns_cib import WITHDRAWN
from ..shared.dns_providers.provider import DnsError
from ..shared.dns_providers.zones import AT_ONCE, Zones
from . import health, node, rules

_WITHDRAWAL_TIMEOUT = 90  # seconds
_POLL = 2


def install(wanted: Mapping[str, Sequence[Any]], packages: Sequence[str]) -> None:
    states = run("dpkg-query", "--show", "--showformat=${db:Status-Status} ", *packages)
    if not states.ok or set(states.out.split()) != {"installed"}:
        must(*INSTALL_OWN_PACKAGES, *packages)
    actions.install(wanted)
    must("systemctl", "daemon-reload")
    if DNS_ADDRESS_TIMER in map(os.path.basename, wanted):
        must("systemctl", "enable", "--now", DNS_ADDRESS_TIMER)


def uninstall(paths: Sequence[str]) -> None:
    run("systemctl", "disable", "--now", DNS_ADDRESS_TIMER)
    for path in paths:
        files.remove(path)
    must("systemctl", "daemon-reload")


def claim(names: Mapping[str, Sequence[str]], addresses: Sequence[str]) -> None:
    """Take names over, and point them to the nodes.  Each comes with the foreign records that may go."""
    zones = Zones(node.account(node.cluster().parameters))
    answering = rules.confirmed(addresses, health.answering(addresses))
    if not answering:
        raise Failure(f"no proxy answers on port 80 of {', '.join(addresses)}, so DNS stays as it is")
    node.require_quorum()

    def take(name: str) -> None:
        domain = zones.domain(name)
        if any(str(record) not in names[name] for record in domain.foreign(addresses)):
            raise Failure(f"the records of {name} have just changed. Run the same command again")
        zones.point(domain, answering, addresses)

    with ThreadPoolExecutor(AT_ONCE) as pool:
        list(pool.map(take, names))
    zones.await_publication()


def withdraw(name: str) -> None:
    """Have the keeper take a node out of the records, and wait until resolvers have forgotten it."""
    cluster = node.cluster()
    addresses = cluster.addresses_of([name])
    own = cluster.all_addresses
    if not addresses or not health.answering(own - addresses):
        return
    zones = Zones(node.account(cluster.parameters))

    def has_address(domain_name: str) -> bool:
        domain = zones.domain(domain_name)
        return bool(addresses & domain.addresses) and not rules.obstacle(domain, zones.account.cluster, own)

    def is_withdrawn(domain_name: str) -> bool:
        return not has_address(domain_name)

    must("attrd_updater", f"--name={WITHDRAWN}", "--update=1", f"--node={name}")
    for domain_name in cluster.parameters.names:
        if not wait_until(partial(is_withdrawn, domain_name), timeout=_WITHDRAWAL_TIMEOUT, poll=_POLL):
            raise Failure(f"{domain_name} still has an address of {name}")
    time.sleep(zones.cached_for(zones.account.ttl))


def main(arguments: list[str]) -> int:
    try:
        return actions.dispatch([install, uninstall, claim, withdraw], arguments)
    except DnsError as error:
        print(error, file=sys.stderr)
        return 1
