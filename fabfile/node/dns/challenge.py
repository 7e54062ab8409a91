"""The TXT record of ACME's DNS challenge (RFC 8555, 8.4).

dns.challenge add NAME VALUE      returns when the authority can be expected to see it
dns.challenge remove NAME VALUE
"""

import os
import re
import sys
import time
from collections.abc import Collection, Sequence
from pathlib import Path

from ..actions import Failure
from ..shared.dns_providers.provider import DnsError, Record
from ..shared.dns_providers.zones import UnknownZone, Zones
from . import node, wildcards

# Has a file for each record, whose time is that of the record's last removal.
CHALLENGES = "/etc/sirikata-cluster/acme/removed"

# All in seconds.
_TIMEOUT = 120
_POLL = 1
# Every provider accepts this TTL.
_LONGEST_TTL = 60
# With anycast, the authority asks other machines than this node does.
_ANYCAST_MARGIN = 10

_MOST_ALIASES = 8
# Beside the value, it says that the name has copies of a wildcard's records.
_COPIED = "sirikata-cluster-has-copied-the-wildcard"


def _record_name(zones: Zones, name: str) -> str:
    """The authority follows a CNAME, by which a user may have delegated the challenge."""
    first = record_name = f"_acme-challenge.{name}"
    for _ in range(_MOST_ALIASES):
        aliases = zones.read(record_name, ["CNAME"])
        if not aliases:
            return record_name
        record_name = aliases[0].value.lower()
        try:
            zones.zone_of(record_name)
        except UnknownZone:
            break
    raise DnsError(
        f"{first} is a CNAME that leads to {record_name}, where the cluster cannot write. Delete that CNAME"
    )


def _ttl(zones: Zones) -> int:
    return min(zones.account.ttl, _LONGEST_TTL)


def _write(zones: Zones, record_name: str, old: Sequence[Record], texts: Collection[str]) -> None:
    zones.replace(record_name, old, [Record("TXT", text, _ttl(zones)) for text in sorted(texts)])


def add(zones: Zones, name: str, value: str) -> None:
    """Raises DnsError."""
    # An ACME client names a wildcard by its parent.
    for domain in (zones.domain(name), zones.domain(f"*.{name}")):
        if zones.account.cluster in domain.noted("replaces"):
            raise DnsError(f"the cluster {domain.owner} has taken over {domain.name}")

    record_name = _record_name(zones, name)
    old = zones.texts(record_name)
    texts = {value, *(record.value for record in old)}
    if wildcards.copy_to(zones, name):
        texts.add(_COPIED)
    _write(zones, record_name, old, texts)
    _await_authority(zones, record_name, value)


def _await_authority(zones: Zones, record_name: str, value: str) -> None:
    """A node may not see what the authority sees.  So it only waits, and leaves the verdict to the order."""
    from . import servers  # a node without the account may also lack dnspython

    written = time.monotonic()
    cached = zones.cached_for(_ttl(zones))
    is_repeated = time.time() - _removal_time(record_name) < cached
    zones.await_publication()
    name_servers = servers.of_zone(zones, zones.zone_of(record_name))
    while True:
        results = servers.serving(name_servers, record_name, value)
        if all(results) or time.monotonic() > written + _TIMEOUT:
            break
        time.sleep(_POLL)

    if is_repeated:
        # The authority's resolver may cache what any name server had before this change.
        ready = written + cached
    elif results:
        ready = time.monotonic() + min(zones.lag, _ANYCAST_MARGIN)
    else:
        ready = written + zones.lag
    time.sleep(max(0, ready - time.monotonic()))


def _removal_time(record_name: str) -> float:
    try:
        return os.path.getmtime(f"{CHALLENGES}/{record_name}")
    except FileNotFoundError:
        return 0


def remove(zones: Zones, name: str, value: str) -> None:
    """Raises DnsError."""
    record_name = _record_name(zones, name)
    old = zones.texts(record_name)
    texts = {record.value for record in old}
    if value in texts:
        # While another value remains, the copies are needed.
        has_spare_copies = texts == {value, _COPIED}
        _write(zones, record_name, old, () if has_spare_copies else texts - {value})
        if has_spare_copies:
            wildcards.remove_copies(zones, name)

    # The authority has asked, and its resolver caches the answer, even one without the value.
    os.makedirs(CHALLENGES, mode=0o700, exist_ok=True)
    Path(CHALLENGES, record_name).touch()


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
