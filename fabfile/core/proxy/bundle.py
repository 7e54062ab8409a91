"""The bundle: all files of the nodes' proxies, as one document.

node/proxy/sync.py fetches it, so a node that was off catches up by itself.
"""

import base64
import hmac
import json
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Final, NamedTuple

from ...node.shared.contract import CONTAINERS_PREFIX, HEALTH_PATH, PROXY_DOCUMENT
from ..errors import Problem, named
from ..metrics import access
from ..pacemaker.addresses import bracketed
from ..services import reach
from ..spec import routes as ports
from ..spec import streams
from ..spec.application import CLUSTER
from ..spec.cluster import ClusterSpec
from ..spec.database import PORT
from ..spec.node import Node
from ..spec.previews import preview_ports
from ..spec.proxy import trusted
from ..spec.redis import USUAL_PORT
from ..spec.routes import GUARDS, Guard, Route, Wait, file_stem, is_wildcard, names_of
from ..spec.service import Service, node_port
from ..templates import render as render_template
from ..templates import text
from . import acme

FILE: Final = PROXY_DOCUMENT
# The bundle of a cluster without a proxy.
EMPTY: Final = b"{}"
# The name in the certificate by which the proxies know each other.
PEER_NAME: Final = "proxy.invalid"
# The number of trusted proxies that a request may pass in a row.
_TRUSTED_HOPS: Final = 3
# The requests for one service that may wait on one node.
MOST_WAITING: Final = 500


@dataclass(frozen=True, kw_only=True)
class Credentials:
    """What the cluster's folder keeps for the proxy.  Certificates are PEM texts.

    authority   the cluster's own, without its key
    peer        that of the proxies, with its key
    served      the one for each name, with its key; for those in `ordered` only until theirs has arrived
    thumbprint  of the key of the ACME account
    redis       the password of services for each Redis
    logins      the container logins of each database that has some, in the form of logins.py
    passwords   the value of each secret that a `password` names
    pages       the text of each error page, by its version
    """

    authority: bytes
    peer: bytes = field(repr=False)
    served: Mapping[str, bytes] = field(repr=False)
    ordered: Sequence[str] = ()
    thumbprint: str = ""
    redis: Mapping[str, str] = field(default_factory=dict, repr=False)
    logins: Mapping[str, str] = field(default_factory=dict, repr=False)
    passwords: Mapping[str, str] = field(default_factory=dict, repr=False)
    pages: Mapping[str, str] = field(default_factory=dict, repr=False)


class _Login(NamedTuple):
    """How HAProxy recognizes a login without having it: by its HMAC in hex, with a key in Base64."""

    key: str
    digest: str


def render(spec: ClusterSpec, routes: Sequence[Route], nodes: Sequence[Node], keys: Credentials) -> bytes:
    """The bundle for those routes and nodes."""
    files = {"authority.crt": keys.authority.decode(), "peer.pem": keys.peer.decode()}
    candidates = {}
    for name in names_of(routes):
        own = f"name-{file_stem(name)}.pem"
        files[own] = keys.served[name].decode()
        candidates[name] = [acme.file_name(spec, name), own] if name in keys.ordered else [own]

    files |= _files_for_containers(spec)
    if routes:
        files["wait.lua"] = text("proxy/wait.lua")
    files |= {_page_file(version): page for version, page in keys.pages.items()}

    hosts: dict[str, str] = {}
    for route in sorted(routes, key=lambda route: is_wildcard(route.name)):
        if not route.redirect:
            hosts.setdefault(route.service, _example_of(route.name))
    document = {
        "configurations": {node.name: _configuration(spec, routes, nodes, node, keys) for node in nodes},
        "files": files,
        "certificates": candidates,
        "hosts": hosts,
        "routes": described(routes),
    }
    return json.dumps(document, sort_keys=True).encode()


def _files_for_containers(spec: ClusterSpec) -> dict[str, str]:
    carried = streams.of(spec.services)
    if not carried.has_containers:
        return {}
    files = {name: text(f"proxy/{name}") for name in ("redis-login.lua", "postgresql-login.lua")}
    files["hosts"] = _hosts(spec, CLUSTER)
    for application in spec.applications:
        hosts = _hosts(spec, application.name)
        files |= {f"hosts.{name}": hosts for name in application.ids if name in carried.containers}
    return files


