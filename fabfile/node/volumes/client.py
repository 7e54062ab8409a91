"""volumes.client COMMAND...: runs the program of this node's mount, and ends it when it has lost a lock.

`strict-locks` refuses the writes through a descriptor that has lost its lock.  But a lock often guards other
files, as with flock(1), and no call tells a program that it is gone:

1. This node is cut off or frozen while a program holds a lock, and the replicas drop that lock.
2. Another node takes the lock, and changes the files.
3. This node connects again, and the program overwrites those changes.

The client waits three seconds before it connects again.  If it ends in that time, the program gets errors
instead.  systemd then mounts the volumes again, and Pacemaker restarts the services of the former mount.
"""

import os
import subprocess
import sys
from contextlib import suppress

from . import locks, settings

_INTERVAL = 0.5  # seconds


def _runs_on(client: subprocess.Popen[bytes]) -> bool:
    """Wait for one interval, unless it ends."""
    with suppress(subprocess.TimeoutExpired):
        client.wait(_INTERVAL)
    return client.returncode is None


def _open_graph() -> str:
    """A path that avoids the top of the mount, which is unusable without a majority; empty until it works."""
    try:
        return f"/proc/self/fd/{os.open(locks.GRAPH, os.O_PATH)}"
    except OSError:
        return ""


def main(arguments: list[str]) -> int:
    known = settings.read()
    if known is None:
        return 1
    client = subprocess.Popen(arguments)
    graph = ""
    while _runs_on(client):
        graph = graph or _open_graph()
        if graph and locks.are_lost(len(known["holders"]), graph):
            client.kill()
            print("the mount ends, since the replicas have dropped the lock of a program", file=sys.stderr)
            return 1
    return client.returncode
