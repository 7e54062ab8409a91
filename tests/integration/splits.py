"""A cluster without fencing, with every store, a job, and a single instance that a witness watches."""

import time
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from http.client import HTTPException
from pathlib import Path

from ..campaign import witness
from ..campaign.faults import KINDS, Victim
from .lab import SUDO, Cluster, Home, call, eventually
from .stores import Stores
from .web import Site
from .website import describe_shop

COMMAND = ("sleep", "424243")
# It ignores TERM, for longer than any takeover.
SINGLE = {"command": f"""/bin/sh -c 'trap "" TERM; exec {" ".join(COMMAND)}'""", "stop-timeout": 25}
RUNS = "/var/tmp/job-runs"
JOB = {"command": f"/bin/sh -c 'date +%H:%M >>{RUNS}'", "schedule": "* * * * *"}
FAULTS = {kind.name: kind for kind in KINDS}


@dataclass
class Watched:
    """A cluster with a program that is to run once, and a witness of it outside the machines."""

    cluster: Cluster
    witness: witness.Witness
    command: tuple[str, ...]

    def running(self) -> frozenset[tuple[str, int]]:
        """The node and the id of each process."""
        return self.witness.looks(time.monotonic())[-1].running

    def places(self) -> list[str]:
        return [node for node, _ in self.running()]

    def place(self) -> str:
        eventually(lambda: len(self.places()) == 1, within=60, what="it runs once")
        return self.places()[0]

    def await_successor(self, former: str) -> None:
        eventually(lambda: set(self.places()) - {former}, within=40, what="another node runs it")

    def twice(self, since: float) -> list[witness.Twice]:
        return witness.twice(self.witness.looks(since))

    def victim(self, node: str) -> Victim:
        return Victim(self.cluster.id, node, self.command)


@contextmanager
def watching(cluster: Cluster, nodes: Sequence[str], command: tuple[str, ...] = COMMAND) -> Iterator[Watched]:
    with witness.Witness(cluster.id, nodes, command) as eyes:
        yield Watched(cluster, eyes, command)


def describe(home: Home, folder: Path, suite: str) -> Stores:
    made = describe_shop(home, folder, suite)
    made.document["fencing"] = False
    made.document["services"]["web"].pop("build")
    made.document["services"]["web"]["command"] = "/usr/bin/python3 app.py 8000 web"
    made.document["services"] |= {"single": SINGLE, "job": JOB}
    return made


@contextmanager
def deaf_to(shop: Stores, *pairs: tuple[str, str]) -> Iterator[None]:
    """The first node of each pair gets no packet from the second."""

    def nft(node: str, script: str) -> None:
        machine = shop.machine(node)
        inside = [*SUDO, "ip", "netns", "exec", f"sirikata-{machine.cluster_id}.{machine.name}"]
        done = call([*inside, "nft", script])
        assert done.exit == 0, done

    for node, other in pairs:
        address = shop.machine(node).said(f"getent ahostsv4 {other}").split()[0]
        rule = f"type filter hook input priority 0; ip saddr {address} drop;"
        nft(node, f"table ip broken {{ chain input {{ {rule} }}; }}")
    try:
        yield
    finally:
        for node, _ in pairs:
            nft(node, "delete table ip broken")


def require_no_repeated_run(shop: Stores) -> int:
    """Assert that no minute had two runs of the job.  Returns the number of runs."""
    minutes = Counter(
        word for node in shop.nodes for word in shop.machine(node).ask(f"cat {RUNS}").out.split()
    )
    assert set(minutes.values()) == {1}, minutes
    return len(minutes)


def status_of(site: Site, path: str = "/") -> int:
    with suppress(OSError, HTTPException):
        return site.request(path=path)[0]
    return 0
