"""Frees the locks that the clients of a lost node hold on this node's volumes and databases.

Both keep a client's locks until its connection ends.  TCP's keepalive does not always end it: the kernel of a
machine whose programs hang still answers.  GlusterFS could revoke old locks, but would not tell their holder;
one that has lost its connection knows.
"""

import glob
import logging
import os
import re
from threading import Timer

from .. import corosync
from ..commands import run
from ..files import read_text
from ..shared.contract import DATABASE_PEERS_PORT, GLUSTER_PORT
from ..shared.volumes import layout

_DATABASES = "/etc/sirikata-cluster/postgresql"
# Seconds: as long as a mount waits for a silent replica, and longer than a restart of Corosync.
_PATIENCE = 4
_TIMEOUT = 5  # seconds for each program


class Disconnector:
    """Ends the silent connections of the nodes that have left Corosync, soon after each change of members."""

    def __init__(self) -> None:
        self._timer: Timer | None = None

    def members_changed(self) -> None:
        if self._timer:
            self._timer.cancel()
        self._timer = Timer(_PATIENCE, _disconnect)
        self._timer.start()


def silent_connections(listing: str) -> list[tuple[str, str]]:
    """Both ends of each connection whose peer has sent nothing for a while, by the lines of `ss --info`."""
    silent = []
    for line in listing.splitlines():
        # In milliseconds, and absent if it is 0.
        silence = re.search(r" lastrcv:(\d+)", line)
        if silence and int(silence[1]) >= _PATIENCE * 1000:
            _state, _unread, _unsent, local, peer, *_ = line.split()
            silent.append((local, peer))
    return silent


def _disconnect() -> None:
    """A node that only lacks its Corosync keeps the connections that it uses, and can open others."""
    ports = _ports()
    addresses = corosync.departed_addresses() if ports else []
    if not addresses or _is_in_maintenance():
        return

    to_stores = " or ".join(f"sport = :{port}" for port in ports)
    from_departed = " or ".join(f"dst [{address}]" for address in addresses)
    listing = _ss("--info", f"( {to_stores} ) and ( {from_departed} )")
    for local, peer in silent_connections(listing):
        if _ss("--kill", f"src {local} and dst {peer}"):
            logging.info("ended the connection from %s to %s, since that node has left", peer, local)


def _ports() -> list[int]:
    """Those at which other nodes' clients reach the volumes and the databases of this one."""
    ports = [GLUSTER_PORT] if os.path.exists(layout.SETTINGS) else []
    databases = database_ports()
    return [*ports, *databases, DATABASE_PEERS_PORT] if databases else ports


def database_ports() -> list[int]:
    """The ports of this node's PostgreSQL servers."""
    texts = [read_text(path) for path in glob.glob(f"{_DATABASES}/*")]
    return [int(port) for text in texts for port in re.findall(r"^port=(\d+)$", text, re.MULTILINE)]


def _is_in_maintenance() -> bool:
    """Then services go on running on a node that has left."""
    result = run("crm_attribute", "--query", "--quiet", "--name=maintenance-mode", timeout=_TIMEOUT)
    return result.out.strip() == "true"


def _ss(option: str, condition: str) -> str:
    """ss(8)"""
    options = ("--tcp", "--numeric", "--no-header", "--oneline", option)
    return run("ss", *options, condition, timeout=_TIMEOUT).out
