"""Previews: ports at which the proxy of a local cluster serves its domains without DNS and without TLS."""

import zlib
from collections.abc import Sequence

from .cluster import ClusterSpec
from .routes import Route, names_of, routes_of
from .service import Service, ip_of

_FIRST_PORT = 18000
_PORTS = 1000


def preview_ports(spec: ClusterSpec, routes: Sequence[Route]) -> dict[str, int]:
    """The port of each name.  It follows from the name, so that it stays when others come and go."""
    ports: dict[str, int] = {}
    for name in names_of(routes) if spec.provider == "local" else ():
        port = _FIRST_PORT + zlib.crc32(name.encode()) % _PORTS
        while port in ports.values():
            port += 1
        ports[name] = port
    return ports


def preview_url(spec: ClusterSpec, service: Service, node_address: str) -> str:
    """The URL of a service's preview, at the proxy's address or else at a node's; empty if it has none."""
    ports = preview_ports(spec, routes_of(spec.services))
    host = ip_of(spec.proxy_ip) or node_address
    for route in routes_of([service]):
        if host and route.name in ports:
            return f"http://{host}:{ports[route.name]}{route.prefix}"
    return ""
