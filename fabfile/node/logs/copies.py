"""Copies this node's logs to the depots of the next two nodes, as they grow.

Segments only grow, so their lengths say what a copy lacks.  A request has pieces of segments, and its answer
the lengths of their copies.  So a node that was away, or has lost files in a power cut, gets the rest.
"""

import json
import logging
import re
import time
from collections.abc import Mapping, Sequence
from http import HTTPStatus
from http.client import HTTPSConnection
from typing import NamedTuple

from .. import corosync
from ..depot.suppliers import Supplier
from ..polling import wait_until
from .store import OwnStore, Store

URL = "/logs"
COPIES = 2
_NAME = re.compile(r"\w[\w.:@-]*/\d+", re.ASCII)
# In bytes.  A flood must not keep the lines of other services out of a request.
_PIECE = 256 << 10
_REQUEST = 4 << 20
# In seconds.
_PAUSE = 0.3
_KEEP_ALIVE = 30
_TIMEOUT = 15
_RETRY = 3


class Piece(NamedTuple):
    """A part of a segment.  `content` has a character for each byte; empty: only the length is asked."""

    name: str
    offset: int
    content: str


def holders(node: str, members: Sequence[str]) -> list[str]:
    """The nodes that get copies of a node's logs."""
    if node not in members:
        return []
    position = members.index(node)
    return [*members[position + 1 :], *members[:position]][:COPIES]


def lacking(store: OwnStore, copied: Mapping[str, int]) -> list[Piece]:
    """The next pieces for a holder whose copies have those lengths: one of each log, its newest first."""
    sizes = store.sizes.copy()
    pieces = [Piece(name, 0, "") for name in sizes if name not in copied]
    behind = sorted(name for name, size in sizes.items() if copied.get(name, size) < size)
    newest = {name.partition("/")[0]: name for name in behind}

    room = _REQUEST
    for name in sorted(newest.values(), key=lambda name: sizes[name] - copied[name]):
        try:
            with open(f"{store.folder}/{name}", "rb") as file:
                file.seek(copied[name])
                content = file.read(min(sizes[name] - copied[name], _PIECE, room))
        except FileNotFoundError:  # it was pruned
            store.sizes.pop(name, None)
            continue
        if content:
            pieces.append(Piece(name, copied[name], content.decode("latin-1")))
            room -= len(content)
    return pieces


def receive(store: Store, request: bytes) -> bytes:
    """Write the pieces of a request, unless they would leave a gap.  Raises OSError, ValueError."""
    sizes = {}
    for name, offset, content in json.loads(request):
        if not _NAME.fullmatch(name):
            raise ValueError(f"{name!r} is not the name of a segment")
        if content and offset <= store.size(name):
            store.write(name, offset, content.encode("latin-1"))
        sizes[name] = store.size(name)
    return json.dumps(sizes).encode()


def keep_copying(store: OwnStore, settings: dict[str, str], rank: int) -> None:
    """Supply the holder of that rank, whichever node that is, forever.  `settings`: of the Puppet agent."""
    node = settings["certname"].partition(".")[0]
    reported = ""

    def current() -> list[str]:
        return holders(node, corosync.member_names())[rank : rank + 1]

    while True:
        for holder in current():
            try:
                with Supplier(settings, holder).connect(_TIMEOUT) as connection:
                    copied: dict[str, int] = {}
                    while current() == [holder]:
                        _send_next(connection, store, copied)
                        reported = ""
            except OSError as error:
                if reported != holder:
                    logging.warning("%s gets no copies of the logs: %s", holder, error)
                reported = holder
        time.sleep(_RETRY)


def _send_next(connection: HTTPSConnection, store: OwnStore, copied: dict[str, int]) -> None:
    """Make one request, and wait until the next is due.  Raises OSError."""
    pieces = lacking(store, copied)
    connection.request("POST", URL, json.dumps(pieces).encode())
    response = connection.getresponse()
    answer = response.read()
    if response.status != HTTPStatus.OK:
        raise OSError(f"status {response.status}")
    copied |= json.loads(answer)

    def is_behind() -> bool:
        return any(copied.get(name, -1) < size for name, size in store.sizes.copy().items())

    if all(0 < len(piece.content) < _PIECE for piece in pieces):
        time.sleep(_PAUSE)  # more lines gather for one request
        wait_until(is_behind, poll=_PAUSE, timeout=_KEEP_ALIVE)
