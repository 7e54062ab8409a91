"""Advice about services that run as they are, but might lose something."""

from collections.abc import Iterable

from ..spec import mounts
from ..spec.service import Service


def of_root(services: Iterable[Service]) -> list[str]:
    """A sentence for each service that answers the requests of a domain as root only by default."""
    return [
        f"{service.id} answers requests for {service.domains[0]} as root, so a flaw in it exposes every"
        " key and secret of the cluster. Give it a user, such as www-data; to keep root, state it as the user"
        for service in services
        if service.domains and not service.user
    ]


def of_files(services: Iterable[Service]) -> list[str]:
    """For each service that can move with a release of its own, a line that says where its files may go."""
    lines = []
    for service in services:
        if not service.source or service.extends or not service.failover:
            continue
        paths = [mount.path for mount in map(mounts.parse, service.volumes) if not mount.is_read_only]
        if paths:
            lines.append(f"{service.id}: only its files in {', '.join(paths)} survive the loss of a node")
        else:
            lines.append(f"{service.id}: files that it writes stay on one node, unless it gets a volume")
    return lines
