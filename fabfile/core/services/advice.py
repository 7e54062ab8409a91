"""Warnings about services that run as they are, but should be changed."""

from collections.abc import Iterable

from ..spec.service import Service


def of_root(services: Iterable[Service]) -> list[str]:
    """A sentence for each service that answers the requests of a domain as root only by default."""
    return [
        f"{service.id} answers requests for {service.domains[0]} as root, so a flaw in it exposes every"
        " key and secret of the cluster. Give it a user, such as www-data; to keep root, state it as the user"
        for service in services
        if service.domains and not service.user
    ]
