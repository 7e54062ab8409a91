"""The services that find no other node when theirs is lost.  pacemaker/constraints.py has the rules."""

from collections.abc import Iterator, Mapping

from ..report import listed
from ..services.capacity import crowds
from ..sirikata import pinning
from ..spec.capabilities import may_run
from ..spec.cluster import ClusterSpec
from ..spec.node import node_name
from ..spec.service import Service
from ..spec.types import required_capability
from ..verdict import Gap

# The names of the nodes on which each service or database can run, by its id.
Places = Mapping[str, frozenset[str]]


def places_of(spec: ClusterSpec) -> Places:
    """The places in a whole cluster."""
    places = dict.fromkeys(spec.database_ids, frozenset(spec.node_names))
    places |= {service.id: _own_nodes(spec, service) for service in spec.services}
    return narrowed(spec, places)


def narrowed(spec: ClusterSpec, places: Places) -> Places:
    """The places that remain since a service runs only where all that it names in `with` can."""
    while True:
        remaining = dict(places)
        for service in spec.services:
            for other in places.keys() & service.beside:
                remaining[service.id] &= remaining[other]
        if remaining == places:
            return places
        places = remaining


def gaps(spec: ClusterSpec) -> list[Gap]:
    """The exceptions among the services of a whole cluster with several nodes."""
    places = places_of(spec)
    direct = []
    for service in spec.services:
        if len(places[service.id]) < 2:
            direct.append(_confined(spec, service))
        elif _can_lose_primary(spec, service, places):
            text = f"{service.id} stops if the primary of its database moves to a node on which it cannot run"
            direct.append(Gap("service", (service.id,), text, "Remove 'with', or let it run on every node"))
    for ids in crowded(spec, places):
        text = f"{listed(ids)} must run apart, and have no spare node"
        direct.append(Gap("service", ids, text, "Add a node for them, or remove 'apart-from'"))
    return [*direct, *_followers(spec, direct)]


def crowded(spec: ClusterSpec, places: Places) -> list[tuple[str, ...]]:
    """The ids of each set of services that must run apart, and need all of their nodes for that."""
    if not any(service.apart_from for service in spec.services):
        return []
    primaries = [Service(database_id, "") for database_id in spec.database_ids]
    sets = set()
    for nodes in set(places.values()):
        if len(nodes) < 2:
            continue
        confined = [service for service in (*spec.services, *primaries) if places[service.id] <= nodes]
        for crowd in crowds(confined, len(nodes) - 1):
            sets.add(tuple(sorted(service_id for group in crowd for service_id in group)))
    return sorted(sets)


def _own_nodes(spec: ClusterSpec, service: Service) -> frozenset[str]:
    return frozenset(node_name(index) for index in spec.indexes if may_run(spec, service, index))


def _can_lose_primary(spec: ClusterSpec, service: Service, places: Places) -> bool:
    """Patroni elects a primary without regard to the services that follow it."""
    follows_primary = not service.copies and any(other in spec.database_ids for other in service.beside)
    return follows_primary and len(places[service.id]) < spec.size


def _confined(spec: ClusterSpec, service: Service) -> Gap:
    """The exception of a service that has no second node."""
    subjects = (service.id,)
    nodes = sorted(_own_nodes(spec, service))
    capability = required_capability(service.on)
    if len(nodes) > 1:
        text = f"{service.id} runs with {listed(service.beside)}, which leaves it no second node"
        return Gap("service", subjects, text, "Remove 'with', or give them a second node in common")
    if service.data:
        text = f"{service.id} stops with {listed(nodes)}, and a new machine {_lost_data(spec, service)}"
        return Gap("data", subjects, text, "To let it fail over, turn its 'data' into a volume with 'disk'")
    if capability:
        holder = f"only {nodes[0]}" if nodes else "no node"
        text = f"{service.id} needs the capability {capability}, which {holder} has"
        return Gap("service", subjects, text, "Give that type or capability to two nodes")
    remedy = pinning.remedy(spec.name, service) or "Remove 'failover: false'"
    return Gap("service", subjects, f"{service.id} is bound to {listed(nodes)}", remedy)


def _lost_data(spec: ClusterSpec, service: Service) -> str:
    if not spec.writable(spec.backup.to):
        return f"has none of the files in {service.data}"
    return f"lacks up to {spec.backup.hours or 24} h of changes in {service.data}"


def _followers(spec: ClusterSpec, direct: list[Gap]) -> Iterator[Gap]:
    """The services that stop because those do."""
    stopping = [subject for gap in direct for subject in gap.subjects if subject not in spec.database_ids]
    for leader in stopping:  # which grows meanwhile
        for service in spec.services:
            if leader not in (*service.after, *service.beside) or service.id in stopping:
                continue
            stopping.append(service.id)
            remedy = "Remove 'with'" if leader in service.beside else "Write 'depends-on' instead of 'after'"
            if pinning.is_preset(service):
                remedy = f"Sirikata needs that order, so let {leader} move"
            yield Gap("service", (service.id,), f"{service.id} stops whenever {leader} does", remedy)
