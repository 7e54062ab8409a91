"""Closes the connections to lost nodes and to former primaries, in all workers of HAProxy.

HAProxy's own `on-marked-down shutdown-sessions` cannot: a former worker runs no checks, and the checks that
keep new requests from a dead node are so quick that a busy node fails them, too.

It also lists the services that accept no connections, so that containers are refused at once.
"""

import time
from collections import Counter, deque
from collections.abc import Collection, Iterable, Sequence

from .. import files
from ..commands import run
from ..shared.releases import layout as releases
from . import control, copies, layout, stopped
from .control import Server

INTERVAL = 0.5  # seconds between two looks
# Looks in a row without an answer, after which a node is lost.  They are counted, not timed, so a pause of
# this node does not count against another one.  The kernel of a busy node still accepts connections.
LOOKS_UNREACHABLE = 4
LOOKS_SILENT = 30
# Looks in which each container learns that an id is open again: containers/peers.py.
LOOKS_REFUSED = 4
_FROZEN = 10  # seconds for one look

# Values of `check_status`: HAProxy's management guide, "CSV format".
_PASSED = "L7OK"
_DECLINED = "L7STS"
_ANSWERED = (_PASSED, _DECLINED, "L7OKC")  # the last one is the 404 of an earlier version's configuration
_UNREACHABLE = "L4TOUT"
_DATABASES = "database-servers:"
_STREAMS = "stream:"
_REPEATABLE = "service:"


class Silence:
    """For how many looks in a row each node has failed all of its checks."""

    def __init__(self) -> None:
        self._silent: Counter[str] = Counter()
        self._unreachable: Counter[str] = Counter()

    def lost_nodes(self, servers: Iterable[Server]) -> set[str]:
        """Count a look at the servers of the current worker.  Returns the nodes that are lost by now."""
        results: dict[str, set[str]] = {}
        for server in servers:
            if server.check:
                results.setdefault(server.node, set()).add(server.check)

        silent = [node for node, checks in results.items() if checks.isdisjoint(_ANSWERED)]
        unreachable = [node for node in silent if _UNREACHABLE in results[node]]
        self._silent = Counter({node: self._silent[node] + 1 for node in silent})
        self._unreachable = Counter({node: self._unreachable[node] + 1 for node in unreachable})
        return {
            node
            for node in silent
            if self._silent[node] >= LOOKS_SILENT or self._unreachable[node] >= LOOKS_UNREACHABLE
        }

    def ends_by_itself(self, server: Server) -> bool:
        """Whether the kernel is about to end its connections, after which HAProxy repeats their requests."""
        return server.backend.startswith(_REPEATABLE) and self._silent[server.node] < LOOKS_SILENT


class Refusals:
    """Keeps requests waiting until the containers can connect to their database again."""

    def __init__(self) -> None:
        self._closed: deque[list[str]] = deque(maxlen=LOOKS_REFUSED)

    def look(self) -> None:
        self._closed.append(files.read_text(layout.CLOSED).split())
        copies.set_refused({closed_id for ids in self._closed for closed_id in ids})


def non_primaries(servers: Sequence[Server]) -> set[str]:
    """The paths of the database servers that say that they are no primary, or that have a successor."""
    down = [server for server in servers if server.backend.startswith(_DATABASES) and server.is_down]
    with_primary = {server.backend for server in servers if server.check == _PASSED}
    return {server.path for server in down if server.check == _DECLINED or server.backend in with_primary}


def closed_ids(servers: Sequence[Server], lost: Collection[str]) -> list[str]:
    """The ids that each node has declined, unless it is lost.  A check that is merely late proves nothing."""
    is_closed: dict[str, bool] = {}
    for server in servers:
        if server.backend.startswith((_DATABASES, _STREAMS)):
            owner = server.backend.partition(":")[2]
            has_declined = server.is_down and (server.check == _DECLINED or server.node in lost)
            is_closed[owner] = is_closed.get(owner, True) and has_declined
    return sorted(owner for owner in is_closed if is_closed[owner])


def look(silence: Silence) -> set[str]:
    """Close the connections that the checks of the current worker condemn, and keep its map current.

    Returns the nodes that are lost.
    """
    with control.locked():
        servers = {worker: control.servers(worker) for worker in control.workers()}
        current = next(iter(servers.values()), [])
        if current:
            copies.catch_up(list(servers)[:1])
        lost = silence.lost_nodes(current)
        deposed = non_primaries(current)
        files.replace(layout.CLOSED, "".join(f"{owner}\n" for owner in closed_ids(current, lost)).encode())

        for worker, own_servers in servers.items():
            for server in own_servers:
                is_lost = server.node in lost and not silence.ends_by_itself(server)
                if server.sessions and (is_lost or server.path in deposed):
                    control.close_sessions(worker, server)
                    print(f"closed {server.sessions} connections to {server.path}", flush=True)
    return lost


def main(_arguments: list[str]) -> int:
    silence = Silence()
    stopped_services = stopped.Follower()
    refusals = Refusals()
    lost: set[str] = set()
    while True:
        stopped_services.look()
        began = time.monotonic()
        formerly_lost = lost
        lost = look(silence)
        refusals.look()
        time.sleep(INTERVAL)
        # This node may have been cut off or frozen during a deployment.
        if formerly_lost - lost or time.monotonic() - began > _FROZEN:
            run("systemctl", "start", "--no-block", layout.SYNC_UNIT, releases.UNIT, timeout=5)