def _hosts(spec: ClusterSpec, owner: str) -> str:
    """The hosts(5) of an owner's containers.  The names in its own file hide the ids of others."""
    addresses = {name: ip for name, ip in _addresses(spec).items() if owner in reach.owners(spec, name)}
    names = dict(addresses)
    if application := spec.application(owner):
        own_ids = [name for name in addresses if name in application.ids]
        names |= {name.removeprefix(application.prefix): addresses[name] for name in own_ids}

    own_services = [service for service in spec.services if spec.owner(service.id) == owner]
    for alias, target in sorted(streams.of(own_services).aliases):
        if target in addresses:
            names[alias] = addresses[target]
    return "".join(f"{address} {name}\n" for name, address in names.items())


def _sources(spec: ClusterSpec) -> dict[str, list[str]]:
    """The source addresses of the containers of each owner that has some; none without applications."""
    sources: dict[str, list[str]] = {}
    if spec.applications:
        for name, source in sorted(streams.of(spec.services).containers.items()):
            sources.setdefault(spec.owner(name), []).append(source)
    return sources


def _addresses(spec: ClusterSpec) -> dict[str, str]:
    servers = [*spec.database_ids, *spec.redis_ids]
    return streams.addresses([*streams.of(spec.services).ports, *servers])


def wildcard_problems(spec: ClusterSpec, routes: Sequence[Route]) -> list[Problem]:
    """The wildcards for which the cluster would have to order a certificate without access to DNS."""
    if not spec.acme or spec.certificates:
        return []
    remedy = f"Add {named('dns')}, name your own certificate in {named('certificates')}, or list each name"
    return [
        Problem(route.service, "domains", f"{named('domains')}: ACME cannot certify {route.name}. {remedy}")
        for route in routes
        if is_wildcard(route.name) and not spec.dns.covers(route.name)
    ]


def open_port_problems(spec: ClusterSpec, services: Sequence[Service]) -> list[Problem]:
    """The guarded services that strangers could reach at their port, since the firewall leaves that open."""
    switched_off = [name for name in ("firewall", "close_ports") if getattr(spec, name) is False]
    if spec.provider != "adhoc" or not switched_off:
        return []
    remedy = f"Switch {named(switched_off[0])} on, or run the service as a container"
    return [
        Problem(service.id, name, f"{named(name)} cannot guard port {service.port} of the nodes. {remedy}")
        for service in filter(node_port, services)
        for name in GUARDS
        if getattr(service, name)
    ]


def _example_of(name: str) -> str:
    """The name itself, or one that a wildcard matches."""
    return name.replace("*", "any")


def described(routes: Sequence[Route]) -> list[str]:
    """The routes as a node reports them."""
    return sorted(f"{route} {route.service}" for route in routes)


