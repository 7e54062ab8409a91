"""Metrics: Prometheus exporters on every node, their scrape configuration, and alerting rules."""

from typing import Any

from .. import library
from . import cluster_named, task
from .show.output import document, line, text


@task(changes=True)
def on(c: Any, name: str) -> None:
    """Run Prometheus exporters for nodes, the cluster and databases.

    They listen only on the nodes' addresses in the cluster.  Later nodes and databases get them, too.
    """
    cluster_named(c, name).metrics_on()
    line(f"metrics are on. For Prometheus: fab metrics.config {name}")


@task(changes=True)
def off(c: Any, name: str) -> None:
    """Stop the exporters; their packages stay."""
    cluster_named(c, name).metrics_off()
    line("metrics are off")


@task(help={"json": "print only the targets, as a file for file_sd_configs"})
def config(c: Any, name: str, json: bool = False) -> None:
    """Print the scrape configuration for prometheus.yml."""
    cluster = cluster_named(c, name)
    if json:
        document(cluster.metrics_targets())
    else:
        text(cluster.metrics_config())


@task
def rules(c: Any) -> None:
    """Print the alerting rules for Prometheus."""
    text(library.metrics.rules())
