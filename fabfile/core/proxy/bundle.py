"""The bundle: all files of the nodes' proxies, as one file on the Puppet master.

sirikata_node/proxy/sync.py fetches it, so a node that was off catches up by itself.
"""

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from ..metrics import access
from ..pacemaker.addresses import bracketed
from ..spec import routes as ports
from ..spec.cluster import ClusterSpec
from ..spec.node import Node
from ..spec.previews import preview_ports
from ..spec.routes import Route, names_of
from ..templates import render as render_template
from . import acme

FILE: Final = "proxy.json"
# The bundle of a cluster without a proxy.
EMPTY: Final = b"{}"
HEALTH_PATH: Final = "/.well-known/sirikata-cluster/health"
# The name in the certificate by which the proxies know each other.
PEER_NAME: Final = "proxy.invalid"


@dataclass(frozen=True, kw_only=True)
class Credentials:
    """Certificates as PEM texts.

    authority   the cluster's own, without its key
    peer        that of the proxies, with its key
    served      the one for each name, with its key; for those in `ordered` only until theirs has arrived
    thumbprint  of the key of the ACME account
    """

    authority: bytes
    peer: bytes = field(repr=False)
    served: Mapping[str, bytes] = field(repr=False)
    ordered: Sequence[str] = ()
    thumbprint: str = ""


def render(spec: ClusterSpec, routes: Sequence[Route], nodes: Sequence[Node], keys: Credentials) -> bytes:
    """The bundle for those routes and nodes."""
    files = {"authority.crt": keys.authority.decode(), "peer.pem": keys.peer.decode()}
    candidates = {}
    for name in names_of(routes):
        own = f"name-{name}.pem"
        files[own] = keys.served[name].decode()
        candidates[name] = [acme.file_name(spec, name), own] if name in keys.ordered else [own]

    hosts: dict[str, str] = {}
    for route in routes:
        hosts.setdefault(route.service, route.name)
    document = {
        "configurations": {
            node.name: configuration(spec, routes, nodes, node, keys.thumbprint) for node in nodes
        },
        "files": files,
        "certificates": candidates,
        "hosts": hosts,
        "routes": described(routes),
    }
    return json.dumps(document, sort_keys=True).encode()


def described(routes: Sequence[Route]) -> list[str]:
    """The routes as a node reports them."""
    return sorted(f"{route} {route.service}" for route in routes)


def configuration(
    spec: ClusterSpec, routes: Sequence[Route], nodes: Sequence[Node], node: Node, thumbprint: str = ""
) -> str:
    """The haproxy.cfg of a node."""
    return render_template(
        "proxy/haproxy.cfg.j2",
        node=node.name,
        peers={peer.name: f"{bracketed(peer.address)}:{ports.PEERS}" for peer in nodes},
        peer_name=PEER_NAME,
        # The first one that matches wins.
        routes=sorted(routes, key=lambda route: (route.name, -len(route.prefix), route.prefix)),
        names=names_of(routes),
        services=sorted({route.service for route in routes}),
        ports={
            "http": ports.HTTP,
            "https": ports.HTTPS,
            "peers": ports.PEERS,
            "databases": ports.DATABASE_PEERS,
        },
        databases=spec.proxied_databases,
        database_peers={peer.name: f"{bracketed(peer.address)}:{ports.DATABASE_PEERS}" for peer in nodes},
        previews=preview_ports(spec, routes),
        health_path=HEALTH_PATH,
        thumbprint=thumbprint,
        metrics=f"{bracketed(access.listening_address(spec, node))}:{ports.METRICS}" if spec.metrics else "",
        metrics_clients=access.clients(spec, nodes),
    )


def listening_ports(spec: ClusterSpec, routes: Sequence[Route]) -> list[int]:
    """The TCP ports that the proxy needs on every node."""
    if not is_needed(spec, routes):
        return []
    listening = [ports.PEERS]
    if routes:
        listening += [ports.HTTP, ports.HTTPS, *preview_ports(spec, routes).values()]
    if spec.proxied_databases:
        listening += [ports.DATABASE_PEERS, *(database.endpoint[1] for database in spec.proxied_databases)]
    if spec.metrics:
        listening.append(ports.METRICS)
    return listening


def is_needed(spec: ClusterSpec, routes: Sequence[Route]) -> bool:
    """Whether a cluster with those routes has a proxy."""
    return bool(routes or spec.proxied_databases)
