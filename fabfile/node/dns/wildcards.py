"""Keeps a name resolving that only a wildcard serves.

A record below such a name, like that of a challenge, hides the wildcard from it and from its subdomains
(RFC 4592, 2.2.2).  So they get copies of the wildcard's records meanwhile.
"""

from ..shared.dns_providers.domain import ADDRESS_TYPES
from ..shared.dns_providers.provider import Record
from ..shared.dns_providers.zones import Zones

# No wildcard serves a name with any record.  These types are usual.
_TYPES = (*ADDRESS_TYPES, "TXT", "MX", "CAA")


def _covering(zones: Zones, name: str) -> list[Record]:
    """The records of the closest wildcard above a name."""
    zone = zones.zone_of(name)
    while name != zone:
        name = name.partition(".")[2]
        if records := zones.read(f"*.{name}", ADDRESS_TYPES):
            return records
    return []


def copy_to(zones: Zones, name: str) -> bool:
    """Returns whether the name needs copies."""
    if zones.read(name, _TYPES) or zones.read(f"*.{name}", _TYPES):
        return False
    records = _covering(zones, name)
    for copy in (name, f"*.{name}"):
        zones.replace(copy, [], records)
    return bool(records)


def remove_copies(zones: Zones, name: str) -> None:
    """Those stay that a cluster has claimed, or that the user has changed."""
    records = _covering(zones, name)
    for copy in (f"*.{name}", name):
        domain = zones.domain(copy)
        if not domain.marker and set(domain.records) == set(records):
            zones.replace(copy, domain.records, [])
