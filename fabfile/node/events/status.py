"""Pacemaker's status as the rules need it: a resource has all of its copies."""

import os
from dataclasses import dataclass, field, replace
from xml.etree import ElementTree

from ..commands import one_line, run
from ..proxy import loaded
from ..shared import crm_mon
from ..shared.contract import ADDRESS_PREFIX, COPIES_SUFFIX

_TIMEOUT = 5  # seconds
# OCF_ERR_INSTALLED.  A node that lacks a release refuses a start with it, and then fetches the release.
_NOT_INSTALLED = "5"


@dataclass(frozen=True)
class Node:
    """A node.

    joining  it is a member of Corosync, but the coordinator has not admitted it yet
    clean    if it is offline: it has shut down in due form
    held     it is in standby, or is shutting down
    """

    online: bool = True
    joining: bool = False
    clean: bool = False
    held: bool = False


@dataclass(frozen=True)
class Resource:
    """A resource with all of its copies.

    kind      service, copies, promotable, database, address or device
    nodes     where it runs; of a database or a promotable service, only the primary
    wanted    Pacemaker manages it, and it is supposed to run
    starting  a start or a promotion is in progress
    stopping  a stop is in progress
    unready   why its probe `ready` fails, by the nodes on which it does: service/readiness.py
    banned    the nodes on which constraints forbid it
    needs     the resources that it starts after, or shares a node with; read only while a node is away
    has_unit  it runs in a unit of ours, which the monitor of its node reports
    """

    kind: str = "service"
    nodes: tuple[str, ...] = ()
    wanted: bool = True
    starting: bool = False
    unready: dict[str, str] = field(default_factory=dict)
    banned: frozenset[str] = frozenset()
    needs: frozenset[str] = frozenset()
    stopping: bool = False
    has_unit: bool = False


@dataclass(frozen=True)
class Failure:
    """A failed operation; `key` tells it from earlier ones, and `call` is its number on that node."""

    key: str
    resource: str
    node: str
    reason: str
    operation: str = ""
    call: str = ""


@dataclass(frozen=True)
class Fencing:
    """An attempt to fence a node.

    result     success, failed or pending
    time       of its end, in seconds since 1970
    requested  by a person, and not by Pacemaker
    """

    node: str
    result: str
    time: float = 0
    requested: bool = False


@dataclass(frozen=True)
class Status:
    """The cluster; `coordinator` is empty during an election, when the rest is not reliable."""

    nodes: dict[str, Node]
    resources: dict[str, Resource]
    coordinator: str
    quorate: bool = True
    fencing: bool = True
    failures: tuple[Failure, ...] = ()
    fencings: tuple[Fencing, ...] = ()
    unclean: tuple[str, ...] = ()  # the nodes that are lost, and not fenced yet
    mixed: bool = False  # whether the CIB has no version of a node, or another one than of the others
    routed: frozenset[str] = frozenset()  # the services behind the proxy


def read() -> Status | None:
    """The status; None if Pacemaker does not answer on this node."""
    environment = {"PATH": os.environ.get("PATH", os.defpath), "TZ": "UTC0", "LC_ALL": "C"}
    result = run("crm_mon", "--output-as=xml", timeout=_TIMEOUT, env=environment)
    status = parse(result.out) if result.ok else None
    proxy = loaded.read()
    if status and proxy:
        status = replace(status, routed=frozenset(proxy["hosts"]))
    if status is None or not _waits_for_a_node(status):
        return status
    constraints = run("cibadmin", "--query", "--scope=constraints", timeout=_TIMEOUT, env=environment)
    return with_needs(status, constraints.out)


def _waits_for_a_node(status: Status) -> bool:
    is_away = any(node.held or not node.online for node in status.nodes.values())
    stopped = [resource for resource in status.resources.values() if resource.wanted and not resource.nodes]
    return is_away and any(resource.banned for resource in stopped)


def with_needs(status: Status, constraints: str) -> Status:
    """The status with the relations in the XML of the CIB's constraints; unchanged if that is damaged."""
    try:
        root = ElementTree.fromstring(constraints)
    except ElementTree.ParseError:
        return status
    pairs = []
    for order in root.iter("rsc_order"):
        if order.get("kind", "Mandatory") == "Mandatory":
            pairs.append((order.get("then", ""), order.get("first", "")))
    for colocation in root.iter("rsc_colocation"):
        if colocation.get("score") == "INFINITY":
            pairs.append((colocation.get("rsc", ""), colocation.get("with-rsc", "")))

    resources = dict(status.resources)
    for dependent, needed in pairs:
        name = _without_clone(dependent)
        if name in resources:
            resources[name] = replace(resources[name], needs=resources[name].needs | {_without_clone(needed)})
    return replace(status, resources=resources)