def _configuration(
    spec: ClusterSpec, routes: Sequence[Route], nodes: Sequence[Node], node: Node, keys: Credentials
) -> str:
    """The haproxy.cfg of a node."""
    # A login goes through the proxy of the primary's node, since that way is encrypted.
    tunnelled = [database for database in spec.databases if not database.ip or database.id in keys.logins]
    place = nodes.index(node)
    guards = _guards(routes)
    return render_template(
        "proxy/haproxy.cfg.j2",
        node=node.name,
        peers={peer.name: f"{bracketed(peer.address)}:{ports.PEERS}" for peer in nodes},
        nearest_first=[peer.name for peer in (*nodes[place:], *nodes[:place])],
        peer_name=PEER_NAME,
        routes=sorted(routes, key=_precedence),
        names=names_of(routes),
        services=_waits(routes, [database.id for database in tunnelled]),
        guards=guards,
        passwords={name: _login(guard, keys) for name, guard in guards.items()},
        pages={name: _page_file(guard.page) for name, guard in guards.items() if guard.page in keys.pages},
        containers_prefix=CONTAINERS_PREFIX,
        most_waiting=MOST_WAITING,
        sticky={route.service for route in routes if route.sticky},
        trusted=trusted(spec.trusted_proxies),
        trusted_hops=_TRUSTED_HOPS,
        ports={
            "http": ports.HTTP,
            "https": ports.HTTPS,
            "peers": ports.PEERS,
            "databases": ports.DATABASE_PEERS,
            "tunnel_end": ports.TUNNEL_END,
        },
        databases=[*tunnelled, *spec.redis],
        local_servers={
            **{database.id: f"127.0.0.1:{database.port}" for database in tunnelled},
            **{redis.id: f"unix@{redis.socket}" for redis in spec.redis},
        },
        database_peers={peer.name: f"{bracketed(peer.address)}:{ports.DATABASE_PEERS}" for peer in nodes},
        streams=streams.of(spec.services),
        redis_passwords=keys.redis,
        container_logins=keys.logins,
        addresses=_addresses(spec),
        sources=_sources(spec),
        owner_of=spec.owner,
        admitted=partial(reach.owners, spec),
        usual_ports={
            **{database.id: f"{PORT} {database.port}" for database in spec.databases},
            **{redis.id: USUAL_PORT for redis in spec.redis},
        },
        addressed_databases={
            database.id: f"{bracketed(database.ip)}:{database.port}"
            for database in spec.databases
            if database not in tunnelled
        },
        previews=[(_example_of(name), port) for name, port in preview_ports(spec, routes).items()],
        health_path=HEALTH_PATH,
        thumbprint=keys.thumbprint,
        metrics=f"{bracketed(access.listening_address(spec, node))}:{ports.METRICS}" if spec.metrics else "",
        metrics_clients=access.clients(spec, nodes),
    )


def _waits(routes: Sequence[Route], watched: Collection[str]) -> dict[str, Wait]:
    """How the requests of each service wait.  `watched`: the databases whose primary the proxy knows."""
    waits: dict[str, Wait] = {}
    for route in sorted(routes, key=lambda route: route.service):
        databases = tuple(database for database in route.wait.databases if database in watched)
        waits.setdefault(route.service, replace(route.wait, databases=databases))
    return waits


def _guards(routes: Sequence[Route]) -> dict[str, Guard]:
    """The guard of each service.  During a change, its first route has the wanted one."""
    return {route.service: route.guard for route in reversed(routes)}


def _login(guard: Guard, keys: Credentials) -> _Login | None:
    if guard.password not in keys.passwords:
        return None
    key = hmac.digest(keys.peer, guard.password.encode(), "sha256")
    digest = hmac.digest(key, keys.passwords[guard.password].encode(), "sha256")
    return _Login(base64.b64encode(key).decode(), digest.hex().upper())


def _page_file(version: str) -> str:
    return f"error-{version}.html"


def _precedence(route: Route) -> tuple[bool, str, int, str]:
    """The first route that matches wins: a name before a wildcard, then the longest path."""
    return is_wildcard(route.name), route.name, -len(route.prefix), route.prefix


def listening_ports(spec: ClusterSpec, routes: Sequence[Route]) -> list[int]:
    """The TCP ports that the proxy needs on every node."""
    if not is_needed(spec, routes):
        return []
    listening = [ports.PEERS]
    if routes:
        listening += [ports.HTTP, ports.HTTPS, *preview_ports(spec, routes).values()]
    if carried := streams.of(spec.services):
        listening += [ports.TUNNEL_END, *carried.published]
    if spec.proxies_tcp:
        listening += [ports.DATABASE_PEERS, *(server.endpoint[1] for server in spec.proxied_servers)]
    if spec.metrics:
        listening.append(ports.METRICS)
    return listening


def is_needed(spec: ClusterSpec, routes: Sequence[Route]) -> bool:
    """Whether a cluster with those routes has a proxy."""
    return bool(routes) or spec.proxies_tcp


def public_ports(spec: ClusterSpec, routes: Sequence[Route]) -> list[int]:
    """The ports at which anybody is to reach the proxy."""
    web = [ports.HTTP, ports.HTTPS] if routes else []
    return [*web, *sorted(streams.of(spec.services).published)]
