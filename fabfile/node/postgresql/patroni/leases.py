"""Revokes the lease of a Patroni that Pacemaker has fenced, so that the others need not wait for its expiry.

This only saves time.  A primary cannot commit without the standbys that may succeed it, with a lease or not.
"""

import logging
import time
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import NoReturn

from ... import inotify
from . import etcd
from .https import Unavailable
from .server import Server

# Pacemaker's alert agent gives each fenced node a file here, with the time of the fencing as its mtime.
_FENCED = Path("/run/sirikata-fenced")
_RETRY = 0.1  # seconds, while etcd does not answer
_INTERVAL = 2  # seconds between two looks at etcd


@dataclass(frozen=True)
class Lease:
    """The node that holds a lease, and when this node first saw it, in seconds since the epoch."""

    node: str
    seen: float


def observe(known: Mapping[str, Lease], keys: Mapping[str, etcd.Entry], now: float) -> dict[str, Lease]:
    """The leases of a database's keys, by id."""
    leases = {}
    for key, entry in keys.items():
        if entry.lease and (key == "leader" or key.startswith("members/")):
            node = entry.value if key == "leader" else key.removeprefix("members/")
            leases[entry.lease] = known.get(entry.lease, Lease(node, now))
    return leases


def orphaned(leases: Mapping[str, Lease], fenced: Mapping[str, float]) -> list[str]:
    """The leases that existed before their nodes were fenced.

    A node that has booted since has a new lease, which a late alert leaves alone.  Both times are from this
    node's clock.
    """
    return [lease_id for lease_id, lease in leases.items() if lease.seen < fenced.get(lease.node, 0)]


def follow(server: Server) -> NoReturn:
    """Watch the leases, and revoke those of fenced nodes."""
    leases: dict[str, Lease] = {}
    look_at = 0.0
    fencings = inotify.Watch(inotify.CREATED | inotify.MOVED_HERE | inotify.WRITTEN | inotify.ATTRIBUTES)
    while True:
        fencings.wait(str(_FENCED), look_at - time.monotonic())
        try:
            fenced = {file.name: file.stat().st_mtime for file in _FENCED.glob("node*")}
            for lease_id in orphaned(leases, fenced):
                etcd.call("lease/revoke", {"ID": lease_id})
                logging.info("revoked the lease of %s, which was fenced", leases.pop(lease_id).node)
            if time.monotonic() >= look_at:
                # A read that needs the majority would block just when a node has died.
                keys = etcd.read(f"{server.id}/", stale=True)
                leases = observe(leases, keys, time.time())
                look_at = time.monotonic() + _INTERVAL
        except Unavailable:
            look_at = time.monotonic() + _RETRY
