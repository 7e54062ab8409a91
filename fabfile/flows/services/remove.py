"""Remove services: stop them, remove them from the cluster, delete their definitions."""

from collections.abc import Sequence
from dataclasses import replace

from ...core.errors import ClusterError, Problem, UsageError, named
from ...core.pacemaker.constraints import copies_id
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.relations import needed_by
from ...effects import changes
from ..facts import pacemaker
from ..pacemaker import settling
from ..session import Session
from . import addresses, views
from . import running as services


def remove(session: Session, service_id: str) -> None:
    """Stop and remove a service.  Raises NotFound, or UsageError if other services refer to it."""
    views.definition(session, service_id)
    if dependents := needed_by(service_id, session.spec.services):
        names = ", ".join(
            f"{other} ({', '.join(map(named, fields))})" for other, fields in dependents.items()
        )
        text = (
            f"other services refer to it: {names}. Remove those first, or all services at once: fab"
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


def _remove(session: Session, ids: Sequence[str]) -> None:
    running = [node for node in session.members() if node.running]
    if running and (found := pacemaker.look(session, running).found):
        settling.require_free(session, found, ids)
        grouped = [
            f"{each.id} belongs to {each.within}"
            for each in found.resources
            if each.id in ids and each.within not in ("", copies_id(each.id))
        ]
        if grouped:
            raise ClusterError(
                f"{listed(grouped)}, which another tool has created. Remove it there with that tool first"
            )
    present = pacemaker.services(session, running) if running else {}
    steps = [
        Step(each, "stop it, remove it from the cluster and delete its definition" if running else "forget")
        for each in ids
    ]
    changes.leave_services(session.spec.name, ids)
    # The definition is deleted first, so that no interruption leads to a new start.
    rest = tuple(service for service in session.spec.services if service.id not in ids)
    before, session = session, session.save_spec(replace(session.spec, services=rest))
    changes.begin(*steps)
    if running:
        try:
            services.put(session, [], [present[each] for each in ids if each in present])
        except ClusterError:
            if not services.refused(session, ids):  # else only the answer was lost
                before.save_spec(before.spec)
                raise
    addresses.release(session, [*before.spec.services, *present.values()])