def parse(xml: str) -> Status | None:
    """The output of crm_mon; None if it has no status."""
    try:
        cluster = crm_mon.parse(xml)
    except crm_mon.NoStatus:
        return None

    copies: dict[str, list[crm_mon.ResourceState]] = {}
    for copy in cluster.resources:
        if not copy.orphaned:
            copies.setdefault(copy.id, []).append(copy)

    failures = [failure for failure in cluster.failures if failure.exit_code != _NOT_INSTALLED]
    return Status(
        nodes={member.name: _node(member) for member in cluster.nodes},
        resources={name: _resource(name, instances, cluster) for name, instances in copies.items()},
        coordinator=cluster.coordinator or "",
        quorate=cluster.quorate,
        fencing=cluster.fencing,
        unclean=tuple(cluster.unclean),
        mixed=cluster.mixed,
        failures=tuple(map(_failure, failures)),
        fencings=tuple(_fencing(event) for event in cluster.fence_events if event.action != "on"),
    )


def _without_clone(resource: str) -> str:
    """Constraints name the clone of a service with copies."""
    return resource.removesuffix(COPIES_SUFFIX)


def _node(member: crm_mon.MemberState) -> Node:
    is_joining = member.pending and not member.unclean
    return Node(
        online=member.online and not member.unclean,
        joining=is_joining,
        clean=not (member.unclean or is_joining or member.expected),
        held=member.leaving or member.standby,
    )


def _kind(copy: crm_mon.ResourceState) -> str:
    if copy.fences:
        return "device"
    if copy.id.startswith(ADDRESS_PREFIX):
        return "address"
    if copy.container == "promotable":
        is_database = copy.agent.endswith(("sirikata:patroni", "sirikata:postgresql"))
        return "database" if is_database else "promotable"
    return "service" if copy.container in ("", "group") else "copies"


def _resource(name: str, copies: list[crm_mon.ResourceState], cluster: crm_mon.ClusterStatus) -> Resource:
    kind = _kind(copies[-1])
    roles = ("Promoted",) if kind in ("database", "promotable") else crm_mon.RUNNING
    joined = [member for member in cluster.nodes if member.online or member.pending]
    present = {member.name for member in joined if not member.unclean} | set(cluster.guests)
    nodes: set[str] = set()
    for copy in copies:
        is_changing = copy.pending in ("Starting", "Stopping", "Promoting", "Demoting")
        if copy.settled_role in roles and not copy.failed and not is_changing:
            nodes |= present.intersection(copy.nodes)

    is_halted = cluster.halted or copies[0].target == "Stopped"
    # A resource that could not be stopped is unmanaged, too, although nobody has asked for that.
    is_managed = any(copy.managed or copy.blocked for copy in copies)
    is_needed = kind != "device" or cluster.fencing
    unready = [failure for failure in cluster.unready if failure.resource == name and failure.node in nodes]
    return Resource(
        kind=kind,
        nodes=tuple(sorted(nodes)),
        wanted=is_managed and is_needed and not is_halted,
        starting=any(copy.role in ("Starting", "Promoting") for copy in copies),
        stopping=any(copy.role == "Stopping" for copy in copies),
        has_unit=any(copy.needs_unit for copy in copies),
        unready={failure.node: failure.reason for failure in unready},
        banned=frozenset(ban.node for ban in cluster.bans if _without_clone(ban.resource) == name),
    )


def _failure(failure: crm_mon.Failure) -> Failure:
    reason = failure.reason if failure.is_explained else f"{failure.operation}: {failure.reason}"
    if failure.operation == "asyncmon":  # service-ended has reported it, and cannot give a reason
        reason = "its process ended"
    return Failure(
        key=f"{failure.name} {failure.node} {failure.call} {failure.when}",
        resource=failure.resource,
        node=failure.node,
        reason=one_line(reason)[:200],
        operation=failure.operation,
        call=failure.call,
    )


def _fencing(event: crm_mon.FenceEvent) -> Fencing:
    return Fencing(event.target, event.status, event.time, requested=not event.by_cluster)
