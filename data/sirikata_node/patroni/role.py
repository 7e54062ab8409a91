"""Tells Pacemaker and the proxy whether Patroni has made this node the primary, so that clients follow."""

import json
import logging
import subprocess
import time
from http import HTTPStatus
from pathlib import Path
from typing import NoReturn

from ..proxy import copies
from . import etcd
from .https import Unavailable
from .server import Server

_SCORES = {True: "10000", False: "-INFINITY"}
_TICK = 0.1  # seconds between two looks at the data directory
_INTERVAL = 1  # seconds between two requests to Patroni
_EAGER = 5  # seconds with a request at each tick, after the server has stopped or was promoted
# Seconds after which the score is written again.  Pacemaker forgets it when one of its daemons restarts.
_REPEAT = {True: 2, False: 30}


def by_patroni(status: int, role: str, *, was_primary: bool) -> bool:
    """Whether this node is the primary, by Patroni's response to GET /primary.

    The status says whether it holds the leader key.  A new leader counts once it accepts writes; one that
    restarts its server in place keeps the address.
    """
    return status == HTTPStatus.OK and (was_primary or role in ("primary", "master"))


def follow(server: Server) -> NoReturn:
    """Keep this node's promotion score up to date."""
    # The resource agent keeps this file while the node has the promoted role.
    published = Path(f"/run/sirikata-patroni-promoted.{server.id}").exists()
    is_served: bool | None = None
    repeat_at = 0.0
    eager_until = 0.0
    while True:
        files = _files(server)
        primary = _is_primary(server, was_primary=published)
        if primary != is_served:
            _tell_proxy(server, primary=primary)
            is_served = primary
        due = primary != published or time.monotonic() >= repeat_at
        if due and _publish(server, _SCORES[primary]):
            if primary != published:
                logging.info("this node is %s the primary", "now" if primary else "no longer")
                eager_until = 0
            published = primary
            repeat_at = time.monotonic() + _REPEAT[primary]

        deadline = time.monotonic() + (_TICK if time.monotonic() < eager_until else _INTERVAL)
        while time.monotonic() < deadline and _files(server) == files:
            time.sleep(_TICK)
        if _files(server) != files:
            eager_until = time.monotonic() + _EAGER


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
