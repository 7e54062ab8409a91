"""Gives up the leases of a node that is about to cut its links, so that the others need not await their end.

To the others, that is the same as a node that was fenced: leases.py.
"""

import glob
import os
from contextlib import suppress

from ...commands import run
from . import etcd, health
from .https import Unavailable
from .server import FOLDER, Server

_TIMEOUT = 1  # seconds for one member, which may be behind the broken link or without a leader


def _resign(server: Server) -> None:
    keys = etcd.read(f"{server.id}/", stale=True)
    own = keys.get(f"members/{server.node}")
    if own is None or health.is_paused(server):
        return
    # Without its links, a primary would notice its successor too late, and answer with outdated rows.
    is_standby = (server.data / "standby.signal").exists()
    if is_standby or run("systemctl", "kill", "--signal=KILL", server.unit).ok:
        etcd.call("lease/revoke", {"ID": own.lease}, timeout=_TIMEOUT)


def main(_arguments: list[str]) -> int:
    for path in glob.glob(f"{FOLDER}/*"):
        with suppress(Unavailable):
            _resign(Server.load(os.path.basename(path)))
    return 0
