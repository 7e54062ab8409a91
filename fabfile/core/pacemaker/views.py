"""The status of nodes and services, from their machines and from Pacemaker."""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from ...node.shared import dns_cib as dns
from ..spec import copies
from ..spec.agents import visible
from ..spec.capabilities import capabilities, node_type
from ..spec.cluster import ClusterSpec
from ..spec.node import Node
from ..spec.previews import preview_url
from ..spec.service import Service
from ..spec.types import DEFAULT
from . import readiness
from .addresses import at_own_address, bracketed, is_address, reached
from .reasons import holds, reasons
from .status import RUNNING, ClusterStatus, ResourceState


@dataclass(frozen=True, kw_only=True)
class NodeView:
    """The status of a node, from its provider and its cluster.

    member  online, offline, unclean (its power must be cut first), pending, standby, maintenance, lost or
            unknown
    reason  the provider's reason for the machine's state, if there is one
    """

    name: str
    index: int
    address: str
    machine: str
    member: str
    reason: str = ""
    type: str = DEFAULT
    capabilities: tuple[str, ...] = ()
    public_address: str = ""


@dataclass(frozen=True, kw_only=True)
class ServiceView:
    """A service.  `state`: running, starting, stopped, failed, blocked, lost, missing or unknown.

    reasons  why it does not run, is not ready, or is not monitored
    halted   a command has stopped it, so it is not supposed to run
    address  where clients find it, if it has a domain, or an address that follows it
    own_address  the address that follows it, with its port, also if `address` has its domain
    preview  where this host finds a service with a domain in a local cluster, without DNS
    schedule  of a job, which counts as running while a node has its timer
    runs     a sentence about a job's last run and its next; `last_result`: running, succeeded, failed or ''
    serving  the node of each copy that runs and is ready; `unready`: those on which its probe `ready` fails
    run_once  whether it runs to its end; it counts as running once that has succeeded
    copies   the number of its copies in a whole cluster; 0 if it has none, or other services decide that
    """

    id: str
    state: str
    node: str
    command: str
    reasons: tuple[str, ...] = ()
    failover: bool = True
    halted: bool = False
    address: str = ""
    serving: tuple[str, ...] = ()
    unready: tuple[str, ...] = ()
    copies: int = 0
    preview: str = ""
    schedule: str = ""
    runs: str = ""
    last_result: str = ""
    own_address: str = ""
    run_once: bool = False

    @property
    def addresses(self) -> str:
        """Its domain and its own address for people, as far as it has them."""
        return ", ".join(dict.fromkeys(filter(None, (self.address, self.own_address))))

    @property
    def running(self) -> bool:
        return self.state == "running"

    @property
    def degraded(self) -> bool:
        """Whether it runs, but lacks a copy or is not ready somewhere."""
        return self.running and (bool(self.unready) or len(self.serving) < self.copies)

    @property
    def condition(self) -> str:
        """Its state for people: also `scheduled`, `completed`, `not ready`, or `2 of 3 ready`."""
        if self.schedule and self.running:
            return "last run failed" if self.last_result == "failed" else "scheduled"
        if self.run_once and self.running:
            return "completed"
        if not self.degraded:
            return self.state
        if not self.serving:
            return "not ready"
        return f"{len(self.serving)} of {self.copies or len(self.serving + self.unready)} ready"


def nodes(spec: ClusterSpec, machines: Sequence[Node], found: ClusterStatus | None) -> list[NodeView]:
    """Each of those nodes, by index; `found` is None if none of them has a status."""
    views = []
    for node in sorted(machines, key=lambda node: node.index):
        member = found.member(node.name) if found else None
        if member is None:
            state = "unknown"
        elif member.pending or member.unclean:
            state = "pending" if member.pending else "unclean"
        elif not member.online:
            state = "offline"
        elif member.idle:
            state = "maintenance" if member.maintenance else "standby"
        else:
            state = "online" if node.running else "lost"  # which the cluster has not noticed yet
        view = NodeView(
            name=node.name,
            index=node.index,
            address=node.address,
            machine=node.state,
            member=state,
            reason=node.reason,
            public_address=node.public_address,
            type=node_type(spec, node.index),
            capabilities=capabilities(spec, node.index),
        )
        views.append(view)
    return views


