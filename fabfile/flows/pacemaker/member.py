"""A live member of the cluster, on which cluster-wide commands run."""

from collections.abc import Sequence

from ...core.errors import NodeError
from ...core.pacemaker.status import NotRunning
from ...core.spec.node import Node
from ...effects.ssh.runner import COMMAND_TIMEOUT
from ..facts import pacemaker
from ..session import Session

# Seconds, beyond the script's own waiting time, before its silence counts as a broken connection.
SLACK = 30


def run(
    session: Session,
    nodes: Sequence[Node],
    script: str,
    *,
    stdin: bytes = b"",
    seconds: int = 0,
    silence: float = COMMAND_TIMEOUT,
) -> str:
    """Run a script as root on the node that knows most of the cluster.  Returns its standard output.

    `seconds`: how long it may be silent while it waits; `silence`: how long in any case.  Raises NodeError if
    it fails or no node can be reached, ClusterError if there is no node, or if Pacemaker runs on none.
    """
    timeout = max(silence, seconds + SLACK)
    for is_last_attempt in (False, True):
        node = _choose_member(session, nodes)
        try:
            return session.remote.sudo(node, script, stdin=stdin, timeout=timeout).out
        except NodeError as error:
            session.known.member = ""
            # The member may have left the cluster since it was chosen.
            has_left = error.said and isinstance(session.ask([node], pacemaker.STATUS)[node.name], NotRunning)
            if is_last_attempt or not has_left:
                raise
    raise AssertionError("unreachable")


def _choose_member(session: Session, nodes: Sequence[Node]) -> Node:
    """The member that was chosen before, as long as it can be reached, else another member."""
    for node in nodes:
        if node.name == session.known.member:
            try:
                session.remote.connect(node)
                return node
            except NodeError:
                break
    node = pacemaker.member(session, nodes)
    session.known.member = node.name
    return node
