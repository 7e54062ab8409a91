"""Resets the clients of streams that the proxy gives up.

HAProxy would close their connections normally, so that a part of a download would look complete.
"""

import glob
import json
import os
import re
from collections.abc import Iterable, Sequence

from .. import files
from ..commands import run
from ..containers import layout as containers
from ..service.parameters import UNIT_FOLDERS
from ..shared.containers import source_address

_TIMEOUT = 3  # seconds
_AT_ONCE = 100  # the kernel limits the size of a filter
# The client of a published port in a line of `show sess`.  An IPv6 address has no brackets there.
_PUBLISHED = re.compile(r" src=(\S+):(\d+) fe=published:(\d+) ")
# An open connection in a line of `show table containers`.
_CONTAINER = re.compile(r" key=(\S+):(\d+) use=[1-9].* server_key=(\S+)")


def reset_published(sessions: Iterable[str]) -> None:
    """Reset the clients of published ports among those lines of `show sess`."""
    clients = _PUBLISHED.findall("\n".join(sessions))
    _kill([f"( dst [{address}]:{port} and sport = :{public} )" for address, port, public in clients])


def reset_containers(table: str, server: str) -> None:
    """Reset the connections that this node's containers have with servers of that name."""
    conditions: dict[str, list[str]] = {}
    for source, port, its_server in _CONTAINER.findall(table):
        if its_server == server:
            conditions.setdefault(source, []).append(f"( src {containers.RELAY} and dport = :{port} )")

    for path in glob.glob(f"{UNIT_FOLDERS}/*/{containers.PID}"):
        if request := files.read_text(f"{os.path.dirname(path)}/{containers.REQUEST}"):
            own = conditions.get(source_address(json.loads(request)["service"]), [])
            _kill(own, "nsenter", f"--target={files.read_text(path).strip()}", "--net")


def _kill(conditions: Sequence[str], *prefix: str) -> None:
    for start in range(0, len(conditions), _AT_ONCE):
        batch = " or ".join(conditions[start : start + _AT_ONCE])
        run(*prefix, "ss", "--tcp", "--numeric", "--kill", batch, timeout=_TIMEOUT)
