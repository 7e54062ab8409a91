"""The dangers of a database that its servers do not show: in etcd, in the packages, and in the archive."""

import os
import time
from contextlib import suppress

from ...postgresql import extensions, gaps
from ...postgresql.patroni import etcd
from ...postgresql.patroni.https import Unavailable
from ...postgresql.repository import Repository
from ...postgresql.server import Failure, Server
from ...shared.messages import Danger

_ETCD_DATA = "/var/lib/sirikata-etcd/member/wal"
# Seconds between two looks at all catalogs, or at a repository; fewer while there is a problem.
_INTERVAL = 600
_RETRY = 60


def etcd_dangers(database: str, node: str, *, is_primary: bool) -> list[Danger]:
    """What is wrong with this node's member of etcd; the primary also reports that etcd refuses writes."""
    try:
        member = etcd.endpoints()[0]
    except FileNotFoundError:  # Patroni does not run this database yet
        return []
    dangers = []
    if member.startswith(f"{node}:") and (problem := _member_problem(member)):
        text = f"etcd on {node} {problem}, so the loss of a machine can stop the writes to {database}"
        dangers.append(Danger("etcd", f"{database} {node}", node, text))
    if is_primary and (refusal := _refusal()):
        text = f"{database} cannot fail over, since etcd refuses writes ({refusal})"
        dangers.append(Danger("failover", database, node, text))
    return dangers


def _member_problem(member: str) -> str:
    if not os.path.exists(_ETCD_DATA):
        return "has no data"
    try:
        etcd.read("none/", [member])
    except Unavailable:
        return "does not work"
    return ""


def _refusal() -> str:
    """The answer of the first member that gives one.  The others report themselves."""
    for member in etcd.endpoints():
        with suppress(Unavailable):
            return etcd.refusal(member)
    return ""


class SlowChecks:
    """The checks of one database that are repeated rarely.  What cannot be checked keeps its last result."""

    def __init__(self) -> None:
        self._extensions: list[str] = []
        self._extensions_due = 0.0
        self._gap = ""
        self._gap_due = 0.0

    def extension_dangers(self, server: Server, node: str) -> list[Danger]:
        if time.monotonic() >= self._extensions_due:
            with suppress(Failure):
                self._extensions = extensions.missing(server)
                self._extensions_due = time.monotonic() + (_RETRY if self._extensions else _INTERVAL)
        if not self._extensions:
            return []
        text = f"{node} lacks extensions that {server.id} uses: {', '.join(self._extensions)}"
        return [Danger("extension", f"{server.id} {node}", node, text)]

    def gap_dangers(self, server: Server, node: str, last_archived: str, *, is_behind: bool) -> list[Danger]:
        """`is_behind`: WAL waits to be archived, so the repository is read as soon as that ends."""
        if is_behind:
            self._gap_due = 0
        elif time.monotonic() >= self._gap_due:
            self._gap_due = time.monotonic() + _RETRY
            with suppress(Failure):
                self._gap = gaps.find(Repository(server, server.etc / "pgbackrest.conf"), last_archived)
                self._gap_due = time.monotonic() + (_RETRY if self._gap else _INTERVAL)
        if not self._gap:
            return []
        text = (
            f"the backups of {server.id} lack the WAL segment {self._gap}, so later writes cannot be restored"
            " until the next backup"
        )
        return [Danger("gap", server.id, node, text)]
