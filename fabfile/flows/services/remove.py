"""Remove services: stop them, remove them from the cluster, delete their definitions."""

from collections.abc import Sequence

from ...core.errors import ClusterError, Problem, UsageError, named
from ...core.pacemaker.constraints import copies_id
from ...core.report import listed
from ...core.services.plan import Goal
from ...core.spec.node import Node
from ...core.spec.relations import needed_by
from ..facts import pacemaker
from ..session import Session
from . import reconcile, views


def remove(session: Session, service_id: str) -> None:
    """Stop and remove a service.  Raises NotFound, or UsageError if other services refer to it."""
    views.definition(session, service_id)
    if dependents := needed_by(service_id, session.spec.services):
        names = ", ".join(
            f"{other} ({', '.join(map(named, fields))})" for other, fields in dependents.items()
        )
        text = (
            f"other services refer to it: {names}. Remove these services first, or all services at once: fab"
            f" service.remove-all {session.spec.name}"
        )
        raise UsageError(Problem(service_id, "", text))
    _remove(session, [service_id])


def remove_all(session: Session) -> list[str]:
    """Stop and remove all services in one change, with their definitions; returns their ids."""
    running = [node for node in session.members() if node.running]
    present = pacemaker.services(session, running) if running else {}
    ids = list(dict.fromkeys([*present, *(service.id for service in session.spec.services)]))
    if ids:
        _remove(session, ids)
    return ids


def _require_removable(session: Session, nodes: Sequence[Node], ids: Sequence[str]) -> None:
    """Raise ClusterError if another tool has grouped those services."""
    status = pacemaker.look(session, nodes).found
    if status is None:
        return
    grouped = []
    for resource in status.resources:
        if resource.id in ids and resource.within not in ("", copies_id(resource.id)):
            grouped.append(f"{resource.id} belongs to {resource.within}")
    if grouped:
        raise ClusterError(
            f"{listed(grouped)}, which another tool has created. Remove it there with that tool first"
        )


def _remove(session: Session, ids: Sequence[str]) -> None:
    running = [node for node in session.members() if node.running]
    if running:
        _require_removable(session, running, ids)
        reconcile.reach_goal(session, Goal(services=(), removed=ids))
    else:
        reconcile.forget_services(session, ids)
