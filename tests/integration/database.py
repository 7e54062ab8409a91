"""A database on a cluster of tests."""

import json
import re
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

from .lab import Cluster, Machine, eventually

_URL = re.compile(r"postgresql://\S+")


@dataclass(frozen=True)
class Running:
    """A database that runs, and the URL with its password."""

    cluster: Cluster
    url: str
    id: str = "db"

    def status(self) -> Any:
        done = self.cluster.fab("postgresql.status", self.id, "--json")
        return json.loads(done.out) if done.exit == 0 else {}

    @property
    def primary(self) -> str:
        return str(self.status().get("primary", ""))

    def whole(self) -> bool:
        """Whether it runs and every copy is current."""
        found = self.status()
        states = {copy["state"] for copy in found.get("copies", ())}
        return bool(found.get("primary")) and states == {"primary", "streaming"}

    def await_whole(self, within: float = 60) -> float:
        return eventually(self.whole, within=within, what="every copy is current again")


def url_in(said: str) -> str:
    """The URL that `postgresql.add` has printed."""
    found = _URL.search(said)
    assert found, said
    return found[0]


@contextmanager
def added(cluster: Cluster, *options: str) -> Iterator[Running]:
    """A new database; it is removed in the end."""
    yield Running(cluster, url_in(cluster.ok("postgresql.add", "db", *options).out))
    cluster.ok("postgresql.remove", "db", "--delete-data")


@contextmanager
def archive_queue_limit(machines: Sequence[Machine], size: str) -> Iterator[None]:
    """Let pgBackRest drop the WAL of `db` beyond that size.  The usual limit depends on the disk."""
    setting = f"archive-push-queue-max={size}"
    change = f"sed -i.kept 's/^archive-push-queue-max=.*/{setting}/' pgbackrest.conf"
    for machine in machines:
        machine.said(f"cd /etc/postgresql/*/db && {change} && grep -qx {setting} pgbackrest.conf")
    try:
        yield
    finally:
        for machine in machines:
            machine.said("cd /etc/postgresql/*/db && mv pgbackrest.conf.kept pgbackrest.conf")
