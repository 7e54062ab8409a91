"""A database without fencing, and services on every node that write its rows and count them."""

import os
import re
import shlex
from bisect import bisect_left
from collections.abc import Collection, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path

import yaml

from ..campaign.faults import KINDS
from ..campaign.servers import Server
from .lab import Cluster, Home, eventually

FAULTS = {kind.name: kind for kind in KINDS if kind.name in ("machine frozen", "cable pulled", "power cut")}
_ACKNOWLEDGED = "/var/tmp/acknowledged"
_READS = "/var/tmp/reads"
_SOURCE = Path(__file__).with_name("ledger")
_CLIENT = {"source": str(_SOURCE), "database": "db", "copies": "all"}
CLIENTS = {
    "ledger": _CLIENT | {"command": f"/usr/bin/python3 write.py {_ACKNOWLEDGED}"},
    "reader": _CLIENT | {"command": f"/usr/bin/python3 read.py {_READS}"},
}


@dataclass
class Unfenced:
    cluster: Cluster

    @property
    def servers(self) -> list[Server]:
        return [Server(self.cluster.machine(index), "", "") for index in range(3)]

    def others(self, server: Server) -> list[Server]:
        return [other for other in self.servers if other != server]

    def await_whole(self) -> Server:
        """Wait until both standbys are synchronous and every node writes.  Returns the primary."""
        synchronous = "select count(*) from pg_stat_replication where sync_state = 'sync'"

        def primaries() -> list[Server]:
            return [server for server in self.servers if server.runs_as_primary()]

        def is_whole() -> bool:
            return [sql(server, synchronous) for server in primaries()] == [["2"]]

        eventually(is_whole, within=60, what="two synchronous standbys follow the only primary")
        for server in self.servers:
            await_writes(server, count=1)
        [primary] = primaries()
        return primary

    def await_successor(self, former: Server) -> Server:
        """Wait until another primary has acknowledged ten rows.  Returns it."""

        def successors() -> list[Server]:
            return [server for server in self.others(former) if server.runs_as_primary()]

        eventually(successors, within=40, what="a standby is promoted")
        [successor] = successors()
        await_writes(successor, count=10)
        return successor

    def require_all_rows(self) -> int:
        """Assert that every server has every acknowledged row.  Returns their number."""
        primary = self.await_whole()
        rows = {entry for server in self.servers for entry in acknowledged(server)}

        def missing(server: Server) -> int:
            return len(rows - set(sql(server, "select entry from ledger")))

        def are_replayed() -> bool:
            return not any(missing(standby) for standby in self.others(primary))

        lost = missing(primary)
        assert not lost, f"the primary on {primary.name} lacks {lost} of {len(rows)} acknowledged rows"
        eventually(are_replayed, within=5, what="the standbys have all rows")
        return len(rows)

    def pause(self, nodes: Collection[str], since: float) -> float:
        """The most seconds between two acknowledged rows on one of those nodes."""
        pauses = []
        for server in self.servers:
            times = sorted(acknowledged(server).values()) if server.name in nodes else []
            pauses += [later - earlier for earlier, later in pairwise(times) if later > since]
        return max(pauses)

    def stale_reads(self, since: float) -> dict[str, list[float]]:
        """For each node, the times of its reads that lacked rows which were acknowledged before.

        Times are time.time(), which all machines share.  Nodes without such a read are left out.
        """
        commits = sorted(moment for server in self.servers for moment in acknowledged(server).values())
        stale: dict[str, list[float]] = {}
        for server in self.servers:
            answers = reads(server, since)
            assert answers, f"{server.name} has not read"
            for asked, rows in answers:
                if rows < bisect_left(commits, asked):
                    stale.setdefault(server.name, []).append(asked)
        return stale


def sql(server: Server, query: str) -> list[str]:
    """The rows of an answer; none if the server does not answer."""
    return server.machine.sudo(
        f"cd /; runuser -u postgres -- psql -At db -c {shlex.quote(query)}"
    ).out.split()


def acknowledged(server: Server) -> dict[str, float]:
    """The rows that the service on a node has written, with the time of each acknowledgement."""
    lines = re.findall(r"([0-9a-f]{32}) ([\d.]+)\n", server.machine.sudo(f"cat {_ACKNOWLEDGED}").out)
    return {entry: float(moment) for entry, moment in lines}


def reads(server: Server, since: float) -> list[tuple[float, int]]:
    """When the service on a node has asked for the number of rows, and the answers."""
    # A power cut may leave a part of a line.
    lines = re.findall(r"(?m)^(\d{10}\.\d{3}) (\d+)\n", server.machine.said(f"cat {_READS}") + "\n")
    return [(float(asked), int(rows)) for asked, rows in lines if float(asked) >= since]


def await_writes(server: Server, *, count: int) -> None:
    wanted = len(acknowledged(server)) + count
    eventually(lambda: len(acknowledged(server)) >= wanted, within=40, what=f"{server.name} writes rows")


def post(server: Server, path: str, body: str) -> str:
    """The response of a node's etcd or Patroni at PORT/PATH; empty if it gives none."""
    certificates = "--cacert ca.crt --cert node.pem"
    request = f"curl -s --max-time 5 {certificates} --data @- https://localhost:{path}"
    return server.machine.sudo(f"cd /etc/sirikata-cluster/etcd && {request}", body.encode()).out


@contextmanager
def unfenced(home: Home, suite: str, folder: Path) -> Iterator[Unfenced]:
    name = f"unfenced-{suite}-{os.getpid()}"
    services = {"db": {"postgresql": {"address": "none"}}} | CLIENTS
    document = {"name": name, "suite": suite, "fencing": False, "packages": ["python3-psycopg2"]}
    file = folder / "cluster.yaml"
    file.write_text(yaml.safe_dump(document | {"services": services}))
    home.ok("up", f"--file={file}", timeout=1800)
    yield Unfenced(Cluster(home, name))
    home.ok("down", name, "--delete-data")
