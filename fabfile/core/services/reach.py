"""What the services of an application may use of others: only what their files allow."""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import combinations, product

from ..errors import Problem, named
from ..releases.secrets import database_name
from ..spec import mounts, published, references
from ..spec.application import described
from ..spec.cluster import ClusterSpec
from ..spec.database import Database
from ..spec.redis import Redis
from ..spec.routes import names_of, routes_of
from ..spec.service import Service, database_of, redis_ids
from ..spec.service_options import RELATIONS
from . import node_ports
from .node_ports import Claim


def owners(spec: ClusterSpec, entry_id: str) -> list[str]:
    """The owners whose containers may connect to an entry: its own, and those that it allows."""
    guests = {owner for target, owner in spec.allowed if target.partition("/")[0] == entry_id}
    return sorted({spec.owner(entry_id), *guests})


def problems(spec: ClusterSpec, saved: ClusterSpec) -> list[Problem]:
    """The problems between owners.  Of two services that conflict, the later one has the problem.

    Ports that collide in the `saved` specification do not count: they would block every other application.
    """
    if not spec.applications:
        return []
    conflicts: list[Problem] = []
    for service in spec.services:
        conflicts += _reference_problems(spec, service)
        conflicts += _volume_problems(spec, service)
    collisions = list(_port_problems(spec))
    if collisions:
        by_id = {service.id: service for service in saved.services}
        before = [by_id[service.id] for service in spec.services if service.id in by_id]
        known = set(_port_problems(replace(saved, services=tuple(before))))
        collisions = [problem for problem in collisions if problem not in known]
    return [*conflicts, *_domain_problems(spec), *collisions]


def _references(spec: ClusterSpec, service: Service) -> Iterator[tuple[str, str]]:
    """Each field of a service that names an entry, with its id.  A database is `ID/NAME`."""
    for field in RELATIONS:
        yield from ((field, other) for other in getattr(service, field))
    yield from (("redis", other) for other in redis_ids(service))
    yield from (("links", other) for other, _ in published.links(service.links))
    yield from (("reaches", other) for other in service.reaches)
    yield from (("env_from", other) for other in references.addressed(service.env_from))
    if server := spec.database(database_of(service)):
        yield "database", f"{server.id}/{database_name(service, server)}"


def _reference_problems(spec: ClusterSpec, service: Service) -> Iterator[Problem]:
    owner = spec.owner(service.id)
    for field, target in _references(spec, service):
        entry_id = target.partition("/")[0]
        if entry_id not in spec.ids or spec.owner(entry_id) == owner:
            continue
        is_allowed = owner in owners(spec, entry_id)
        if field == "database":
            is_allowed = (target, owner) in spec.allowed or (entry_id, owner) in spec.allowed
        if not is_allowed:
            text = f"names {target}, which belongs to {described(spec.owner(entry_id))}"
            yield Problem(service.id, field, f"{named(field)} {text}. {_remedy(spec, target, owner)}")

    if spec.service(service.extends) and spec.owner(service.extends) != owner:
        text = f"names {service.extends}, which belongs to {described(spec.owner(service.extends))}"
        yield Problem(service.id, "extends", f"{named('extends')} {text}. Keep both in one file")


def _remedy(spec: ClusterSpec, target: str, guest: str) -> str:
    application = spec.application(spec.owner(target.partition("/")[0]))
    as_written = target.removeprefix(application.prefix) if application else target
    return f"To permit that, its file needs 'allow: {{{as_written}: [{guest}]}}'"


def _volume_problems(spec: ClusterSpec, service: Service) -> Iterator[Problem]:
    for name in dict.fromkeys(mounts.parse(text).volume for text in service.volumes):
        if spec.volume(name) and spec.volume_owner(name) != spec.owner(service.id):
            text = f"names {name}, which belongs to {described(spec.volume_owner(name))}"
            remedy = "Keep a volume and its services in one file"
            yield Problem(service.id, "volumes", f"{named('volumes')} {text}. {remedy}")


def _strangers(spec: ClusterSpec, services: Sequence[Service]) -> Iterator[tuple[Service, Service]]:
    """Each pair of services with different owners, in their order."""
    for first, later in combinations(services, 2):
        if spec.owner(first.id) != spec.owner(later.id):
            yield first, later


def _domain_problems(spec: ClusterSpec) -> Iterator[Problem]:
    """A path takes requests away from the service that has the rest of its name."""
    names = {service.id: names_of(routes_of([service])) for service in spec.services}
    users = Counter(name for own_names in names.values() for name in own_names)
    sharing = [service for service in spec.services if any(users[name] > 1 for name in names[service.id])]
    for first, later in _strangers(spec, sharing):
        guest = spec.owner(later.id)
        if guest in owners(spec, first.id) or spec.owner(first.id) in owners(spec, later.id):
            continue
        taken = routes_of([first])
        for route in routes_of([later]):
            has_name = route.name in [other.name for other in taken]
            is_duplicate = str(route) in map(str, taken)  # routes.problems() has those
            if has_name and not is_duplicate:
                text = f"{route.name} belongs to {first.id} of {described(spec.owner(first.id))}"
                yield Problem(
                    later.id, "domains", f"{named('domains')}: {text}. {_remedy(spec, first.id, guest)}"
                )


def _port_problems(spec: ClusterSpec) -> Iterator[Problem]:
    """The ports that entries of two owners need.  Any two services may come to share a node."""
    servers: list[Database | Redis] = [*spec.databases, *spec.redis]
    holders = [
        (server.id, node_ports.tcp("port", port))
        for server in servers
        for port in (server.port, server.endpoint[1])
    ]
    for service in spec.services:
        owner = spec.owner(service.id)
        claims = node_ports.claims(service)
        reported = set()
        for claim, (holder, held) in product(claims, holders):
            if not claim.overlaps(held) or spec.owner(holder) == owner:
                continue
            port = max(claim.ports.first, held.ports.first)
            if port not in reported and _is_conflict(spec, service, claim, holder, held):
                text = f"{port} belongs to {holder} of {described(spec.owner(holder))}: choose another one"
                if service.domains:
                    text += f", or set {named('port')} to auto"
                separator = " " if claim.field == "port" else ": port "
                yield Problem(service.id, claim.field, named(claim.field) + separator + text)
            reported.add(port)
        holders += [(service.id, claim) for claim in claims]


def _is_conflict(spec: ClusterSpec, service: Service, claim: Claim, holder: str, held: Claim) -> bool:
    """Whether two claims of one port are a problem that no check of the whole cluster reports."""
    other = spec.service(holder)
    if other is None:
        # A probe may wait for a server, and streams.server_problems() has the published ports.
        return not (claim.field in ("ready", "health") or claim.is_public)
    fields = {claim.field, held.field}
    if claim.is_public or held.is_public:  # streams.problems()
        return not fields <= {"port", "expose", "publish"}
    return not (fields == {"port"} and service.copies and other.copies)  # routes.problems()
