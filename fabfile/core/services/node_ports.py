"""The ports of a node that the keys of a service name, and the choice of a free one for `port: auto`."""

import re
import zlib
from collections.abc import Sequence
from dataclasses import replace
from itertools import chain
from typing import Final, NamedTuple

from ..errors import Problem, UsageError, named
from ..spec import direct_ports, published
from ..spec.cluster import ClusterSpec
from ..spec.direct_ports import Range
from ..spec.service import UNCHOSEN, Service, node_port

# Above the ports of databases, and below those of outgoing connections (ip(7), ip_local_port_range).
_AUTOMATIC: Final[range] = range(30000, 32768)
# ADDRESS is the node's, unless the service has one of its own.
_THIS_NODE: Final = r"localhost|127\.[0-9.]+|0\.0\.0\.0|\[::1?\]|NODE|FQDN"
_PROBE: Final = r"(?:tcp:|(?:tcp:|http://)(?:%s):)([0-9]{1,5})(?:/.*)?"


class Claim(NamedTuple):
    """Ports that a field names.  `is_public`: the proxy listens there, not the service."""

    field: str
    ports: Range
    is_public: bool = False

    def overlaps(self, other: Claim) -> bool:
        if self.ports.protocol != other.ports.protocol:
            return False
        return self.ports.first <= other.ports.last and other.ports.first <= self.ports.last


def tcp(field: str, port: int, *, is_public: bool = False) -> Claim:
    return Claim(field, Range("tcp", port, port), is_public)


def claims(service: Service) -> list[Claim]:
    """The ports that a service needs on its node.  A container needs only those that it publishes."""
    pairs = published.pairs(service.publish)
    public = [tcp("publish", port, is_public=True) for port, _ in pairs]
    if service.image:
        return public

    own = [tcp("port", service.port)] if node_port(service) else []
    own += [tcp("expose", port) for port in published.exposed(service.expose)]
    own += [tcp("publish", port) for _, port in pairs]
    own += [Claim("open_ports", ports) for ports in direct_ports.ranges(service.open_ports)]
    hosts = _THIS_NODE if service.address else rf"{_THIS_NODE}|\[?ADDRESS\]?"
    for field in ("ready", "health"):
        if match := re.fullmatch(_PROBE % hosts, getattr(service, field)):
            own.append(tcp(field, int(match[1])))
    return own + public


def chosen(spec: ClusterSpec, services: Sequence[Service]) -> list[Service]:
    """The services with a port for each `auto`.  Raises UsageError if none is left.

    A service keeps its saved port.  A new one follows from the id, so that a restore chooses the same again.
    """
    if all(service.port != UNCHOSEN for service in services):
        return list(services)
    ids = {service.id for service in services}
    needed = _claimed([*services, *(saved for saved in spec.services if saved.id not in ids)])
    needed.update(database.port for database in spec.databases)
    # A service holds its former port until it has restarted.
    taken = needed | _claimed(spec.services)

    resolved = []
    for service in services:
        if service.port == UNCHOSEN:
            saved = spec.service(service.id)
            if saved and saved.auto_port and (saved.image or saved.port not in needed):
                service = replace(service, port=saved.port)
            else:
                service = replace(service, port=_free_port(service.id, taken))
            taken.add(service.port)
        resolved.append(service)
    return resolved


def _claimed(services: Sequence[Service]) -> set[int]:
    ranges = [claim.ports for service in services for claim in claims(service)]
    return {port for ports in ranges for port in range(ports.first, ports.last + 1)}


def _free_port(service_id: str, taken: set[int]) -> int:
    start = zlib.crc32(service_id.encode()) % len(_AUTOMATIC)
    for port in chain(_AUTOMATIC[start:], _AUTOMATIC[:start]):
        if port not in taken:
            return port
    text = f"auto finds no free port from {_AUTOMATIC[0]} to {_AUTOMATIC[-1]}: write a number"
    raise UsageError(Problem(service_id, "port", f"{named('port')} {text}"))
