"""Keeps a single instance or a job from running twice when a node was away only for a moment.

1. The majority loses a node, and Pacemaker plans to start its single instances elsewhere.
2. The node returns before they start.  It no longer counts as lost, so takeover.py does not wait.
3. Its monitor notices only at its next look that it has been away, and kills them.  That misses a start
   which is still waiting for its turn.
"""

import json
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager

from .. import files, locks, ocf
from ..service.parameters import Service, parameter
from ..shared.contract import QUORUM_FOLDER
from . import GRACE, standing, view

# How often each node has joined this one, and when one of these numbers was last seen to rise.
_JOINS = f"{QUORUM_FOLDER}/joins"
_TIMEOUT = 3  # seconds


def note(joins: Mapping[str, int], path: str = _JOINS) -> float:
    """Record how often the members have joined.  Returns the seconds that the last one to return has left."""
    try:
        with locks.held(f"{path}.lock"):
            known, returned = json.loads(files.read_text(path) or "[{}, null]")
            if any(count > known.get(name, count) for name, count in joins.items()):
                returned = time.monotonic()
            files.replace(path, json.dumps([known | dict(joins), returned]).encode())
    except FileNotFoundError:  # the monitor does not run
        return 0
    return 0 if returned is None else max(float(returned) + GRACE - time.monotonic(), 0)


def seconds_left() -> float:
    """The time for which a node that has just returned may still run its single instances."""
    members = view.members(_TIMEOUT)
    return note(members.joins) if members else 0


@contextmanager
def minded(service: Service) -> Iterator[None]:
    """Go on waiting after the block if another node has just returned.  Raises Failed if this one has."""
    before = standing.confirmed()

    def has_been_away() -> bool:
        after = standing.confirmed()
        return before is not None and (after is None or after.term != before.term)

    yield
    seconds = seconds_left()
    if not (seconds or has_been_away()):
        return
    from . import singles  # slow to load

    if service.name in singles.movable(singles.saved_cib(), parameter("CRM_meta_on_node")):
        time.sleep(seconds)
        if has_been_away():
            raise ocf.Failed("this node has lost contact with the majority during the start")
