"""What follows for all kinds of state from a specification alone."""

from collections.abc import Collection

from .postgresql import etcd, patroni
from .spec import replicas
from .spec.cluster import ClusterSpec


def member_ports(spec: ClusterSpec) -> list[int]:
    """The TCP ports that only the nodes use, with the cluster's certificates."""
    ports = [patroni.api_port(database) for database in spec.databases]
    if spec.databases:
        ports += etcd.PORTS
    return ports + replicas.ports(spec)


def client_ports(spec: ClusterSpec, subnets: Collection[str]) -> dict[int, list[str]]:
    """The other TCP ports, each with the networks of its clients.  `subnets` are the nodes' own networks."""
    clients = {}
    for database in spec.databases:
        clients[database.port] = [*database.clients, *subnets] if database.ip else list(database.clients)
    return clients
