"""What Prometheus needs to know of a cluster."""

from ...core.errors import ClusterError, UsageError
from ...core.metrics import scrape
from ...core.metrics.scrape import Target
from ...core.metrics.scrape import rules as rules
from ..session import Session


def targets(session: Session) -> list[Target]:
    """Each exporter of each node, also of those that are off.  Raises UsageError while metrics are off."""
    name = session.spec.name
    if not session.spec.metrics:
        raise UsageError(f"{name!r} has no exporters. To install them: fab metrics.on {name}")
    nodes = [node for node in session.members() if node.address]
    if not nodes:
        raise ClusterError(session.none_runs())
    return scrape.targets(session.spec, nodes)


def configuration(session: Session) -> str:
    """The same as a section of prometheus.yml."""
    return scrape.configuration(session.spec.name, targets(session))
