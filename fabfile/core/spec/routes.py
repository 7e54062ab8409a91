"""The names and paths by which the proxy finds services."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Final

from ...node.shared.contract import DATABASE_PEERS_PORT, DEPOT_PORT, PROXY_PEERS_PORT
from ..errors import Problem, named
from . import direct_ports, guards, published
from .service import Service, node_port

# The proxy's ports on every node.
HTTP: Final = 80
HTTPS: Final = 443
PEERS: Final = PROXY_PEERS_PORT
DATABASE_PEERS: Final = DATABASE_PEERS_PORT
TUNNEL_END: Final = 12447  # only on the loopback
METRICS: Final = 9101
# Where nodes fetch releases, routes and certificates from each other, and send their logs.
DEPOT: Final = DEPOT_PORT

GUARDS: Final = ("password", "allow_from", "rate_limit")
# The options that mean nothing without a domain.
_FOR_THE_PROXY: Final = (
    *("port", "drain_timeout", "sticky", "redirect_from", "max_wait", "works_without_database"),
    *(*GUARDS, "error_page"),
)


@dataclass(frozen=True)
class Wait:
    """How long a request may wait for a copy and for databases.  Ids of other services are ignored."""

    seconds: int = Service.max_wait
    databases: tuple[str, ...] = ()


@dataclass(frozen=True)
class Guard:
    """Whom the proxy admits to a service, and what they see while it is away.

    password  the name of the secret with the login; empty: it asks for none
    networks  those of the clients that are allowed; empty: all are
    page      the version of the error page; empty: the proxy's own text
    """

    password: str = ""
    networks: tuple[str, ...] = ()
    limits: tuple[guards.Limit, ...] = ()
    page: str = ""

    @property
    def is_private(self) -> bool:
        return bool(self.password or self.networks)


@dataclass(frozen=True)
class Route:
    """The requests for a name, in lower case, whose path is `prefix` or below it; empty: any path.

    name      may be a wildcard for one label: *.example.org
    sticky    whether a cookie keeps each client with one copy
    redirect  the name to which the proxy sends the clients itself; empty if the service gets the requests
    """

    name: str
    prefix: str
    service: str
    sticky: bool = False
    redirect: str = ""
    wait: Wait = Wait()
    guard: Guard = Guard()

    def __str__(self) -> str:
        return self.name + self.prefix


def routes_of(services: Iterable[Service]) -> list[Route]:
    """The routes of those services, in the order of their domains, then their redirections."""
    routes = []
    for service in services:
        shared = Route("", "", service.id, wait=_wait(service), guard=_guard(service))
        for domain in service.domains:
            name, slash, path = domain.partition("/")
            prefix = (slash + path).rstrip("/")
            routes.append(replace(shared, name=name.lower(), prefix=prefix, sticky=service.sticky))
        if target := _main_name(service):
            routes += [replace(shared, name=name.lower(), redirect=target) for name in service.redirect_from]
    return routes


def _wait(service: Service) -> Wait:
    if service.works_without_database or not service.max_wait:
        return Wait(service.max_wait)
    needed = {service.database.partition("/")[0], *service.depends_on} - {""}
    return Wait(service.max_wait, tuple(sorted(needed)))


def _guard(service: Service) -> Guard:
    networks = guards.networks(service.allow_from)
    return Guard(service.password, networks, guards.limits(service.rate_limit), service.error_page_version)


def file_stem(name: str) -> str:
    """A name as part of a file's.  No name of DNS has an underscore."""
    return name.replace("*", "_")


def is_wildcard(name: str) -> bool:
    return name.startswith("*.")


def _main_name(service: Service) -> str:
    """The first of its names that is no wildcard; empty if it has none."""
    names = [domain.partition("/")[0].lower() for domain in service.domains]
    return next((name for name in names if not is_wildcard(name)), "")


def names_of(routes: Iterable[Route]) -> list[str]:
    """Their names, sorted."""
    return sorted({route.name for route in routes})


def during_change(saved: Sequence[Service], wanted: Sequence[Service]) -> list[Route]:
    """The wanted routes, and those of the saved ones that are still free: the change may yet fail."""
    routes = routes_of(wanted)
    taken = {str(route) for route in routes}
    return routes + [route for route in routes_of(saved) if str(route) not in taken]


def problems(services: Sequence[Service]) -> list[Problem]:
    """Why the proxy could not serve these services."""
    found = [problem for service in services for problem in _incomplete(service)]
    found += [problem for service in services for problem in _ways_around_guard(service, services)]

    owners: dict[str, str] = {}
    for route in routes_of(services):
        if str(route) in owners:
            owner = "it" if owners[str(route)] == route.service else owners[str(route)]
            field = "redirect_from" if route.redirect else "domains"
            remedy = "Keep one of them"
            if not route.redirect:
                remedy = f"Choose another name, or a path such as {route}/api"
            text = f"{named(field)}: {owner} has {route} already. {remedy}"
            found.append(Problem(route.service, field, text))
        owners.setdefault(str(route), route.service)

    everywhere: dict[int, str] = {}
    for service in services:
        if (
            node_port(service)
            and service.copies
            and everywhere.setdefault(service.port, service.id) != service.id
        ):
            text = f"{service.port} belongs to {everywhere[service.port]} on every node: choose another one"
            found.append(Problem(service.id, "port", f"{named('port')} {text}"))
    return found


def _incomplete(service: Service) -> list[Problem]:
    if service.domains and not service.port:
        text = (
            f"{named('domains')} needs {named('port')}, the port at which the service answers HTTP requests"
        )
        return [Problem(service.id, "domains", text)]
    if service.domains:
        return _redirection_problems(service)
    return [
        Problem(service.id, name, f"{named(name)} is for the proxy: add {named('domains')}, or leave it out")
        for name in _FOR_THE_PROXY
        if getattr(service, name) != getattr(Service, name)
    ]


def _ways_around_guard(guarded: Service, services: Sequence[Service]) -> list[Problem]:
    """The options, also of other services, by which visitors would reach a service without its guard."""
    keys = [name for name in GUARDS if getattr(guarded, name)]
    if not keys:
        return []
    guard = named(keys[0])
    found = []
    for name in ("publish", "open_ports", "address"):
        if getattr(guarded, name):
            text = f"{named(name)} would let visitors in without {guard}: keep one of them"
            found.append(Problem(guarded.id, name, text))

    # Any two services may come to share a node.
    port = node_port(guarded)
    for other in services:
        if port and other.id != guarded.id and not other.image:
            for name in _options_that_lead_to(port, other):
                text = f"leads to port {port}, where {guarded.id} is guarded by {guard}: choose another port"
                found.append(Problem(other.id, name, f"{named(name)} {text}"))
    return found


def _options_that_lead_to(port: int, service: Service) -> list[str]:
    leads_there = {
        "port": service.port == port,
        "publish": port in [target for _, target in published.pairs(service.publish)],
        "open_ports": direct_ports.covers(direct_ports.ranges(service.open_ports), "tcp", port),
    }
    return [name for name in leads_there if leads_there[name]]


def _redirection_problems(service: Service) -> list[Problem]:
    target = _main_name(service)
    if service.redirect_from and not target:
        text = f"needs a target: add a name without * to {named('domains')}"
    elif target in [name.lower() for name in service.redirect_from]:
        text = f"would redirect {target} to itself: remove that name"
    else:
        return []
    return [Problem(service.id, "redirect_from", f"{named('redirect_from')} {text}")]
