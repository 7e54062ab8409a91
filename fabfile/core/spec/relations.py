"""Relations between services, and conflicts among them.

`after` is an order that always holds, `beside` (in commands and files: with) one node for both, `apart_from`
never one node.  Services with the same address share a node, too.  A conflict of several services is reported
for the last of them, which is the new one.
"""

from collections import Counter, deque
from collections.abc import Collection, Iterable, Mapping, Sequence
from graphlib import CycleError, TopologicalSorter

from ..errors import Problem, named, shown
from .service import Service, ip_of
from .service_checks import AUTO
from .service_options import RELATIONS
from .types import Holders, required_capability

Known = Mapping[str, Service]

# The conflicts of one kind that are reported at once: finding each takes a pass over all services.
MOST_CONFLICTS = 20
# The ids that a message offers in place of an unknown one.
_MOST_OFFERED = 20


def set_problems(
    services: Sequence[Service],
    nodes: Collection[int],
    holders: Holders | None = None,
    databases: Collection[str] = (),
) -> list[Problem]:
    """Every conflict among the services of a cluster with the nodes of those indexes.

    `holders` are the nodes that have each capability; None: which nodes have it does not matter.
    `databases` are the ids of the cluster's databases; a relation to one means its primary.
    """
    known = {service.id: service for service in services}
    counts = Counter(service.id for service in services)
    problems = [
        Problem(each, "id", f"is defined {count} times: keep one of them")
        for each, count in counts.items()
        if count > 1
    ]
    offered = sorted({*known, *databases})
    if len(offered) > _MOST_OFFERED:
        offered[_MOST_OFFERED:] = ["…"]
    for service in known.values():
        listed = ", ".join(other for other in offered if other != service.id) or "none"
        for field in RELATIONS:
            names: tuple[str, ...] = getattr(service, field)
            texts = [f"names {each} twice" for each, count in Counter(names).items() if count > 1]
            texts += ["names the service itself"] if service.id in names else []
            texts += [
                f"names {shown(each)}, which is not a service (known: {listed})"
                for each in dict.fromkeys(names)
                if each not in known and each not in databases
            ]
            problems += [Problem(service.id, field, f"{named(field)} {text}") for text in texts]
    problems += _cycle_problems(known, "after") + _cycle_problems(known, "beside")
    problems += _share_problems(known, nodes, holders or {})
    return problems + _apart_problems(known, nodes, holders or {})


def move_problems(
    service_id: str, index: int, there: Collection[str], services: Sequence[Service], holders: Holders
) -> list[Problem]:
    """Why a service cannot be moved to the node of that index.

    `there` are the services that run on it, `holders` the nodes that have each capability.
    """
    known = {service.id: service for service in services}
    texts = []
    for each in groups(known).get(service_id, []):
        service = known[each]
        who = "it" if each == service_id else f"{each}, which shares its node,"
        if service.copies:
            texts.append(f"{who} runs on every node that can run it")
        if not service.failover and service.on != index:
            texts.append(
                f"{who} is bound to node {service.on}. To move it, remove it and add it without"
                f" {named('failover')}"
            )
        if (word := required_capability(service.on)) and index not in holders.get(word, ()):
            able = ", ".join(f"node {holder}" for holder in holders.get(word, ())) or "none"
            texts.append(
                f"{who} needs the capability {word}, which node {index} lacks (nodes that have it: {able})"
            )
        texts += [
            f"{who} must not share a node with {other}, which is on node {index}. Move {other} away first"
            for other in known
            if other in there and (other in service.apart_from or each in known[other].apart_from)
        ]
    return [Problem(service_id, "", text) for text in texts]


def needed_by(service_id: str, services: Sequence[Service]) -> dict[str, list[str]]:
    """The other services that refer to it, by id, and the fields in which they do."""
    found = {
        service.id: [field for field in RELATIONS if service_id in getattr(service, field)]
        for service in services
        if service.id != service_id
    }
    return {other: names for other, names in found.items() if names}


def needed(service_id: str, services: Sequence[Service]) -> set[str]:
    """A service's id, and all that it refers to, directly or not, without which the cluster refuses it."""
    known = {service.id: service for service in services}
    found: set[str] = set()
    waiting = [service_id]
    while waiting:
        each = waiting.pop()
        if each in known and each not in found:
            found.add(each)
            waiting += [*known[each].after, *known[each].beside, *known[each].apart_from]
    return found


