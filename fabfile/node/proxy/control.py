"""Commands for the running HAProxy.  Its management guide, "Master CLI".

After a reload, former workers go on serving the connections that they have.  So commands go to all workers.
"""

import os
import re
import socket
from collections.abc import Iterator
from contextlib import contextmanager
from operator import itemgetter
from typing import NamedTuple

from .. import locks
from . import layout, resets

TIMEOUT = 3  # seconds
# The states of a session's connection to its server before SC_ST_EST: HAProxy's stconn-t.h.
_CONNECTING = re.compile(r" scb=\[[0-7],")
_COLUMNS = ("pxname", "svname", "scur", "status", "tracked", "check_status")


class Server(NamedTuple):
    """A server of a backend in one worker.

    check  the result of its last check, or of the one that it tracks; empty if it has neither
    """

    backend: str
    name: str
    sessions: int
    is_down: bool
    check: str

    @property
    def node(self) -> str:
        return self.name.partition(".")[0]

    @property
    def path(self) -> str:
        """Its name in commands."""
        return f"{self.backend}/{self.name}"


@contextmanager
def locked() -> Iterator[None]:
    """Keep a reload, which reads the map of copies, apart from changes of that map."""
    os.makedirs(layout.RUNTIME, exist_ok=True)
    with locks.held(f"{layout.RUNTIME}/lock"):
        yield


def send(command: str) -> str | None:
    """The response to a command; None if HAProxy does not respond."""
    try:
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(TIMEOUT)
            connection.connect(layout.MASTER_SOCKET)
            connection.sendall(f"{command}\n".encode())
            connection.shutdown(socket.SHUT_WR)
            return connection.makefile(encoding="utf-8", errors="replace").read()
    except OSError:
        return None


def workers() -> list[str]:
    """The process ids of the workers, the current one first; none if HAProxy does not run."""
    rows = [line.split() for line in (send("show proc") or "").splitlines()]
    return [row[0] for row in rows if row[1:2] == ["worker"] and row[0].isdecimal()]


def requests_in_progress(backend: str) -> int:
    """The number of requests and WebSockets that a backend is serving."""
    count = 0
    for worker in workers():
        # Of any proxy, only its row as a backend; the fifth column is `scur`.
        for line in (send(f"@!{worker} show stat -1 2 -1") or "").splitlines():
            if line.startswith(f"{backend},"):
                count += int(line.split(",")[4])
    return count


def servers(worker: str) -> list[Server]:
    """The servers of a worker; none if it does not respond."""
    header, *lines = (send(f"@!{worker} show stat -1 4 -1") or "").split("\n")
    columns = header.removeprefix("# ").split(",")
    if not set(_COLUMNS).issubset(columns):
        return []
    # There are hundreds of rows with 200 columns each.  Only later columns have quoted commas.
    indexes = [columns.index(name) for name in _COLUMNS]
    last = max(indexes)
    wanted = itemgetter(*indexes)
    rows = [wanted(line.split(",", last + 1)) for line in lines if line.count(",") > last]

    # A star marks a check in progress.
    checks = {f"{backend}/{name}": check.removeprefix("* ") for backend, name, *_, check in rows}
    return [
        Server(
            backend=backend,
            name=name,
            sessions=int(sessions),
            is_down=status.startswith("DOWN"),
            check=checks.get(tracked or f"{backend}/{name}", ""),
        )
        for backend, name, sessions, status, tracked, _ in rows
    ]


def close_sessions(worker: str, server: Server) -> None:
    """End the requests and the connections that a worker has with a server.

    Those that are still connecting are left to their timeout: HAProxy 3.0 would never close their clients.
    """
    listing = (send(f"@!{worker} show sess") or "").splitlines()
    sessions = [line for line in listing if f" be={server.backend} srv={server.name} " in line]
    resets.reset_published(sessions)
    if any(" fe=containers be=stream:" in line for line in sessions):
        resets.reset_containers(send(f"@!{worker} show table containers") or "", server.name)
    connected = [line.partition(":")[0] for line in sessions if not _CONNECTING.search(line)]
    if server.is_down and len(connected) == len(sessions):
        refusal = send(f"@!{worker} shutdown sessions server {server.path}") or ""
        # A former worker refuses all commands about servers: "Proxy is disabled".
        if not refusal.strip():
            return
    for session in connected:
        send(f"@!{worker} shutdown session {session}")


def responds() -> bool:
    """Whether the current worker serves."""
    return (send("@1 show info") or "").startswith("Name:")
