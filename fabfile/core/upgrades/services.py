"""The services in a specification of format 1, which meant something else by the same keys."""

from dataclasses import replace

from ..spec.cluster import ClusterSpec
from ..spec.placeholders import with_node_references
from ..spec.service import STOP_TIMEOUT, Service


def from_format_1(spec: ClusterSpec) -> ClusterSpec:
    """The specification in today's terms, with the services of its releases."""
    releases = [
        replace(
            release,
            service=_converted(release.service),
            followers=tuple(_converted(follower) for follower in release.followers),
        )
        for release in spec.releases
    ]
    services = [_converted(service) for service in spec.services]
    return replace(spec, services=tuple(services), releases=tuple(releases))


def _converted(service: Service) -> Service:
    """Format 1 had placeholders in `env`, and wrote out the defaults of the options that stop a service."""
    if service.kill_mode == "control-group":
        service = replace(service, kill_mode="")
    if service.stop_timeout == STOP_TIMEOUT:
        service = replace(service, stop_timeout=None)
    return with_node_references(service)
