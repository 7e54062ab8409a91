"""What a cluster survives in its present state, by the facts that its status has anyway."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from ..corosync.device import DeviceView
from ..pacemaker import addresses, readiness
from ..pacemaker.constraints import service_of
from ..pacemaker.foreign import DEVICES
from ..pacemaker.status import ClusterStatus
from ..pacemaker.views import NodeView, ServiceView
from ..postgresql import etcd
from ..redis.state import RedisView
from ..report import listed
from ..spec import copies
from ..spec.cluster import ClusterSpec
from ..spec.database import LEAST_NODES
from ..spec.service import is_single
from ..verdict import Gap, Survival, answer_of
from ..volumes.state import VolumeView
from . import design, placement


@dataclass(frozen=True, kw_only=True)
class Facts:
    """Parts of the status.  `foreign`: the constraints and options of other tools."""

    cluster: ClusterStatus
    nodes: Sequence[NodeView]
    services: Sequence[ServiceView] = ()
    volumes: Sequence[VolumeView] = ()
    redis: Sequence[RedisView] = ()
    device: DeviceView | None = None
    foreign: Sequence[str] = ()
    has_dns_problems: bool = False

    @property
    def voters(self) -> set[str]:
        return {node.name for node in self.nodes if node.member in ("online", "standby", "maintenance")}

    @property
    def workers(self) -> set[str]:
        """The nodes that can take over a service."""
        return {node.name for node in self.nodes if node.member == "online"}


def survival(spec: ClusterSpec, facts: Facts | None) -> Survival:
    """The present exceptions, then those of the specification.  `facts`: None if no node has a status."""
    designed = design.survival(spec)
    if spec.size == 1:
        return designed
    if facts is None:
        return replace(designed, answer="unknown")

    gaps = list(_member_gaps(spec, facts))
    # What else a missing node causes has the same remedy.
    if answer_of(gaps) != "no":
        gaps += _recovery_gaps(spec, facts)
        gaps += _service_gaps(spec, facts)
        gaps += _database_gaps(spec, facts)
        gaps += _store_gaps(spec, facts)
        gaps += _address_gaps(spec, facts)
    # The running cluster knows better whether it has fencing.
    gaps += [gap for gap in designed.exceptions if gap != design.SPLIT_BRAIN]

    unchecked = (*designed.unchecked, *_unchecked(spec, facts))
    return replace(designed, answer=answer_of(gaps), exceptions=tuple(gaps), unchecked=unchecked)


def _member_gaps(spec: ClusterSpec, facts: Facts) -> Iterator[Gap]:
    absent = tuple(name for name in spec.node_names if name not in facts.voters)
    missing = f"{listed(absent)} {'are' if len(absent) > 1 else 'is'} missing"
    remedy = f"To repair: fab up {spec.name}"
    if absent and spec.provider == "adhoc":
        remedy = f"Switch each missing host on or replace it, then: fab up {spec.name}"

    if not facts.cluster.quorate:
        yield Gap("quorum", absent, "there is no quorum", remedy)
    elif not _has_spare_vote(spec, facts):
        doubtful = sorted(facts.voters.difference(facts.device.voting if facts.device else ()))
        cause = missing if absent else f"the vote of the quorum device is not confirmed by {listed(doubtful)}"
        yield Gap("quorum", absent, f"{cause}, so the next loss can stop all services", remedy)
    elif absent:
        yield Gap("node", absent, f"{missing}, but the others have a vote to spare", remedy)


def _has_spare_vote(spec: ClusterSpec, facts: Facts) -> bool:
    """Whether the quorum outlasts the loss of any member (votequorum(5), corosync-qdevice(8))."""
    remaining = len(facts.voters) - 1
    if remaining * 2 != spec.size:
        return remaining * 2 > spec.size
    if facts.device and facts.device.address:
        return facts.voters.issubset(facts.device.voting)
    # two_node lets either node continue, but auto_tie_breaker only the half with the first node.
    return spec.size == 2


def _recovery_gaps(spec: ClusterSpec, facts: Facts) -> Iterator[Gap]:
    """Why Pacemaker would not start the services of a lost node elsewhere."""
    cluster = facts.cluster
    if cluster.maintenance:
        text = "the cluster is in maintenance, so no service moves"
        yield Gap("maintenance", (), text, f"To end it: fab cluster.maintenance {spec.name} off")

    if cluster.fencing:
        unfenceable = tuple(name for name in sorted(facts.voters) if not _has_device(cluster, name))
        if unfenceable:
            text = f"no fence device works for {listed(unfenceable)}, whose services would not move"
            yield Gap("fencing", unfenceable, text, f"To see why: fab fencing.status {spec.name}")
    elif spec.size == 2 and not (facts.device and facts.device.address):
        yield design.SPLIT_BRAIN


def _has_device(cluster: ClusterStatus, node: str) -> bool:
    """Whether a device for that node, or for all, works or is starting."""
    devices = cluster.working | cluster.untried
    return any(device == f"{DEVICES}.{node}" or not device.startswith(f"{DEVICES}.") for device in devices)


def _service_gaps(spec: ClusterSpec, facts: Facts) -> Iterator[Gap]:
    """The services that would survive in a whole cluster, but not now."""
    whole = placement.places_of(spec)
    usable = {}
    for service_id, nodes in whole.items():
        usable[service_id] = (nodes & facts.workers) - _banned_nodes(facts.cluster, service_id)
    places = placement.narrowed(spec, usable)

    for view in facts.services:
        service = spec.service(view.id)
        if view.halted or not service or len(whole[view.id]) < 2:
            continue
        # Like a single instance, these start on another node, even if they all share one now.
        is_moved = not view.copies or is_single(service) or copies.resource(service) == "unique"
        remedy = f"To see why: fab service.status {spec.name} {view.id}"
        if not view.running:
            yield Gap("service", (view.id,), f"{view.id} does not run now", remedy)
        elif not is_moved and len(view.serving) < 2:
            yield Gap("service", (view.id,), f"{view.id} has fewer than two ready copies", remedy)
        elif is_moved and _is_held(facts.cluster, view.id):
            yield Gap("service", (view.id,), f"{view.id} is in maintenance, so it does not move", remedy)
        elif is_moved and len(places[view.id]) < 2:
            others = listed(sorted(whole[view.id] - places[view.id]))
            remedy = "Bring a node back, end its standby, or clear the failures and bans of the service"
            yield Gap("service", (view.id,), f"{view.id} cannot move to {others} now", remedy)

    always_crowded = placement.crowded(spec, whole)
    for ids in placement.crowded(spec, places):
        if ids not in always_crowded:
            text = f"{listed(ids)} must run apart, and have no spare node now"
            yield Gap("service", ids, text, "Bring a node back, or end its standby")


def _banned_nodes(cluster: ClusterStatus, service_id: str) -> set[str]:
    nodes = {ban.node for ban in cluster.bans if service_of(ban.resource) == service_id}
    for failures in cluster.fail_counts:
        if failures.resource == service_id and 0 < failures.threshold <= failures.count:
            nodes.add(failures.node)
    return nodes


def _is_held(cluster: ClusterStatus, service_id: str) -> bool:
    """Whether a service or its node is in maintenance, while the cluster is not."""
    resource = cluster.resource(service_id)
    return resource is not None and not resource.managed and not cluster.maintenance


def _database_gaps(spec: ClusterSpec, facts: Facts) -> Iterator[Gap]:
    """After a loss, commits need a primary and a standby, and an election needs a majority of etcd."""
    electors = set(etcd.voters(spec.node_names))
    can_elect = (len(electors & facts.voters) - 1) * 2 > len(electors)
    for view in facts.services:
        if view.id not in spec.database_ids:
            continue
        servers = facts.workers.intersection(readiness.serving_nodes(view.id, facts.cluster, ()))
        remedy = f"To see why: fab postgresql.status {spec.name} {view.id}"
        if not view.running:
            yield Gap("replica", (view.id,), f"{view.id} has no primary", remedy)
        elif len(servers) < LEAST_NODES:
            yield Gap("replica", (view.id,), f"{view.id} has no standby to spare", remedy)
        elif not can_elect:
            yield Gap("replica", (view.id,), f"the etcd of {view.id} has no member to spare", remedy)
        elif _is_held(facts.cluster, view.id):
            yield Gap("replica", (view.id,), f"{view.id} is in maintenance", remedy)


def _store_gaps(spec: ClusterSpec, facts: Facts) -> Iterator[Gap]:
    states = {f"volume {volume.name}": volume.state for volume in facts.volumes}
    states |= {server.id: server.state for server in facts.redis}
    for subject, state in states.items():
        if state != "protected":
            remedy = "Wait until it is protected" if state == "healing" else f"To repair: fab up {spec.name}"
            yield Gap("replica", (subject,), f"{subject} is {state}, and has no replica to spare", remedy)


def _address_gaps(spec: ClusterSpec, facts: Facts) -> Iterator[Gap]:
    """Why clients would not be led to another node."""
    if facts.has_dns_problems:
        yield Gap("dns", (), "a lost node may stay in the DNS records", "Repair the listed problem with DNS")
    if not spec.proxy_ip:
        return
    resource = facts.cluster.resource(addresses.resource_id(spec.proxy_ip))
    if resource is None or not resource.active:
        text = f"no node has the proxy's address {spec.proxy_ip}"
        yield Gap("dns", (), text, f"To repair: fab up {spec.name}")


def _unchecked(spec: ClusterSpec, facts: Facts) -> Iterator[str]:
    for database_id in spec.database_ids:
        yield f"the replication of {database_id} (fab postgresql.status {spec.name} {database_id})"
    if facts.cluster.fencing and facts.cluster.untried:
        yield "a fence device that is still starting"
    own = {*spec.database_ids, *(service.id for service in spec.services)}
    if facts.foreign or any(view.id not in own for view in facts.services):
        yield "what other tools have configured"
