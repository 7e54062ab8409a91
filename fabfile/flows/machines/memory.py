"""The warning that the sizes in a cluster file do not fit into the memory of its nodes."""

from ...core import memory
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...effects.providers import own_hosts
from ..session import Session


def warn(session: Session, wanted: ClusterSpec) -> None:
    """Warn of each node that is too small.  Local nodes share the memory of this host, and are left out."""
    if wanted.provider == "local" or session.unused:
        return
    nodes = [node for node in _nodes(session) if node.index in wanted.indexes]
    totals = session.answers(nodes, memory.TOTAL)
    for node in nodes:
        if totals.get(node.name) and (text := memory.warning(wanted, node.index, totals[node.name])):
            session.report.warn(text)


def _nodes(session: Session) -> list[Node]:
    """Those that run.  Own hosts can be asked before they have joined."""
    members = session.members()
    if not members and session.spec.provider == "adhoc":
        return own_hosts(session.provider).trusted_nodes()
    return [node for node in members if node.running]
