"""Tells Pacemaker whether Patroni has made this node the primary, so that the address follows."""

import json
import logging
import subprocess
import time
from http import HTTPStatus
from typing import NoReturn

from . import etcd
from .https import Unavailable
from .server import Server

_SCORES = {True: "10000", False: "-INFINITY"}
_TICK = 0.1  # seconds between two looks at the data directory
_INTERVAL = 1  # seconds between two requests to Patroni
_EAGER = 5  # seconds with a request at each tick, after the server has stopped or was promoted
_REPEAT = 30  # seconds after which the score is written again, in case somebody has changed it


def by_patroni(status: int, role: str, *, was_primary: bool) -> bool:
    """Whether this node is the primary, by Patroni's response to GET /primary.

    The status says whether it holds the leader key.  A new leader counts once it accepts writes; one that
    restarts its server in place keeps the address.
    """
    return status == HTTPStatus.OK and (was_primary or role in ("primary", "master"))


def follow(server: Server) -> NoReturn:
    """Keep this node's promotion score up to date."""
    published = _attribute(server, "--query") == _SCORES[True]
    repeat_at = 0.0
    eager_until = 0.0
    while True:
        files = _files(server)
        primary = _is_primary(server, was_primary=published)
        due = primary != published or time.monotonic() >= repeat_at
        if due and _attribute(server, f"--update={_SCORES[primary]}") is not None:
            if primary != published:
                logging.info("this node is %s the primary", "now" if primary else "no longer")
                eager_until = 0
            published = primary
            repeat_at = time.monotonic() + _REPEAT

        deadline = time.monotonic() + (_TICK if time.monotonic() < eager_until else _INTERVAL)
        while time.monotonic() < deadline and _files(server) == files:
            time.sleep(_TICK)
        if _files(server) != files:
            eager_until = time.monotonic() + _EAGER


def _is_primary(server: Server, *, was_primary: bool) -> bool:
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


def _attribute(server: Server, action: str) -> str | None:
    """Read or write the score; None if that fails.  It is permanent, to survive restarts of daemons."""
    score = [f"--promotion={server.id}", f"--node={server.node}", "--lifetime=forever"]
    command = ["timeout", "20", "crm_attribute", "--quiet", *score, action]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    return None if done.returncode else done.stdout.strip()
