"""Metrics: what is the same for all clusters."""

from .. import flows


def rules() -> str:
    """The alerting rules for Prometheus, as the text of a rule file."""
    return flows.metrics.scrape.rules()
