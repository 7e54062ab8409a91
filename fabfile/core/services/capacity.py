"""Services that can never all run: too many that may not share a node, or too long for Pacemaker."""

import bz2
import xml.etree.ElementTree as ET
from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import combinations, islice

from ...node.shared import words
from .. import limits
from ..errors import Problem, named, shown
from ..pacemaker import cib
from ..pacemaker.addresses import binds
from ..pacemaker.cib import service_resource
from ..spec import copies, routes, streams
from ..spec.placeholders import WIDEST, fill
from ..spec.relations import MOST_CONFLICTS, Known, distinct, of_last, pin, set_problems
from ..spec.service import Service, validate
from ..spec.types import Holders

# The number of sets of mutually exclusive services that are checked.  Beyond that the cluster itself leaves a
# service stopped.
CLIQUES = 5000
# The bytes of a message between Pacemaker's daemons, compressed by bzip2: PCMK_ipc_buffer is 128 KiB by
# default, and a message contains more than services.  A longer message of the scheduler terminates Pacemaker.
MESSAGE = 100_000
# The minimum length of a service as XML, in bytes, to be checked: a thousand shorter ones fit.
_LONG = 2000
# The number of compressions that estimate the length of a message with more copies: bzip2 is slow.
_COPIES = 5


def wish_problems(
    services: Sequence[Service],
    nodes: Collection[int],
    holders: Holders | None = None,
    databases: Collection[str] = (),
    redis: Collection[str] = (),
    size: int = 0,
) -> list[Problem]:
    """The problems of services that are to be added, by themselves and together; `nodes`: indexes.

    Too many or too long services are no problem of an existing specification, which must remain repairable.
    `size`: the number of nodes, if `nodes` are only the indexes that they may have.
    """
    problems = set_problems(services, nodes, holders, databases, redis)
    problems += routes.problems(services)
    problems += streams.problems(services)
    problems += streams.link_problems(services, [*databases, *redis])
    problems += streams.reach_problems(services, [*databases, *redis])
    if len(nodes) > 1:  # on one node each pair is a problem already
        problems += crowd_problems(services, len(nodes))
    sound = [service for service in services if not validate(service, nodes)]
    problems += [problem for service in sound for problem in length_problems(service)]
    problems += [problem for service in sound for problem in _listening_problems(service)]
    problems += [problem for service in sound for problem in copies.problems(service, nodes, holders)]
    return problems or (message_problems(services, size or len(nodes)) if sound == list(services) else [])


def _listening_problems(service: Service) -> list[Problem]:
    """The problem of copies that would bind to an address that only one of their nodes has."""
    if service.copies in ("", "promotable") or not service.address or not binds(service):
        return []
    text = (
        f"only one of its copies has its {named('address')} at a time, so they cannot bind to it. Let them"
        " listen on all addresses (0.0.0.0), and leave ADDRESS out of its options"
    )
    return [Problem(service.id, "address", text)]


def length_problems(service: Service) -> list[Problem]:
    """The options of a service that are too long for Linux, but otherwise valid."""
    problems = []
    for field in ("cwd", "pidfile", "log"):
        value = getattr(service, field)
        if value and not limits.is_path(fill(value, WIDEST)):
            text = (
                f"{named(field)} must be a path of at most {limits.PATH} bytes, with names of at most"
                f" {limits.NAME}, got {shown(value)}"
            )
            problems.append(Problem(service.id, field, text))
    # The texts that are passed as one argument or variable each
    passed = {}
    for field in ("command", "ready", "health"):
        value = getattr(service, field)
        # systemd-run(1) gets each dollar sign twice.
        each = (fill(word, WIDEST).replace("$", "$$") for word in words.split(value))
        passed[field] = [cib.encode(value), *each]
    # The agent hands variables to a probe as one text, quoted.
    pairs = (f" '{name}={value}'" for name, value in service.env)
    passed["env"] = [cib.variables(service.env), "".join(pairs).replace("'", r"'\''")]
    for field, texts in passed.items():
        longest = max(len(text.encode()) for text in texts)
        if longest > limits.STRING:
            text = (
                f"{named(field)} is too long: it needs {longest} bytes as an argument or variable, but Linux"
                f" allows only {limits.STRING}. Move long texts to a file on the nodes"
            )
            problems.append(Problem(service.id, field, text))
    return problems


