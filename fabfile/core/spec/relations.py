"""Relations between services, and conflicts among them.

`after` is an order that always holds, `depends_on` an order of first starts, `beside` (in commands and files:
with) one node for both, `apart_from` never one node.  Services with the same address share a node, too.  A
conflict of several services is reported for the last of them, which is the new one.
"""

from collections import Counter, deque
from collections.abc import Collection, Iterable, Mapping, Sequence
from graphlib import CycleError, TopologicalSorter

from ..errors import Problem, named, shown
from . import family, references
from .service import Service, database_of, ip_of
from .service_checks import AUTO, is_switch
from .service_options import RELATIONS
from .types import Holders, required_capability

Known = Mapping[str, Service]

# The conflicts of one kind that are reported at once: finding each takes a pass over all services.
MOST_CONFLICTS = 20
# The ids that a message offers in place of an unknown one.
_MOST_OFFERED = 20
_ORDERS = ("after", "depends_on")


def set_problems(
    services: Sequence[Service],
    nodes: Collection[int],
    holders: Holders | None = None,
    databases: Collection[str] = (),
    redis: Collection[str] = (),
) -> list[Problem]:
    """Every conflict among the services of a cluster with the nodes of those indexes.

    `holders` are the nodes that have each capability; None: which nodes have it does not matter.
    `databases` are the ids of the cluster's databases; a relation to one means its primary.
    `redis` are the ids of its Redis servers, for the messages.
    """
    known = {service.id: service for service in services}
    counts = Counter(service.id for service in services)
    problems = [
        Problem(name, "id", f"is defined {count} times: keep one of them")
        for name, count in counts.items()
        if count > 1
    ]
    offered = sorted({*known, *databases, *redis})
    if len(offered) > _MOST_OFFERED:
        offered[_MOST_OFFERED:] = ["…"]
    for service in known.values():
        listed = ", ".join(other for other in offered if other != service.id) or "none"
        for field in RELATIONS:
            names: tuple[str, ...] = getattr(service, field)
            texts = [f"names {name} twice" for name, count in Counter(names).items() if count > 1]
            if service.id in names:
                texts.append("names the service itself")
            for name in dict.fromkeys(names):
                if name in redis:
                    texts.append(f"names the Redis {name}, which is reachable from every node: leave it out")
                elif name not in known and name not in databases:
                    texts.append(f"names {shown(name)}, which is not a service (known: {listed})")
            problems += [Problem(service.id, field, f"{named(field)} {text}") for text in texts]
        if service.database and database_of(service) not in databases:
            problems.append(_unknown_database(service, databases))
        for other in references.addressed(service.env_from):
            if other not in known or not known[other].address:
                lack = "has no address" if other in known else "is not a service"
                text = f"{named('env_from')} needs the address of {other}, which {lack}"
                if other == "node" and other not in known:
                    text += ". The address of its own node is node.ip"
                problems.append(Problem(service.id, "env_from", text))
    problems += family.problems(services)
    problems += _cycle_problems(known, *_ORDERS) + _cycle_problems(known, "beside")
    problems += _share_problems(known, nodes, holders or {})
    return problems + _apart_problems(known, nodes, holders or {})


def _unknown_database(service: Service, databases: Collection[str]) -> Problem:
    name = database_of(service)
    wrong = f"names {shown(name)}, which is not a database"
    if is_switch(name):
        wrong = f"must be the id of a database, got {shown(name)}"
        name = "db"
    text = (
        f"{named('database')} {wrong} (known: {', '.join(databases) or 'none'}). To add one, write"
        f" '{name}: {{postgresql: {{}}}}' among the services of a file, or: fab postgresql.add NAME ID"
    )
    return Problem(service.id, "database", text)


