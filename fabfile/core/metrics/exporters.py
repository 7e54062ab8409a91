"""The Prometheus exporters that a node runs: their Debian packages, ports and systemd units."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Literal

from ..errors import Problem
from ..files.contents import Files
from ..pacemaker.addresses import bracketed
from ..spec.cluster import Specification
from ..spec.database import PORT, Database
from ..spec.node import Node
from ..templates import render
from . import access

Kind = Literal["node", "cluster", "postgresql"]

# The system user that Debian's packages create, and the role with which it reads PostgreSQL's statistics.
USER = "prometheus"
UNITS = "/etc/systemd/system"

_PACKAGES: dict[Kind, str] = {
    "node": "prometheus-node-exporter",
    "cluster": "prometheus-hacluster-exporter",
    "postgresql": "prometheus-postgres-exporter",
}
# The exporters' own defaults.
_NODE_PORT = 9100
_CLUSTER_PORT = 9664
_POSTGRESQL_PORT = 9187
# The number of ports for the exporters of databases.  They end below _CLUSTER_PORT, and a prime keeps
# 5432 and 15432 apart.
_POSTGRESQL_PORTS = 397


@dataclass(frozen=True)
class Exporter:
    """An exporter on every node.  `database`: the server that it reads, if its kind is `postgresql`."""

    kind: Kind
    port: int
    database: Database | None = None
    clients: tuple[str, ...] = ()  # the only ones that may connect; empty: any

    @property
    def name(self) -> str:
        """`node`, `cluster` or `postgresql-ID`."""
        return f"{self.kind}-{self.database.id}" if self.database else self.kind

    @property
    def package(self) -> str:
        return _PACKAGES[self.kind]

    @property
    def unit(self) -> str:
        """Our own unit: that of the package listens on all addresses, and serves only one database."""
        return f"sirikata-exporter-{self.name}.service"

    def endpoint(self, address: str) -> str:
        """Where it listens on the node with that address: `198.18.0.10:9100`."""
        return f"{bracketed(address)}:{self.port}"


def wanted(spec: Specification, nodes: Sequence[Node] = ()) -> list[Exporter]:
    """The exporters of each node; none while metrics are off."""
    if not spec.metrics:
        return []
    exporters = [Exporter("node", _NODE_PORT), Exporter("cluster", _CLUSTER_PORT)]
    for database in spec.databases:
        # It follows from the database's own port, so that it stays when other databases come and go.
        port = _POSTGRESQL_PORT + (database.port - PORT) % _POSTGRESQL_PORTS
        exporters.append(Exporter("postgresql", port, database))
    clients = tuple(access.clients(spec, nodes))
    return [replace(exporter, clients=clients) for exporter in exporters]


def packages(exporters: Sequence[Exporter]) -> list[str]:
    """The Debian packages of those exporters."""
    return sorted({exporter.package for exporter in exporters})


def files(exporters: Sequence[Exporter], address: str) -> Files:
    """The units of those exporters on the node with that address."""
    units = {}
    for exporter in exporters:
        endpoint = exporter.endpoint(address)
        text = render("metrics/exporter.service.j2", exporter=exporter, endpoint=endpoint, user=USER)
        units[f"{UNITS}/{exporter.unit}"] = (text, 0o644)
    return units


def problems(spec: Specification) -> list[Problem]:
    """Why the databases of a specification do not go together with its exporters."""
    found = []
    owners = {database.port: f"the database {database.id}" for database in spec.databases}
    for exporter in wanted(spec):
        if exporter.port in owners:
            text = (
                f"port {exporter.port}, which the exporter {exporter.name} needs, belongs to"
                f" {owners[exporter.port]}. Give the database another port: fab postgresql.add"
                f" {spec.name} ID --port=PORT"
            )
            found.append(Problem("", "", text))
        owners[exporter.port] = f"the exporter {exporter.name}"

        if exporter.database and USER in exporter.database.logins:
            text = (
                f"its role {USER!r} has the name with which the exporter logs in, so each would get the"
                " rights of the other. Choose another name for the role, or leave metrics off"
            )
            found.append(Problem(exporter.database.id, "", text))
    return found
