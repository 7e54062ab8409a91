"""The names and paths by which the proxy finds services."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Final

from ..errors import Problem, named
from .service import Service

# The proxy's ports on every node.
HTTP: Final = 80
HTTPS: Final = 443
PEERS: Final = 12443
DATABASE_PEERS: Final = 12444
METRICS: Final = 9101


@dataclass(frozen=True)
class Route:
    """The requests for a name, in lower case, whose path is `prefix` or below it; empty: any path."""

    name: str
    prefix: str
    service: str

    def __str__(self) -> str:
        return self.name + self.prefix


def routes_of(services: Iterable[Service]) -> list[Route]:
    """The routes of those services, in the order of their domains."""
    routes = []
    for service in services:
        for domain in service.domains:
            name, slash, path = domain.partition("/")
            routes.append(Route(name.lower(), (slash + path).rstrip("/"), service.id))
    return routes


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
            text = f"{owner} has {route} already. Choose another name, or a path such as {route}/api"
            found.append(Problem(route.service, "domains", f"{named('domains')}: {text}"))
        owners.setdefault(str(route), route.service)

    everywhere: dict[int, str] = {}
    for service in services:
        if service.port and service.copies and everywhere.setdefault(service.port, service.id) != service.id:
            text = f"{service.port} belongs to {everywhere[service.port]} on every node: choose another one"
            found.append(Problem(service.id, "port", f"{named('port')} {text}"))
    return found


def _incomplete(service: Service) -> list[Problem]:
    if service.domains and not service.port:
        text = (
            f"{named('domains')} needs {named('port')}, the port at which the service answers HTTP requests"
        )
        return [Problem(service.id, "domains", text)]
    return [
        Problem(service.id, name, f"{named(name)} is for the proxy: add {named('domains')}, or leave it out")
        for name in ("port", "drain_timeout")
        if getattr(service, name) and not service.domains
    ]