def move_problems(
    service_id: str, index: int, there: Collection[str], services: Sequence[Service], holders: Holders
) -> list[Problem]:
    """Why a service cannot be moved to the node of that index.

    `there` are the services that run on it, `holders` the nodes that have each capability.
    """
    known = {service.id: service for service in services}
    texts = []
    for member_id in groups(known).get(service_id, []):
        service = known[member_id]
        who = "it" if member_id == service_id else f"{member_id}, which shares its node,"
        if service.copies.isdecimal():
            texts.append(f"{who} has {named('copies')}, which the cluster spreads over the nodes")
        elif service.copies:
            texts.append(f"{who} runs on every node that can run it")
        if not service.failover and service.on != index:
            texts.append(
                f"{who} is bound to node {service.on}. To move it, remove it and add it without"
                f" {named('failover')}"
            )
        word = required_capability(service.on)
        if word and index not in holders.get(word, ()):
            able = ", ".join(f"node {holder}" for holder in holders.get(word, ())) or "none"
            texts.append(
                f"{who} needs the capability {word}, which node {index} lacks (nodes that have it: {able})"
            )
        texts += [
            f"{who} must not share a node with {other}, which is on node {index}. Move {other} away first"
            for other in known
            if other in there and (other in service.apart_from or member_id in known[other].apart_from)
        ]
    return [Problem(service_id, "", text) for text in texts]


def needed_by(service_id: str, services: Sequence[Service]) -> dict[str, list[str]]:
    """The other services that refer to it, by id, and the fields in which they do."""
    dependents = {}
    for service in services:
        fields = [field for field in RELATIONS if service_id in getattr(service, field)]
        if database_of(service) == service_id:
            fields.append("database")
        if service.extends == service_id:
            fields.append("extends")
        if service_id in references.addressed(service.env_from):
            fields.append("env_from")
        if fields and service.id != service_id:
            dependents[service.id] = fields
    return dependents


def needed(service_id: str, services: Sequence[Service]) -> set[str]:
    """A service's id, and all that it refers to, directly or not, without which the cluster refuses it."""
    known = {service.id: service for service in services}
    ids: set[str] = set()
    waiting = [service_id]
    while waiting:
        next_id = waiting.pop()
        if next_id in known and next_id not in ids:
            ids.add(next_id)
            waiting += [other for field in RELATIONS for other in getattr(known[next_id], field)]
    return ids


def in_start_order(services: Sequence[Service]) -> list[Service]:
    """The services, each after those that it depends on; in the given order if there is a cycle."""
    known = {service.id: service for service in services}
    try:
        order = list(TopologicalSorter(_links(known, *_ORDERS)).static_order())
    except CycleError:
        return list(services)
    return [known[service_id] for service_id in order]


def groups(known: Known) -> dict[str, list[str]]:
    """For each service, the list of those that share its node; it is the same object for all of them."""
    partners = _partners(known)
    group_of: dict[str, list[str]] = {}
    for service_id in known:
        if service_id not in group_of:
            group = list(_reachable(partners, service_id))
            group_of |= dict.fromkeys(group, group)
    return group_of


def _partners(known: Known) -> dict[str, list[str]]:
    """For each service, those that it is tied to: by `with` in either direction, or by their address."""
    partners: dict[str, list[str]] = {service_id: [] for service_id in known}
    first_at: dict[str, str] = {}
    for service in known.values():
        others = [other for other in service.beside if other in known]
        ip = ip_of(service.address)
        if ip not in ("", AUTO):
            others.append(first_at.setdefault(ip, service.id))
        for other in others:
            partners[service.id].append(other)
            partners[other].append(service.id)
    return partners


def _reachable(partners: Mapping[str, Sequence[str]], start: str) -> dict[str, str]:
    """The services that share a node with `start`, each with the next service on the shortest way to it."""
    towards = {start: start}
    waiting = deque([start])
    while waiting:
        service_id = waiting.popleft()
        for other in partners[service_id]:
            if other not in towards:
                towards[other] = service_id
                waiting.append(other)
    return towards


def distinct(known: Known) -> Iterable[list[str]]:
    return {id(group): group for group in groups(known).values()}.values()


def _links(known: Known, *fields: str) -> dict[str, list[str]]:
    """For each service, the others that those fields refer to, without duplicates."""
    links = {}
    for service_id, service in known.items():
        others = dict.fromkeys(other for field in fields for other in getattr(service, field))
        links[service_id] = [other for other in others if other in known and other != service_id]
    return links


def of_last(known: Known, ids: Iterable[str], field: str, text: str) -> Problem:
    """A problem of several services: of the last of those whose field is set, else of the last."""
    position = _positions(known)
    last = max(ids, key=lambda service_id: (bool(getattr(known[service_id], field)), position[service_id]))
    return Problem(last, field, text)


def _positions(known: Known) -> dict[str, int]:
    return {service_id: position for position, service_id in enumerate(known)}


