"""Prometheus exporters and the dashboard."""

from contextlib import AbstractContextManager

from ... import flows
from .access import Access
lazy from ...core.metrics.scrape import Target
lazy from ...effects.web import Site


class MetricsMethods(Access):
    def metrics_on(self) -> None:
        """Run Prometheus exporters on every node.  Raises UsageError if other programs have their ports."""
        self._do("metrics.on", flows.switches.metrics, on=True)

    def metrics_off(self) -> None:
        """Stop the exporters; their packages stay."""
        self._do("metrics.off", flows.switches.metrics, on=False)

    def metrics_targets(self) -> list[Target]:
        """Each exporter of each node, with its labels.  Raises UsageError while metrics are off."""
        return flows.metrics.scrape.targets(self._look())

    def metrics_config(self) -> str:
        """The same as the section `scrape_configs` of prometheus.yml."""
        return flows.metrics.scrape.configuration(self._look())

    def dashboard(self, *, port: int = 0) -> AbstractContextManager[Site]:
        """Serve a live, read-only page of the cluster on 127.0.0.1, until the context ends.

        `port`: 0 for any free one.  Raises UsageError if it cannot be used.
        """
        return flows.dashboard.serve.serve(self._look(), port)
