"""Add or remove nodes in a specification, with the reasons why it is impossible."""

from collections.abc import Sequence
from dataclasses import replace

from ..errors import Problem
from ..spec.capabilities import holders, with_type
from ..spec.cluster import ClusterSpec, storage_problems
from ..spec.host import AdhocOptions, Host
from ..spec.service import validate
from ..spec.types import DEFAULT
from .capacity import wish_problems


def grown(spec: ClusterSpec, size: int, hosts: Sequence[Host] = ()) -> ClusterSpec:
    """The specification with that many nodes; `hosts` are the new hosts of an ad-hoc cluster."""
    return replace(spec, size=size, adhoc=AdhocOptions(hosts=(*spec.adhoc.hosts, *hosts)))


def without(spec: ClusterSpec, index: int) -> ClusterSpec:
    """The specification without the node of that index; services that only preferred it may run anywhere."""
    hosts = tuple(host for place, host in spec.hosts.items() if place != index)
    services = tuple(
        replace(service, on=None) if service.on == index and service.failover else service
        for service in spec.services
    )
    return replace(
        with_type(spec, index, DEFAULT),
        size=spec.size - 1,
        removed=tuple(sorted({*spec.removed, index})),
        adhoc=AdhocOptions(hosts=hosts),
        services=services,
        replica_indexes=_holders_without(spec, index),
    )


def _holders_without(spec: ClusterSpec, index: int) -> tuple[int, ...]:
    """A spare node takes the replica of the one that leaves; the other replicas stay where they are."""
    spare = [other for other in spec.indexes if other not in spec.holders]
    if not spare:
        return ()
    return tuple(spare[0] if holder == index else holder for holder in spec.holders)


def removal_problems(spec: ClusterSpec, index: int) -> list[Problem]:
    """Why the node of that index cannot be removed: services or a cluster that could not run without it."""
    if spec.size == 1:
        text = f"it is the only node of {spec.name!r}. To terminate the cluster: fab down {spec.name}"
        return [Problem(f"node {index}", "", text)]
    host = spec.hosts.get(index)
    if host is not None and host.host == spec.puppet_master:
        text = f"its host {host} is the Puppet master of {spec.name!r}, without which no node can be changed"
        return [Problem(f"node {index}", "", text)]
    kept = [service for service in spec.services if service.on == index and not service.failover]
    if kept:
        text = f"it is bound to node {index}. Remove it first: fab service.remove {spec.name}"
        return [Problem(service.id, "", f"{text} {service.id}") for service in kept]
    less = without(spec, index)
    has = holders(less)
    problems = [problem for service in less.services for problem in validate(service, less.indexes, has)]
    problems += storage_problems(less)
    return problems or wish_problems(less.services, less.indexes, has, less.database_ids, less.redis_ids)