def _cycle_problems(known: Known, *fields: str) -> list[Problem]:
    """Cycles, each from its first service on; leaving out the last link of each leaves none."""
    problems: list[Problem] = []
    position = _positions(known)
    links = _links(known, *fields)
    while len(problems) < MOST_CONFLICTS:
        try:
            TopologicalSorter(links).prepare()
            break
        except CycleError as error:
            cycle = error.args[1][:0:-1]  # each is followed by its successor; the first was also the last
        first = cycle.index(min(cycle, key=position.__getitem__))
        cycle = [*cycle[first:], *cycle[:first]]
        field = next(name for name in fields if cycle[0] in getattr(known[cycle[-1]], name))
        text = f"circular {named(field)}: {' -> '.join([*cycle, cycle[0]])}. Leave one of them out"
        problems.append(of_last(known, cycle, field, text))
        links[cycle[-1]].remove(cycle[0])
    return problems


def _share_problems(known: Known, nodes: Collection[int], holders: Holders) -> list[Problem]:
    """Services that cannot share a node: bound to different nodes, or no node has all capabilities."""
    problems = []
    for group in distinct(known):
        services = [known[service_id] for service_id in sorted(group)]
        bindings = [
            f"{service.id} is bound to node {service.on}" for service in services if pin(service) is not None
        ]
        if len(_pins(known, group)) > 1:
            why = " and ".join(bindings)
        elif len(group) > 1 and not _able(known, group, nodes, holders):
            needs = [
                f"{service.id} needs {service.on}" for service in services if required_capability(service.on)
            ]
            why = " and ".join([*needs, *bindings])
            if not bindings:
                why += ", and no node has all capabilities"
        else:
            continue
        text = f"{', '.join(sorted(group))} must share a node, but {why}"
        problems.append(of_last(known, group, "beside", text))
        if len(problems) == MOST_CONFLICTS:
            break
    return problems


def _apart_problems(known: Known, nodes: Collection[int], holders: Holders) -> list[Problem]:
    sharing = groups(known)
    pairs = set()
    for service_id, others in _links(known, "apart_from").items():
        pairs |= {(min(service_id, other), max(service_id, other)) for other in others}
    # By the first service of each group
    able_nodes = {group[0]: _able(known, group, nodes, holders) for group in distinct(known)}
    pins = {group[0]: _pins(known, group) for group in distinct(known)}
    problems: list[Problem] = []
    for pair in sorted(pairs):
        if len(problems) == MOST_CONFLICTS:
            break
        one = sharing[pair[0]]
        other = sharing[pair[1]]
        start = f"{' and '.join(pair)} must run apart, "
        if one is other:
            chain = _chain(known, *pair)
            text = f"{start}but also share a node: {' with '.join(chain)}"
            problems.append(of_last(known, chain, "beside", text))
            continue
        able = able_nodes[one[0]] | able_nodes[other[0]]
        if both := pins[one[0]] & pins[other[0]]:
            why = f"both are bound to node {min(both)}"
        elif len(able) == 1 and len(nodes) > 1:
            needs = [f"{name} needs {known[name].on}" for name in pair if required_capability(known[name].on)]
            why = f"both can run only on node {min(able)} ({', '.join(needs)})"
        elif len(nodes) == 1:
            why = "the cluster has only one node"
        else:
            continue
        problems.append(of_last(known, pair, "apart_from", f"{start}but {why}"))
    return problems


def pin(service: Service) -> int | None:
    """The node that a service is bound to."""
    return service.on if isinstance(service.on, int) and not service.failover else None


def _pins(known: Known, group: Sequence[str]) -> set[int]:
    pins = [pin(known[service_id]) for service_id in group]
    return {index for index in pins if index is not None}


def _able(known: Known, group: Sequence[str], nodes: Collection[int], holders: Holders) -> set[int]:
    """The nodes that meet all requirements of a group."""
    able = set(nodes)
    for service_id in group:
        capability = required_capability(known[service_id].on)
        if holders.get(capability):
            able &= set(holders[capability])
    if pins := _pins(known, group):
        able &= pins
    return able


def _chain(known: Known, start: str, end: str) -> list[str]:
    """The shortest chain of services between two services of a group that share a node."""
    towards = _reachable(_partners(known), end)
    chain = [start]
    while chain[-1] != end:
        chain.append(towards[chain[-1]])
    return chain
