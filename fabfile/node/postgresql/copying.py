"""postgresql.copying ACTION: the steps of `postgresql.restore --into`.  A server is [ID, VERSION, PORT]."""

import os
import shutil
import signal
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from typing import Any

from .. import actions
from ..shared.messages import CopyOrder, Target
from . import extraction, restore
from .repository import Repository
from .server import Failure, Server, installed

Named = tuple[str, int, int]

# Bytes that stay free for the live servers, whatever the estimates were.
_LAST_ROOM = 256 << 20
_WATCH = 0.5  # seconds


def _repository(server: Server) -> Repository:
    return Repository(server, server.etc / "pgbackrest.conf")


def archive(server: Named) -> None:
    """Bring all that this primary has committed into its backups."""
    live = installed(*server)
    # A replay stops at the first commit after its moment, so there must be one.
    live.query("select pg_current_xact_id()")
    _repository(live).call("check")


def clean(source: Named, destination: Named) -> None:
    """Wait for an interrupted copy to end, and delete what it has left here."""
    origin = installed(*source)
    live = installed(*destination)
    with _locks(origin, live):
        restore.clean(origin)
        if (live.data / "postmaster.pid").exists() and not (live.data / "standby.signal").exists():
            extraction.discard(live)


def fill(source: Named, destination: Named, target: Any, settings: Any, order: Any) -> str:
    """See extraction.fill().  Nothing remains if it fails."""
    origin = installed(*source)
    live = installed(*destination)
    os.nice(10)  # the live servers come first
    with _locks(origin, live):
        try:
            with _watched(live):
                return extraction.fill(
                    _repository(origin), Target(**target), settings, live, CopyOrder(**order)
                )
        except BaseException:
            restore.clean(origin)
            with suppress(Failure):  # after a failover, the new primary has it
                extraction.discard(live)
            raise


def publish(destination: Named, name: str, replaces: bool) -> int:
    """See extraction.publish().  Returns the bytes of the database."""
    live = installed(*destination)
    with _locks(live):
        extraction.publish(live, name, replaces=replaces)
    return extraction.size(live, name)


@contextmanager
def _locks(*servers: Server) -> Iterator[None]:
    with ExitStack() as stack:
        for server in sorted(set(servers), key=lambda server: server.id):
            stack.enter_context(server.lock())
        yield


@contextmanager
def _watched(live: Server) -> Iterator[None]:
    """Raise in the block, once, when the operator's command has ended or the disk is almost full."""

    def check(*_: object) -> None:
        actions.require_caller()
        if shutil.disk_usage(live.data).free < _LAST_ROOM:
            # Not the Failure of a query, which the block may handle.
            raise actions.Failure(f"the copy was about to fill the disk of {live.data.parent}")
        signal.setitimer(signal.ITIMER_REAL, _WATCH)

    signal.signal(signal.SIGALRM, check)
    check()
    try:
        yield
    finally:
        signal.signal(signal.SIGALRM, signal.SIG_IGN)


def main(arguments: list[str]) -> int:
    os.umask(0o022)
    try:
        return actions.dispatch([archive, clean, fill, publish], arguments)
    except Failure as failure:
        print(failure, file=sys.stderr)
        return 1
