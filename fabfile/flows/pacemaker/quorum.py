"""Quorum: without it the cluster runs nothing and changes nothing."""

from ...core.corosync.status import lack
from ...core.errors import ClusterError
from ...core.pacemaker.status import ClusterStatus
from ...core.spec.node import Node
from ..facts import pacemaker
from ..facts.corosync import quorum_device
from ..session import Session


def require(session: Session) -> ClusterStatus:
    """The status of a cluster with quorum.  Raises ClusterError if it has none, or no status."""
    look = pacemaker.look(session, session.members())
    if look.found is None:
        raise ClusterError("\n".join(look.problems) or session.none_runs())
    if not look.found.quorate:
        raise ClusterError(
            f"{session.spec.name!r} has no quorum: {len(look.found.online)} of {session.spec.size} nodes are"
            f" online. Bring the others back: fab up {session.spec.name}"
        )
    return look.found


def loss(session: Session, node: Node) -> str:
    """Why the cluster would lose its quorum without that node; empty: it would not, or has none now.

    If no node responds, the running machines count.
    """
    nodes = session.members()
    look = pacemaker.look(session, nodes)
    online = look.found.online if look.found and look.found.quorate else ()
    if not look.answered:
        online = tuple(member.name for member in nodes if member.running)
    if session.spec.size == 1 or node.name not in online:
        return ""
    online_nodes = [member for member in nodes if member.name in online]
    device = quorum_device(session, online_nodes)
    before = [member.index for member in online_nodes]
    after = [index for index in before if index != node.index]
    votes = bool(device.voting) if device and device.address else None
    if problem := lack(session.spec, after, before, device=votes):
        return (
            f"without {node.name}, {session.spec.name!r} would have no quorum: {problem}. Bring the other"
            f" nodes back first: fab up {session.spec.name}"
        )
    return ""
