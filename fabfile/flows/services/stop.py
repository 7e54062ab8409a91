"""Stop a service until it is started again."""

from functools import partial

from ...core.errors import ClusterError, Problem, UsageError
from ...core.pacemaker.views import ServiceView
from ...core.preview import Step
from ...core.report import listed
from ...core.services import change
from ...core.spec.relations import needed_by
from ...effects import changes
from ..facts import pacemaker
from ..pacemaker import configuration, quorum, settling
from ..session import Session
from . import move, running, views


def stop(session: Session, service_id: str) -> ServiceView:
    """Stop all instances of a service.  Raises NotFound, UsageError if others need it, and ClusterError."""
    service = views.definition(session, service_id)
    settling.require_free(session, quorum.require(session), [service_id])
    halted = _halted(session)
    followers = []
    for other_id, fields in needed_by(service_id, session.spec.services).items():
        if other_id not in halted and {"after", "beside"}.intersection(fields):
            followers.append(other_id)
    if followers:
        command = f"fab service.stop {session.spec.name} {followers[0]}"
        text = f"{listed(followers)} cannot run without it, and must be stopped first: {command}"
        raise UsageError(Problem(service_id, "", text))

    changes.begin(*([] if service_id in halted else [Step(service_id, "stop it until it is started again")]))
    with session.report.step(f"stop {service_id}"):
        configuration.change(session, partial(change.halt, ids=[service_id]), seconds=0)
        running.abort_starts(session, [service_id], background=True)
        status = configuration.wait_for_services(
            session, stopped=[service_id], seconds=settling.seconds_for([service])
        )
    if any(resource.id == service_id and resource.active for resource in status.resources):
        raise ClusterError(
            "\n".join([f"{service_id} has not stopped", *views.explained(session, [service_id])])
        )
    return views.find(session, service_id)


def start(session: Session, service_id: str) -> ServiceView:
    """Start a service unless it runs.  Raises NotFound, ClusterError."""
    views.definition(session, service_id)
    view = views.find(session, service_id)
    if view.running and not view.halted:
        return view
    return move.restart(session, service_id)


def _halted(session: Session) -> set[str]:
    return change.halted(pacemaker.cib(session, session.running()))
