"""volumes.generation REPLICA...: prints the generation of this node's replica that those replicas know of.

A disk that returns from a snapshot lacks changes which it has acknowledged, so no replica blames it.  To
notice that, each node keeps raising a number on the disk of its replica, and then records it in the volumes.
A disk whose number is below its record has gone back in time.

The record is the size of a file, since GlusterFS answers with the largest size among replicas that differ.
"""

import os
import re
import socket
import sys
import time
from collections.abc import Sequence
from contextlib import suppress
from typing import NoReturn

from .. import files
from ..actions import Failure
from ..commands import run
from ..shared.contract import BRICK_UNIT, LAUNCH
from ..shared.volumes import layout
from ..shared.volumes.settings import Settings
from . import brick, bulk, mount, settings, views

_COMMAND = (*bulk.UNSHARE, LAUNCH, "volumes.generation")
# All in seconds.  A snapshot that is younger than a generation can go unnoticed.
_GENERATION = 10
_POLL_INTERVAL = 1
_CONNECT_TIMEOUT = 2
# For the network after a boot, and again for the other replicas' answers.
_PATIENCE = 30


def admit(known: Settings) -> bool:
    """Whether this node's stopped replica may start.  It is retired if a running one proves it outdated."""
    peers = _running_peers(known) if not _is_new() else []
    answer = run(*_COMMAND, *map(str, peers), timeout=_PATIENCE).out.split() if peers else []
    # The record is read first, since keep() raises the number before it.
    if max(map(int, answer), default=0) <= _own():
        return True
    _retire()
    return False


def keep(known: Settings) -> NoReturn:
    """Begin a generation every few seconds, and when a replica returns, which may know of a later one."""
    count = len(known["holders"])
    before: list[int] = []
    due = 0.0
    while True:
        reached = mount.connected(count)
        if reached and (reached != before or time.monotonic() >= due):
            with suppress(OSError):  # the mount lacks its majority, or the disk is full
                _advance(known, reaches_all=len(reached) == count)
                due = time.monotonic() + _GENERATION
                before = reached
        time.sleep(_POLL_INTERVAL)


def _advance(known: Settings, *, reaches_all: bool) -> None:
    if not (brick.is_formatted() and mount.device()):
        return
    path = f"{layout.MOUNT}/{_record(known)}"
    # A missing replica would be blamed for the top folder, and a new one may not have the record yet.
    may_create = reaches_all and not brick.is_incomplete()
    flags = os.O_WRONLY | os.O_CREAT if may_create else os.O_WRONLY
    with open(os.open(path, flags, 0o600), "wb", buffering=0) as record:
        recorded = os.stat(path).st_size
        if recorded > _own() and not _is_new():
            _retire()
            run("systemctl", "stop", "--", BRICK_UNIT)
            return
        number = max(recorded, _own()) + 1
        files.replace(layout.GENERATION, str(number).encode())
        # Unlike truncate(2), this cannot lower the record.
        os.pwrite(record.fileno(), b"\0", number - 1)


def _is_new() -> bool:
    """A new replica continues from the record of its predecessor."""
    return os.path.exists(layout.GENERATION) and os.path.getsize(layout.GENERATION) == 0


def _own() -> int:
    """Raises OSError: a number that cannot be read proves nothing."""
    try:
        with open(layout.GENERATION) as file:
            return int(file.read() or 0)
    except FileNotFoundError:
        return 0


def _record(known: Settings) -> str:
    return f".generation-{known['holders'].index(known['node'])}"


def _retire() -> None:
    brick.retire()
    print("this replica is older than the others have known it, and serves nothing any more", file=sys.stderr)


def _running_peers(known: Settings) -> list[int]:
    """The other replicas that accept connections.  It waits while no node answers: there is no majority."""
    peers = [replica for replica, holder in enumerate(known["holders"]) if holder != known["node"]]
    deadline = time.monotonic() + _PATIENCE
    while peers and time.monotonic() < deadline:
        answers = {replica: _accepts(replica) for replica in peers}
        if set(answers.values()) != {None}:
            return [replica for replica in peers if answers[replica]]
        time.sleep(_POLL_INTERVAL)
    return []


def _accepts(replica: int) -> bool | None:
    """None if its node does not answer."""
    options = dict(re.findall(r"option remote-(\w+) (\S+)", views.translators()[replica]))
    try:
        socket.create_connection((options["host"], int(options["port"])), _CONNECT_TIMEOUT).close()
    except ConnectionRefusedError:
        return False
    except OSError:
        return None
    return True


def main(arguments: Sequence[str]) -> int:
    known = settings.read()
    if known is None:
        return 1
    views.prepare()
    for replica in map(int, arguments):
        with suppress(Failure, OSError):
            views.mount_replica(replica)
            print(os.stat(views.place(replica, _record(known))).st_size, flush=True)
    return 0
