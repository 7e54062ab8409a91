"""The configuration with which Prometheus scrapes a cluster, and its alerting rules.

"Configuration" in the manual of Prometheus: scrape_config, static_config, file_sd_config.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from ..fencing.configuration import lacks_devices
from ..pacemaker.addresses import bracketed
from ..spec import routes, streams
from ..spec.cluster import ClusterSpec, Specification
from ..spec.node import Node
from ..templates import ROOT, render
from . import exporters

_RULES = ROOT / "data/metrics/rules.yml"


@dataclass(frozen=True)
class Target:
    """An exporter on a node, as an item of `static_configs` or of a file for `file_sd_configs`."""

    targets: list[str]
    labels: dict[str, str]


def targets(spec: ClusterSpec, nodes: Sequence[Node]) -> list[Target]:
    """Each exporter of those nodes, with the labels that the rules select."""
    found = []
    for exporter in exporters.wanted(spec):
        for node in nodes:
            # Named after the node, so that its series continue when its address changes.
            labels = {"job": f"sirikata-{exporter.kind}", "cluster": spec.name, "instance": node.name}
            if exporter.database:
                labels["database"] = exporter.database.id
            if exporter.kind == "cluster" and lacks_devices(spec):
                labels["fence_devices"] = "none"
            found.append(Target([exporter.endpoint(node.address)], labels))
    if spec.metrics and (
        routes.routes_of(spec.services) or streams.of(spec.services) or _has_proxied_servers(spec)
    ):
        for node in nodes:
            labels = {"job": "sirikata-proxy", "cluster": spec.name, "instance": node.name}
            found.append(Target([f"{bracketed(node.address)}:{routes.METRICS}"], labels))
    return found


def _has_proxied_servers(spec: Specification) -> bool:
    return bool(spec.redis) or any(not database.ip for database in spec.databases)


def configuration(name: str, scraped: Sequence[Target]) -> str:
    """The section `scrape_configs` of prometheus.yml for the cluster of that name."""
    return render("metrics/prometheus.yml.j2", name=name, scraped=scraped)


def rules() -> str:
    """The alerting rules, which are the same for all clusters."""
    return _RULES.read_text(encoding="utf-8")