def message_problems(services: Sequence[Service], size: int) -> list[Problem]:
    """The problem of the longest service if the plan to start all of them is too long for Pacemaker.

    The plan repeats a service's parameters for each operation: a probe on every node, a start, a monitor.
    """
    texts = {service.id: ET.tostring(service_resource(service)) for service in services}
    once = b"".join(text for text in texts.values() if len(text) > _LONG)
    copies = size + 2
    if len(once) * copies <= MESSAGE:
        return []
    compressor, length, most = bz2.BZ2Compressor(), 0, MESSAGE * _COPIES / copies
    for _ in range(_COPIES):
        length += len(compressor.compress(once))
        if length > most:
            break
    if length + len(compressor.flush()) <= most:
        return []
    text = (
        f"together the services are too long for Pacemaker, whose messages have at most {MESSAGE} bytes when"
        " compressed. Move long texts to files on the nodes; this service is the longest"
    )
    return [Problem(max(texts, key=lambda each: len(texts[each])), "", text)]


def crowd_problems(services: Sequence[Service], size: int) -> list[Problem]:
    """A problem for each set of more than `size` services, or groups, that must all run apart."""
    known = {service.id: service for service in services}
    problems = []
    for crowd in crowds(services, size):
        names = [" with ".join(group) for group in crowd]
        ids = [service_id for group in crowd for service_id in group]
        kept = [f"{each} is bound to node {known[each].on}" for each in ids if pin(known[each]) is not None]
        why = f" ({', '.join(kept)})" if len(kept) > 1 else ""
        text = (
            f"{', '.join(names[:-1])} and {names[-1]} can never all run: each needs a node of its own"
            f"{why}, and the number of nodes is {size}. Leave one of them out"
        )
        problems.append(of_last(known, ids, "apart_from", text))
    return problems


def crowds(services: Sequence[Service], size: int) -> Iterator[list[list[str]]]:
    """Sets of more than `size` groups that must all run apart.  A group has the ids that share a node."""
    known = {service.id: service for service in services}
    together = [sorted(group) for group in distinct(known)]
    if len(together) <= size:
        return
    apart = _apart(known, together)
    left = set(apart)
    for _ in range(MOST_CONFLICTS):
        left = _crowded(apart, left, size)
        cliques = islice(_cliques(apart, left), CLIQUES)
        crowd = sorted(next((clique for clique in cliques if len(clique) > size), []))
        if not crowd:
            return
        yield [together[number] for number in crowd]
        left = left.difference(crowd)


def _crowded(apart: Mapping[int, set[int]], among: set[int], size: int) -> set[int]:
    """The groups that may be in a crowd: each is apart from at least `size` others of them."""
    degree = {group: len(apart[group] & among) for group in among}
    dropped = [group for group in among if degree[group] < size]
    while dropped:
        for other in apart[dropped.pop()] & among:
            degree[other] -= 1
            if degree[other] == size - 1:
                dropped.append(other)
    return {group for group in among if degree[group] >= size}


def _apart(known: Known, together: Sequence[Sequence[str]]) -> dict[int, set[int]]:
    """For each group, the groups that never share its node: by a relation, or bound to different nodes."""
    number = {each: index for index, group in enumerate(together) for each in group}
    pairs = [
        (number[service.id], number[other])
        for service in known.values()
        for other in service.apart_from
        if other in known
    ]
    apart: dict[int, set[int]] = {index: set() for index in range(len(together))}
    for one, other in pairs:
        if one != other:
            apart[one].add(other)
            apart[other].add(one)

    # Groups on different nodes fit, so they matter only together with an unbound group that avoids them.
    pins = {number[each]: pin(service) for each, service in known.items() if pin(service) is not None}
    for unbound in apart.keys() - pins.keys():
        avoided = [group for group in apart[unbound] if group in pins]
        for one, other in islice(combinations(avoided, 2), CLIQUES):
            if pins[one] != pins[other]:
                apart[one].add(other)
                apart[other].add(one)
    return apart


def _cliques(apart: Mapping[int, set[int]], among: set[int]) -> Iterator[list[int]]:
    """Every maximal set of groups that are all apart.  Bron and Kerbosch, CACM 16 (1973), with a pivot."""
    waiting: list[tuple[list[int], set[int], set[int]]] = [([], set(among), set())]
    while waiting:
        found, rest, seen = waiting.pop()
        if not rest:
            if not seen:
                yield found
            continue
        pivot = max(rest | seen, key=lambda each: len(apart[each] & rest))
        for each in rest - apart[pivot]:
            waiting.append(([*found, each], rest & apart[each], seen & apart[each]))
            rest.remove(each)
            seen.add(each)
