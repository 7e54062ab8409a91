"""The TCP connections that the proxy carries to services: from published ports, and from containers."""

import zlib
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from ipaddress import IPv4Network
from typing import Final

from ...node.shared.containers import source_address
from ...node.shared.contract import SERVICES_NETWORK
from ..errors import Problem, named, shown
from . import published, routes
from .database import Database
from .redis import Redis
from .service import Service, own_name, redis_ids

# Inside containers, each id has one of these addresses.
_NETWORK: Final = IPv4Network(SERVICES_NETWORK)
_TAKEN: Final = {22: "SSH", routes.HTTP: "HTTP", routes.HTTPS: "HTTPS", 8140: "Puppet"}
# The proxies, etcd, volumes and Redis.
_INTERNAL: Final = range(12379, 12500)
# In `reaches`, in place of any id.
NOTHING: Final = "nothing"


@dataclass(frozen=True)
class Streams:
    """It is false if the proxy carries none.

    ports       those at which each service may be reached, by its id
    open        the ids of the containers that may be reached at any port
    published   the service and its port, for each port of the nodes
    containers  the source address of each container, by its id
    redis_users the source addresses of the containers that name each Redis
    aliases     each further host name, with the id to which it leads
    """

    ports: Mapping[str, frozenset[int]]
    open: frozenset[str]
    published: Mapping[int, tuple[str, int]]
    containers: Mapping[str, str]
    redis_users: Mapping[str, frozenset[str]]
    aliases: frozenset[tuple[str, str]]

    @property
    def has_containers(self) -> bool:
        return bool(self.containers)

    def __bool__(self) -> bool:
        return self.has_containers or bool(self.published)


def of(services: Iterable[Service]) -> Streams:
    """The streams of those services, among which may be several versions of one."""
    services = list(services)
    containers = {service.id: source_address(service.id) for service in services if service.image}
    ports: dict[str, frozenset[int]] = {}
    open_ids = set()
    targets = {}
    for service in services:
        is_open = service.image and not (service.expose or service.schedule or service.run_once)
        if is_open:
            open_ids.add(service.id)
        if is_open or service.publish or (containers and _own_ports(service)):
            ports[service.id] = _own_ports(service).union(ports.get(service.id, ()))
        for public, port in published.pairs(service.publish):
            targets[public] = (service.id, port)
    aliases = frozenset(
        (alias, target) for service in services for target, alias in published.links(service.links)
    )
    return Streams(ports, frozenset(open_ids), targets, containers, _redis_users(services), aliases)


def _redis_users(services: Sequence[Service]) -> dict[str, frozenset[str]]:
    users: dict[str, frozenset[str]] = {}
    for service in services:
        for redis_id in redis_ids(service) if service.image else ():
            users[redis_id] = users.get(redis_id, frozenset()) | {source_address(service.id)}
    return users


def _own_ports(service: Service) -> frozenset[int]:
    ports = [service.port, *published.exposed(service.expose)]
    ports += [port for _, port in published.pairs(service.publish)]
    return frozenset(port for port in ports if port > 0)


def addresses(ids: Iterable[str]) -> dict[str, str]:
    """The address of each id.  It stays when other ids come and go, unless their checksums collide."""
    owners: dict[int, str] = {}
    for name in sorted(set(ids)):
        number = zlib.crc32(name.encode()) % (_NETWORK.num_addresses // 2)
        while number in owners:
            number += 1
        owners[number] = name
    return {name: str(_NETWORK[number]) for number, name in owners.items()}


def problems(services: Sequence[Service]) -> list[Problem]:
    """The problems of published ports that something else has on the nodes."""
    owners = dict.fromkeys(_INTERNAL, "the cluster") | _TAKEN
    for service in services:
        if not service.image:
            owners |= dict.fromkeys(_own_ports(service), service.id)

    found = []
    for service in services:
        for public, _ in published.pairs(service.publish):
            if public in owners:
                found.append(_taken(service, public, owners[public]))
            owners[public] = service.id
    return found


def link_problems(services: Sequence[Service], server_ids: Sequence[str]) -> list[Problem]:
    """The problems of further host names, each of which means the same in all containers of a file."""
    reachable = {*of(services).ports, *server_ids}
    by_prefix: dict[str, dict[str, str]] = {}
    found = []
    for service in services:
        if service.prefix not in by_prefix:
            own_ids = [name for name in reachable if name.startswith(service.prefix)]
            by_prefix[service.prefix] = {own_name(service, name): name for name in own_ids}
        meanings = by_prefix[service.prefix]
        for target, alias in published.links(service.links):
            if target not in reachable:
                text = (
                    f"names {target}, which containers cannot reach. Check that id, and its {named('expose')}"
                )
            elif meanings.setdefault(alias, target) != target:
                text = f"names {alias}, which leads to {meanings[alias]} already: choose another name"
            else:
                continue
            found.append(Problem(service.id, "links", f"{named('links')} {text}"))
    return found


def reach_problems(services: Sequence[Service], server_ids: Sequence[str]) -> list[Problem]:
    """A problem for each unknown id in `reaches`."""
    known = {NOTHING, *server_ids, *(service.id for service in services)}
    found = []
    for service in services:
        for target in service.reaches:
            if target not in known:
                text = f"names {shown(target)}, which is not a service. Correct that id, or leave it out"
                found.append(Problem(service.id, "reaches", f"{named('reaches')} {text}"))
    return found


def server_problems(services: Sequence[Service], servers: Sequence[Database | Redis]) -> list[Problem]:
    """The problems of published ports that a database or a Redis has."""
    owners = {port: server.id for server in servers for port in (server.port, server.endpoint[1])}
    return [
        _taken(service, public, owners[public])
        for service in services
        for public, _ in published.pairs(service.publish)
        if public in owners
    ]


def _taken(service: Service, port: int, owner: str) -> Problem:
    text = f"port {port} of the nodes belongs to {owner}: choose another one"
    return Problem(service.id, "publish", f"{named('publish')}: {text}")
