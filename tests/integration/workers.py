"""The processes of the copies of a service, as the nodes show them."""

from collections import Counter
from collections.abc import Collection, Iterable

from .lab import Cluster


def processes(cluster: Cluster, service_id: str, nodes: Iterable[int] = range(3)) -> set[tuple[int, str]]:
    """The index of the node of each copy, and what systemd calls its present run."""
    units = f"'sirikata-service-{service_id}.service' 'sirikata-service-{service_id}:*'"
    show = f"systemctl show --state=active --value --property=InvocationID {units}"
    return {(index, run) for index in nodes for run in cluster.machine(index).said(show).split()}


def shares(copies: Collection[tuple[int, str]]) -> list[int]:
    """How many of those copies each of their nodes has, the most first."""
    return sorted(Counter(index for index, _ in copies).values(), reverse=True)
