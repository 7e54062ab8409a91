"""The firewall in a specification of format 1, which was off on private networks and closed fewer ports."""

from dataclasses import replace

from ..spec.cluster import ClusterSpec


def switched_on(spec: ClusterSpec) -> ClusterSpec:
    """Format 1 does not tell a default from a choice.  A file that has a choice states it again."""
    if spec.provider != "adhoc":
        return spec
    return replace(spec, firewall=True, close_ports=spec.close_ports or None)
