"""Commands for the running HAProxy.  Its management guide, "Master CLI".

After a reload, former workers go on serving the connections that they have.  So commands go to all workers.
"""

import fcntl
import os
import socket
from collections.abc import Iterator
from contextlib import contextmanager

from . import layout

TIMEOUT = 3  # seconds


@contextmanager
def locked() -> Iterator[None]:
    """Keep a reload, which reads the map of copies, apart from changes of that map."""
    os.makedirs(layout.RUNTIME, exist_ok=True)
    with open(f"{layout.RUNTIME}/lock", "ab") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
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


def responds() -> bool:
    """Whether the current worker serves."""
    return (send("@1 show info") or "").startswith("Name:")
