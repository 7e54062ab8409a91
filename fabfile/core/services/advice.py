"""Advice about services that run as they are, but might not do what their user expects."""

import re
from collections.abc import Iterable, Iterator, Sequence

from ..spec import mounts
from ..spec.cluster import ClusterSpec
from ..spec.service import Service
from . import variables

_URL_HOST = re.compile(r"://(?:[^/@\s]*@)?([\w-]+)(?::[0-9]+)?(?=[/?\s'\",]|$)")
_HOST_AND_PORT = re.compile(r"([\w-]+):[0-9]{2,5}")


def of_files(services: Iterable[Service]) -> list[str]:
    """For each service that can move with a release of its own, a line that says where its files may go."""
    lines = []
    for service in services:
        if not (service.source or service.image) or service.extends or not service.failover:
            continue
        paths = [mount.path for mount in map(mounts.parse, service.volumes) if not mount.is_read_only]
        if paths:
            lines.append(f"{service.id}: only its files in {', '.join(paths)} survive the loss of a node")
        elif service.image:
            lines.append(
                f"{service.id}: files that it writes end with its container, unless it gets a volume"
            )
        else:
            lines.append(f"{service.id}: files that it writes stay on one node, unless it gets a volume")
    return lines


def of_settings(spec: ClusterSpec, services: Sequence[Service]) -> list[str]:
    """A sentence for each word in a command or a variable that does not mean what it seems to."""
    return of_host_names(spec, services) + variables.warnings(spec, services)


def of_host_names(spec: ClusterSpec, services: Sequence[Service]) -> list[str]:
    """A sentence for each variable or command that takes an id for the name of a host, as Compose allows.

    The values are not shown, since they may hold passwords.
    """
    remedies = {}
    for other in (*spec.services, *services):
        remedies[other.id] = f"Give {other.id} an address, and use {other.id}.address in env-from"
    for database in spec.databases:
        remedies[database.id] = (
            f"Use 'database: {database.id}', which sets DATABASE_URL; env-from has its parts"
        )
    for redis in spec.redis:
        remedies[redis.id] = f"Use 'redis: {redis.id}', which sets REDIS_URL; env-from has its parts"

    return [
        f"{service.id}: {place} names the host {host}, but this service cannot use an id as a host name."
        f" {remedies[host]}"
        for service in services
        for place, host in dict.fromkeys(_named_hosts(service))
        if host in remedies and not service.image
    ]


def _named_hosts(service: Service) -> Iterator[tuple[str, str]]:
    """Each place in a service's settings that seems to name a host, with that name."""
    for place, text in (("its command", service.command), *service.env):
        for host in _URL_HOST.findall(text):
            yield place, host
        if _HOST_AND_PORT.fullmatch(text) or place.upper().endswith(("HOST", "HOSTNAME")):
            yield place, text.partition(":")[0]
