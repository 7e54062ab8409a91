"""Which copies of a running service serve, and why the others are not ready."""

from collections.abc import Collection

from ..report import listed
from ..spec import copies
from ..spec.capabilities import names_of
from ..spec.cluster import ClusterSpec
from ..spec.service import Service
from ..spec.types import required_capability
from .status import RUNNING, ClusterStatus


def expected_copies(spec: ClusterSpec, service: Service) -> int:
    """The number of its copies in a whole cluster; 0 if it has none, or other services decide that."""
    if number := copies.number(service):
        return number
    if not service.copies or service.beside or service.apart_from:
        return 0
    if capability := required_capability(service.on):
        return len(names_of(spec, capability))
    return spec.size


def serving_nodes(service_id: str, status: ClusterStatus, dead: Collection[str]) -> tuple[str, ...]:
    """The node of each copy that runs and is ready; the cluster may not have missed the `dead` ones yet."""
    nodes: list[str] = []
    for copy in status.resources:
        if copy.id == service_id and copy.role in RUNNING and not copy.failed:
            unready = {mark.node for mark in status.unready if copy.managed and copy.has(mark)}
            nodes += set(copy.nodes).difference(dead, status.unclean, unready)
    return tuple(sorted(nodes))


def failing_probes(service_id: str, status: ClusterStatus) -> dict[str, str]:
    """Why the probe `ready` of a service fails, by node.  Nothing probes a service in maintenance."""
    reasons = {failure.node: failure.reason for failure in status.unready if failure.resource == service_id}
    if not reasons:
        return {}
    monitored = set[str]()
    for copy in status.resources:
        if copy.id == service_id and copy.managed and copy.role in RUNNING:
            monitored.update(copy.nodes)
    return {node: reasons[node] for node in sorted(monitored.intersection(reasons))}


def sentences(spec: ClusterSpec, service_id: str, status: ClusterStatus) -> list[str]:
    """The failing probes of a service; nodes with the same reason are combined."""
    nodes_by_reason: dict[str, list[str]] = {}
    for node, reason in failing_probes(service_id, status).items():
        nodes_by_reason.setdefault(reason, []).append(node)
    return [
        f"{service_id} is not ready on {listed(nodes)} ({reason}). To see why: fab service.logs {spec.name}"
        f" {service_id}"
        for reason, nodes in nodes_by_reason.items()
    ]


def doubts(status: ClusterStatus, service_ids: Collection[str]) -> list[str]:
    """Why the probes of those services prove nothing; nodes with the same reason are combined."""
    nodes: dict[tuple[str, str], list[str]] = {}
    for doubt in status.doubts:
        if doubt.resource in service_ids and doubt.resource in status.on(doubt.node):
            nodes.setdefault((doubt.resource, doubt.reason), []).append(doubt.node)
    return [
        f"{service_id} counts as ready on {listed(sorted(names))}, but {reason}"
        for (service_id, reason), names in nodes.items()
    ]


def problems(spec: ClusterSpec, status: ClusterStatus) -> list[str]:
    """The failing probes of all services."""
    service_ids = sorted({failure.resource for failure in status.unready})
    return [sentence for service_id in service_ids for sentence in sentences(spec, service_id, status)]
