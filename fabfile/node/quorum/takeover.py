"""The wait of a single instance or a job until a lost node has ended its own."""

import re
import time

from .. import files, locks
from ..commands import run
from ..service.parameters import STATE_FOLDER, Missing, Service, parameter
from . import TAKEOVER, standing

# Those that have left without shutting down.  Pacemaker 2 writes `offline`, and Pacemaker 3 a time or 0.
_LOST_NODES = "//node_state[@expected='member' and (@crmd='offline' or @crmd='0')]"
# When this node has first seen the present losses, and what tells them from earlier ones.
_LOSSES = f"{STATE_FOLDER}/sirikata-losses"
_TIMEOUT = 3  # seconds
_NO_MATCH = 105  # cibadmin(8)


def seconds_left() -> float:
    """The time for which a lost node may still run its single instances."""
    result = run("cibadmin", "--query", "--xpath", _LOST_NODES, timeout=_TIMEOUT)
    if result.code == _NO_MATCH:
        return 0
    if not result.ok:
        return TAKEOVER

    # A node that returns and runs anything gets new operations in its history.
    losses = " ".join(re.findall(r'(?:uname|transition-key)="([^"]*)"', result.out))
    with locks.held(f"{_LOSSES}.lock"):
        since, _, known = files.read_text(_LOSSES).partition(" ")
        if known != losses:
            since = str(time.monotonic())
            files.replace(_LOSSES, f"{since} {losses}".encode())
    return max(float(since) + TAKEOVER - time.monotonic(), 0)


def await_turn(service: Service) -> None:
    """Return when no other node can be running a service.  Raises Missing if that stays possible."""
    if not service.is_single:
        return
    seconds = seconds_left()
    if not (seconds or standing.denial()):
        return
    from . import singles  # slow to load

    if service.name not in singles.movable(singles.saved_cib(), parameter("CRM_meta_on_node")):
        return
    time.sleep(seconds)
    if reason := standing.denial():
        raise Missing(reason)
