"""Tells Pacemaker and the proxy whether Patroni has made this node the primary, so that clients follow."""

import json
import logging
import subprocess
import time
from http import HTTPStatus
from pathlib import Path
from typing import NoReturn

from ... import inotify
from ...fencing import wake
from ...files import read_bytes
from ...proxy import copies
from . import etcd
from .https import Unavailable
from .server import Server

_SCORES = {True: "10000", False: "-INFINITY"}
# All in seconds.
_INTERVAL = 1  # between two requests to Patroni
_TICK = 0.1  # the same, during _EAGER
_EAGER = 5  # after the server has stopped or was promoted
# Pacemaker forgets the score when one of its daemons restarts, or when the node rejoins.  So it is written
# again and again: by a primary often, until Pacemaker has been steady for a while.
_REPEAT = 30
_REPEAT_UNSTEADY = 2
_STEADY_AFTER = 120


def by_patroni(status: int, role: str, *, was_primary: bool) -> bool:
    """Whether this node is the primary, by Patroni's response to GET /primary.

    The status says whether it holds the leader key.  A new leader counts once it accepts writes; one that
    restarts its server in place keeps the address.
    """
    return status == HTTPStatus.OK and (was_primary or role in ("primary", "master"))


class Steadiness:
    """Whether Pacemaker has kept its daemons and its members for so long that it has the score."""

    def __init__(self) -> None:
        self._marks: object = None
        self._since = 0.0

    def review(self, marks: object, now: float) -> bool:
        """`marks`: a value that changes with the daemons, the members, and the role of this node."""
        if marks != self._marks:
            self._marks = marks
            self._since = now
        return now - self._since >= _STEADY_AFTER


def follow(server: Server) -> NoReturn:
    """Keep this node's promotion score up to date."""
    # The resource agent keeps this file while the node has the promoted role.
    promoted_file = Path(f"/run/sirikata-patroni-promoted.{server.id}")
    published = promoted_file.exists()
    is_served: bool | None = None
    published_at = float("-inf")
    eager_until = 0.0
    steadiness = Steadiness()
    changes = inotify.Watch(inotify.CREATED | inotify.DELETED | inotify.MOVED_AWAY | inotify.MOVED_HERE)
    changes.add(str(server.data))
    while True:
        files = _files(server)
        primary = _is_primary(server, was_primary=published)
        if primary != is_served:
            _tell_proxy(server, primary=primary)
            is_served = primary

        repeat = _REPEAT
        if primary:
            is_promoted = promoted_file.exists()
            is_steady = steadiness.review((is_promoted, wake.daemons(), _rings()), time.monotonic())
            repeat = _REPEAT if is_steady and is_promoted else _REPEAT_UNSTEADY
        due = primary != published or time.monotonic() >= published_at + repeat
        if due and _publish(server, _SCORES[primary]):
            if primary != published:
                logging.info("this node is %s the primary", "now" if primary else "no longer")
                eager_until = 0
            published = primary
            published_at = time.monotonic()

        deadline = time.monotonic() + (_TICK if time.monotonic() < eager_until else _INTERVAL)
        while time.monotonic() < deadline and _files(server) == files:
            changes.wait(str(server.data), deadline - time.monotonic())
        if _files(server) != files:
            eager_until = time.monotonic() + _EAGER


def _rings() -> list[bytes]:
    """Corosync saves the number of each new membership."""
    return [read_bytes(str(path)) for path in Path("/var/lib/corosync").glob("ringid_*")]


def _tell_proxy(server: Server, *, primary: bool) -> None:
    """The proxies of all nodes lead the clients of a database without an address here, or no longer."""
    if primary:
        copies.serve(server.id, str(server.port))
    else:
        copies.end(server.id)


def _is_primary(server: Server, *, was_primary: bool) -> bool:
    # A promotion removes this file.
    if not was_primary and (server.data / "standby.signal").exists():
        return False
    try:
        status, text = server.ask("GET", "/primary")
        return by_patroni(status, json.loads(text).get("role", ""), was_primary=was_primary)
    except (Unavailable, ValueError):
        # A busy Patroni is no reason to take the address away.
        return was_primary and not _is_deposed(server)


def _is_deposed(server: Server) -> bool:
    try:
        leader = etcd.read(f"{server.id}/").get("leader")
    except Unavailable:
        return False
    return leader is None or leader.value != server.node


def _files(server: Server) -> list[bool]:
    """A value that changes when the server starts, stops or is promoted."""
    return [(server.data / name).exists() for name in ("standby.signal", "postmaster.pid")]


def _publish(server: Server, score: str) -> bool:
    """Write the score; returns whether that has worked.

    It ends with the node's membership.  A permanent one would outlast a power cut, and return with the
    configuration of any node that was off, so that Pacemaker would give the address to a former primary.
    """
    attribute = [f"--promotion={server.id}", f"--node={server.node}", "--lifetime=reboot"]
    command = ["timeout", "20", "crm_attribute", *attribute, f"--update={score}"]
    return subprocess.run(command, capture_output=True, check=False).returncode == 0
