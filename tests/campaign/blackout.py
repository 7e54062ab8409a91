"""All nodes of a database lose their power, the primary first, and return in some order."""

import threading
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field

from ..integration.database import Running
from ..integration.lab import eventually, machine
from ..integration.writer import Writer
from . import faults
from .servers import Server


@dataclass
class Sightings:
    """What the host has seen since the nodes began to return.

    misplaced  the nodes that had the address while their server was no primary
    elected    when a server was first a primary, and when the address was first `placed` on one
    """

    misplaced: set[str] = field(default_factory=set)
    elected: float = 0
    placed: float = 0


def power_off(server: Server) -> None:
    """Cut the power, so that fencing does not restore it."""
    assert machine("off", server.machine.cluster_id, server.name).exit == 0


def black_out(db: Running, servers: Sequence[Server]) -> tuple[dict[str, Server], set[int]]:
    """Cut the primary, write to its successor, and cut the others.

    Returns the `former` primary, its `successor` and the `standby`, and the acknowledged rows.
    """
    db.await_whole()
    *standbys, primary = sorted(servers, key=Server.runs_as_primary)
    with Writer(db.url) as writer:
        writer.await_more(after=time.time(), within=10)
        power_off(primary)
        writer.await_more(after=time.time() + 1, within=40)
        standby, successor = sorted(standbys, key=Server.runs_as_primary)
        # Patroni records this a moment after the first commit.  Until then, only the successor could lead.
        members = f"patronictl -c /etc/postgresql/*/{db.id}/patroni list"
        eventually(lambda: "Sync" in successor.machine.said(members), within=10, what="the standby may lead")
        faults.black_out([server.victim for server in standbys])
        for server in standbys:
            power_off(server)
    return {"former": primary, "successor": successor, "standby": standby}, set(writer.acknowledged)


def power_on(server: Server) -> None:
    """Boot a node, and wait until its Pacemaker runs."""
    assert server.victim.switch_on()
    eventually(lambda: server.victim.find("pacemaker-controld"), within=30, what=f"{server.name} has booted")


@contextmanager
def watching(servers: Sequence[Server], address: str) -> Iterator[Sightings]:
    """Compare the place of the address with the roles of the servers, during the block."""
    sightings = Sightings()
    ended = threading.Event()

    def look(server: Server) -> None:
        has_address = server.has_address(address)
        is_primary = server.runs_as_primary()
        if is_primary:
            sightings.elected = sightings.elected or time.time()
        if is_primary and has_address:
            sightings.placed = sightings.placed or time.time()
        elif has_address:
            sightings.misplaced.add(server.name)

    def watch() -> None:
        while not ended.wait(0.2):
            for server in servers:
                if server.victim.runs():
                    look(server)

    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        yield sightings
    finally:
        ended.set()
        watcher.join()
