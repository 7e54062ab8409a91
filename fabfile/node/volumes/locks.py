"""Which replicas know the locks that programs hold through this node's mount.

A replica forgets the locks of a client when their connection ends, and GlusterFS never takes them again.
"""

import re
import time
from collections import Counter
from collections.abc import Callable, Sequence
from typing import NamedTuple

from .. import files
from ..shared.volumes.layout import MOUNT

GRAPH = f"{MOUNT}/.meta/graphs/active"
# The replicas are read one after another, so a lock that comes or goes meanwhile seems to lack some.
_LOOKS = 10
_POLL_INTERVAL = 0.02  # seconds


class Replica(NamedTuple):
    """The locks that a replica has `kept`, and those that it has `forgotten`."""

    is_connected: bool
    kept: set[str]
    forgotten: set[str]


def parse(dump: str) -> Replica:
    """From the state of a client translator: client_priv_dump() in GlusterFS's client.c."""
    replica = Replica("\nconnected = 1" in dump, set(), set())
    for descriptor in re.split(r"(?m)^fd\.\d+\.remote_fd = ", dump)[1:]:
        held = re.findall(r"granted-posix-lock\[\d+\] = (.*)", descriptor)
        (replica.forgotten if descriptor.startswith("-") else replica.kept).update(held)
    return replica


def lost(replicas: Sequence[Replica]) -> set[str]:
    """The locks that a majority has granted, and no majority keeps, so that another node can get them.

    A forgotten lock stays listed after its program has ended, but only for the replica that forgot it.
    """
    majority = len(replicas) // 2 + 1
    kept = Counter(lock for replica in replicas for lock in replica.kept)
    granted = Counter(lock for replica in replicas for lock in replica.kept | replica.forgotten)
    return {lock for lock, count in granted.items() if kept[lock] < majority <= count}


def weak(replicas: Sequence[Replica]) -> set[str]:
    """The locks that a connected replica lacks.  It gets no writes through their descriptors."""
    kept = {lock for replica in replicas for lock in replica.kept}
    return {lock for replica in replicas if replica.is_connected for lock in kept - replica.kept}


def are_lost(count: int, graph: str) -> bool:
    """`graph` leads to the folder GRAPH of a mount with that many replicas."""
    return _lasts(lost, count, graph)


def are_weak(count: int) -> bool:
    return _lasts(weak, count, GRAPH)


def _lasts(select: Callable[[Sequence[Replica]], set[str]], count: int, graph: str) -> bool:
    """Whether `select` finds the same lock at each look."""

    def look() -> set[str]:
        return select(
            [parse(files.read_text(f"{graph}/replica-{number}/private")) for number in range(count)]
        )

    selected = look()
    for _ in range(_LOOKS):
        if not selected:
            return False
        time.sleep(_POLL_INTERVAL)
        selected &= look()
    return bool(selected)
