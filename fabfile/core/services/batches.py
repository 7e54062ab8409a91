"""Which services of a deployment switch at the same time."""

from collections.abc import Sequence

from ..spec.service import Service, node_port, release_owner


def batches(targets: Sequence[Service], saved: Sequence[Service]) -> list[list[Service]]:
    """The targets in their order, but those of one release together, in the place of its owner.

    A service stays alone if its restart affects others, or has to come before or after theirs.
    """
    tied = _tied(targets, saved)
    families: dict[str, list[Service]] = {}
    for service in sorted(targets, key=lambda service: bool(service.extends)):
        if service.id not in tied:
            families.setdefault(release_owner(service), []).append(service)

    running_on = {service.id for service in targets if not service.run_once}
    ordered = []
    for service in targets:
        if service.id in tied:
            ordered.append([service])
        owner = release_owner(service)
        if service.id in running_on and service.extends not in running_on and owner in families:
            ordered.append(families.pop(owner))
    return ordered


def follows_proof(service: Service) -> bool:
    """Whether a service keeps its release until a first copy of its base has stayed up with the new one.

    A server does not, since its files and those of its base should match for as long as possible.
    """
    return bool(service.extends) and not service.port


def _tied(targets: Sequence[Service], saved: Sequence[Service]) -> set[str]:
    ports = {service.id: node_port(service) for service in saved}
    ids = set()
    for service in targets:
        if service.run_once or service.address or node_port(service) != ports.get(service.id):
            ids.add(service.id)
    for service in (*saved, *targets):
        if related := ports.keys() & {*service.after, *service.beside, *service.apart_from}:
            ids |= {service.id, *related}
    return ids