def in_start_order(services: Sequence[Service]) -> list[Service]:
    """The services, each after those that it depends on; in the given order if there is a cycle."""
    known = {service.id: service for service in services}
    try:
        order = list(TopologicalSorter(_links(known, "after")).static_order())
    except CycleError:
        return list(services)
    return [known[each] for each in order]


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


def _links(known: Known, field: str) -> dict[str, list[str]]:
    """For each service, the others that its field refers to, without duplicates."""
    return {
        each: [other for other in dict.fromkeys(getattr(service, field)) if other in known and other != each]
        for each, service in known.items()
    }


def of_last(known: Known, ids: Iterable[str], field: str, text: str) -> Problem:
    """A problem of several services: of the last of those whose field is set, else of the last."""
    position = _positions(known)
    last = max(ids, key=lambda each: (bool(getattr(known[each], field)), position[each]))
    return Problem(last, field, text)


def _positions(known: Known) -> dict[str, int]:
    return {service_id: position for position, service_id in enumerate(known)}


def _cycle_problems(known: Known, field: str) -> list[Problem]:
    """Cycles, each from its first service on; leaving out the last link of each leaves none."""
    problems: list[Problem] = []
    position = _positions(known)
    links = _links(known, field)
    while len(problems) < MOST_CONFLICTS:
        try:
            TopologicalSorter(links).prepare()
            break
        except CycleError as error:
            cycle = error.args[1][:0:-1]  # each is followed by its successor; the first was also the last
        first = cycle.index(min(cycle, key=position.__getitem__))
        cycle = [*cycle[first:], *cycle[:first]]
        text = f"circular {named(field)}: {' -> '.join([*cycle, cycle[0]])}. Leave one of them out"
        problems.append(of_last(known, cycle, field, text))
        links[cycle[-1]].remove(cycle[0])
    return problems


def _share_problems(known: Known, nodes: Collection[int], holders: Holders) -> list[Problem]:
    """Services that cannot share a node: bound to different nodes, or no node has all capabilities."""
    problems = []
    for group in distinct(known):
        services = [known[each] for each in sorted(group)]
        kept = [f"{each.id} is bound to node {each.on}" for each in services if pin(each) is not None]
        if len(_pins(known, group)) > 1:
            why = " and ".join(kept)
        elif len(group) > 1 and not _able(known, group, nodes, holders):
            needs = [f"{each.id} needs {each.on}" for each in services if required_capability(each.on)]
            why = " and ".join([*needs, *kept]) + ("" if kept else ", and no node has all capabilities")
        else:
            continue
        text = f"{', '.join(sorted(group))} must share a node, but {why}"
        problems.append(of_last(known, group, "beside", text))
        if len(problems) == MOST_CONFLICTS:
            break
    return problems


def _apart_problems(known: Known, nodes: Collection[int], holders: Holders) -> list[Problem]:
    sharing = groups(known)
    pairs = {
        (min(service.id, other), max(service.id, other))
        for service in known.values()
        for other in service.apart_from
        if other != service.id and other in known
    }
    # By the first service of each group
    able_nodes = {group[0]: _able(known, group, nodes, holders) for group in distinct(known)}
    pins = {group[0]: _pins(known, group) for group in distinct(known)}
    problems: list[Problem] = []
    for pair in sorted(pairs):
        if len(problems) == MOST_CONFLICTS:
            break
        one, other = (sharing[each] for each in pair)
        start = f"{' and '.join(pair)} must run apart, "
        if one is other:
            chain = _chain(known, *pair)
            text = f"{start}but also share a node: {' with '.join(chain)}"
            problems.append(of_last(known, chain, "beside", text))
            continue
        able = able_nodes[one[0]] | able_nodes[other[0]]
        if both := pins[one[0]] & pins[other[0]]:
            why = f"both are bound to node {min(both)}"
        elif len(able) == 1 < len(nodes):
            needs = [f"{each} needs {known[each].on}" for each in pair if required_capability(known[each].on)]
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
    return {node for each in group if (node := pin(known[each])) is not None}


def _able(known: Known, group: Sequence[str], nodes: Collection[int], holders: Holders) -> set[int]:
    """The nodes that meet all requirements of a group."""
    able = set(nodes)
    for each in group:
        able &= set(holders.get(required_capability(known[each].on), ())) or able
    return able & _pins(known, group) if _pins(known, group) else able


def _chain(known: Known, start: str, end: str) -> list[str]:
    """The shortest chain of services between two services of a group that share a node."""
    towards = _reachable(_partners(known), end)
    chain = [start]
    while chain[-1] != end:
        chain.append(towards[chain[-1]])
    return chain