def services(spec: ClusterSpec, machines: Sequence[Node], found: ClusterStatus) -> list[ServiceView]:
    """Every service that is defined, and every resource without a definition."""
    dead = {node.name for node in machines if not node.running}
    entrance = next((node.address for node in machines if node.running), "")
    views = []
    for service in spec.services:
        preview = preview_url(spec, service, entrance) if service.domains else ""
        views.append(replace(_service(spec, service, found, dead), preview=preview))
    for database in spec.databases:
        servers = [each for each in found.resources if each.id == database.id and each.active and each.nodes]
        leading = [node for each in servers if each.role == "Promoted" for node in each.nodes]
        primary = [node for node in leading if node not in dead]
        view = ServiceView(
            id=database.id,
            state="running" if primary else "stopped" if found.resource(database.id) else "missing",
            node=" ".join(primary),
            command=f"(PostgreSQL {database.version}, {len(servers)} of {len(found.nodes)} copies run)",
            address=f"{bracketed(database.endpoint[0])}:{database.endpoint[1]}",
        )
        views.append(view)

    # Resources of other tools; a clone has an instance on each of many nodes.
    known = {dns.RESOURCE, *(view.id for view in views)}
    others: dict[str, list[ResourceState]] = {}
    for resource in found.resources:
        if resource.id not in known and not resource.fences and not is_address(resource.id):
            others.setdefault(resource.id, []).append(resource)
    for own, instances in others.items():
        first = next((each for each in instances if each.nodes), instances[0])
        within = f" in {first.within}" if first.within else ""
        view = ServiceView(
            id=own,
            # Of a clone or a bundle an instance may run as `Promoted`.
            state="running" if first.within and first.active and not first.failed else _state(first, found),
            node=" ".join(dict.fromkeys(node for each in instances for node in each.nodes)),
            command=f"({first.agent}{within}, not defined on this computer)",
            halted=first.target == "Stopped",
        )
        views.append(view)
    return views


def unknown(service: Service, why: tuple[str, ...]) -> ServiceView:
    """A service of a cluster that has no status."""
    return ServiceView(
        id=service.id,
        state="unknown",
        node="",
        command=visible(service.command) or service.image,
        reasons=why,
        failover=service.failover,
        address=reached(service),
        own_address=at_own_address(service),
        schedule=service.schedule,
        run_once=service.run_once,
    )


def _service(spec: ClusterSpec, service: Service, found: ClusterStatus, dead: set[str]) -> ServiceView:
    resource = found.resource(service.id)
    state, node = _state(resource, found), " ".join(resource.nodes) if resource else ""
    if copies.resource(service) == "unique":
        node = " ".join(sorted(node.split()))
    if resource and state == "running" and dead.issuperset(resource.nodes):
        lost = f"{node} is switched off, which the cluster has not noticed yet"
        return replace(unknown(service, (lost,)), state="lost")
    serving = readiness.serving_nodes(service.id, found, dead)
    if state == "failed" and service.copies not in ("", "promotable") and serving:
        state = "running"  # its `condition` shows the missing copy
    runs = state == "running"
    why = tuple(holds(spec.name, found, [service.id])) if runs else reasons(spec, service, found)
    halted = resource is not None and resource.target == "Stopped"
    return replace(
        unknown(service, (*why, *readiness.sentences(spec, service.id, found))),
        state=state,
        node=node,
        halted=halted,
        serving=serving,
        unready=tuple(readiness.failing_probes(service.id, found)),
        copies=readiness.expected_copies(spec, service),
    )


def _state(resource: ResourceState | None, found: ClusterStatus) -> str:
    if resource is None:
        return "missing"
    if resource.blocked:
        return "blocked"
    if resource.failed and resource.target != "Stopped":
        return "failed"
    if resource.active and resource.nodes:
        if set(found.unclean).issuperset(resource.nodes):
            return "lost"
        return "running" if resource.role in RUNNING else resource.role.lower()
    failed = any(failure.resource == resource.id for failure in found.failures)
    return "failed" if failed and resource.target != "Stopped" else "stopped"
