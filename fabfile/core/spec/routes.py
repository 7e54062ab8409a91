"""The names and paths by which the proxy finds services."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Final

from ..contract import DATABASE_PEERS_PORT, DEPOT_PORT
from ..errors import Problem, named
from .service import Service, node_port

# The proxy's ports on every node.
HTTP: Final = 80
HTTPS: Final = 443
PEERS: Final = 12443
DATABASE_PEERS: Final = DATABASE_PEERS_PORT
METRICS: Final = 9101
# Where nodes fetch releases, routes and certificates from each other.
DEPOT: Final = DEPOT_PORT


@dataclass(frozen=True)
class Wait:
    """How long a request may wait for a copy and for databases.  Ids of other services are ignored."""

    seconds: int = Service.max_wait
    databases: tuple[str, ...] = ()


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

    def __str__(self) -> str:
        return self.name + self.prefix


def routes_of(services: Iterable[Service]) -> list[Route]:
    """The routes of those services, in the order of their domains, then their redirections."""
    routes = []
    for service in services:
        for domain in service.domains:
            name, slash, path = domain.partition("/")
            prefix = (slash + path).rstrip("/")
            routes.append(Route(name.lower(), prefix, service.id, service.sticky, wait=_wait(service)))
        if target := _main_name(service):
            routes += [Route(name.lower(), "", service.id, redirect=target) for name in service.redirect_from]
    return routes


def _wait(service: Service) -> Wait:
    if service.works_without_database or not service.max_wait:
        return Wait(service.max_wait)
    needed = {service.database.partition("/")[0], *service.depends_on} - {""}
    return Wait(service.max_wait, tuple(sorted(needed)))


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
        for name in ("port", "drain_timeout", "sticky", "redirect_from", "max_wait", "works_without_database")
        if getattr(service, name) != getattr(Service, name)
    ]


def _redirection_problems(service: Service) -> list[Problem]:
    target = _main_name(service)
    if service.redirect_from and not target:
        text = f"needs a target: add a name without * to {named('domains')}"
    elif target in [name.lower() for name in service.redirect_from]:
        text = f"would redirect {target} to itself: remove that name"
    else:
        return []
    return [Problem(service.id, "redirect_from", f"{named('redirect_from')} {text}")]
