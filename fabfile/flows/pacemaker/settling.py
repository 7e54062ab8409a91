"""The time that the cluster may take to apply a change, and the obstacles to it."""

from collections.abc import Collection, Sequence

from ...core.errors import ClusterError
from ...core.pacemaker.formation import TIMEOUT, leave_script
from ...core.pacemaker.reasons import holds, node_hold, stopped
from ...core.pacemaker.status import ClusterStatus
from ...core.spec.node import Node
from ...core.spec.service import Service, drain_seconds, stop_seconds
from ..facts import pacemaker
from ..session import Session
from . import member

# Seconds beyond the services' own timeouts: for Pacemaker to act, on slow nodes.
SLACK = 30


def seconds_for(services: Sequence[Service]) -> int:
    """The seconds in which all of those services can stop and start, one after the other."""
    total = sum(
        service.start_timeout + stop_seconds(service) + drain_seconds(service) for service in services
    )
    return max(TIMEOUT, SLACK + total)


def require_free(session: Session, status: ClusterStatus, ids: Collection[str], *, to: str = "") -> None:
    """Raise ClusterError if something keeps Pacemaker from starting, stopping or moving resources.

    It names each obstacle with the command that removes it.  `status`: the current status; `to`: their new
    node.  Call this before a change whose effect is waited for.
    """
    name = session.spec.name
    obstacles = holds(name, status, ids)
    target = status.member(to)
    if target is not None:
        if target.idle:
            obstacles.append(node_hold(name, target))
        for resource in status.resources:
            if resource.id in ids and resource.target == "Stopped":
                obstacles.append(stopped(name, resource))
    if obstacles:
        raise ClusterError("\n".join(dict.fromkeys(obstacles)))


def require_leave(session: Session, node: Node) -> None:
    """Raise ClusterError if something keeps Pacemaker from moving the services off that node."""
    if not node.running:
        return
    status = pacemaker.look(session, session.members()).found
    if status is not None and status.on(node.name):
        require_free(session, status, status.on(node.name))


def leave(session: Session, node: Node) -> None:
    """Remove a node from the cluster, after its services have moved."""
    seconds = seconds_for(session.spec.services)
    session.remote.sudo(node, leave_script(seconds=seconds), timeout=seconds + member.SLACK)
