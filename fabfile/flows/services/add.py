"""Add a service to a cluster."""

from dataclasses import replace

from ...core.errors import Problem, UsageError
from ...core.pacemaker.views import ServiceView
from ...core.services import trial
from ...core.services.attempts import Attempts
from ...core.services.difference import differing
from ...core.spec.relations import in_start_order, needed
from ...core.spec.service import Service
from ...effects import changes
from ..facts import pacemaker
from ..pacemaker import addresses, configuration, quorum, settling
from ..session import Session
from . import deploy, goals, hosts, planning, reconcile, running
from .checks import check, with_bases


def add(session: Session, service: Service) -> ServiceView:
    """Run a service on the cluster, wait until it runs, and save it.

    Raises UsageError with every problem before anything is changed; ClusterError if it does not run: then it
    stays defined for inspection, unless it was to take requests over.
    """
    [service] = with_bases(session, [service])
    others = check(session, service)
    nodes = session.running()
    goal = goals.read_goal(session, addresses.chosen(session, [service]))
    service = goal.services[0]
    hosts.look(session, nodes, [service])
    settling.require_free(session, quorum.require(session), [service.id])

    # The plan repeats a handover that was interrupted.
    on_trial = trial.marked(pacemaker.cib(session, nodes))
    present = planning.configured_services(session).keys() - on_trial
    saved = session.spec.service(service.id)
    if service.id in present:
        if saved and saved.release and differing(saved, service) == ["release"]:
            return deploy.update(session, goal).service
        if saved == service:
            return _await_running(session, service)
        raise _id_taken(session, service)

    # Pacemaker refuses a service whose relations name one that it lacks.
    services = in_start_order([*others, service])
    missing = needed(service.id, services) - present
    result = reconcile.reach_goal(
        session, replace(goal, services=[other for other in services if other.id in missing])
    )
    return running.require_running(session, result.status, service.id)


def _await_running(session: Session, service: Service) -> ServiceView:
    """Complete a command that was interrupted after the cluster had accepted the service."""
    changes.begin()
    seconds = settling.seconds_for([service] * len(session.running()))
    attempts = Attempts([service], quorum.require(session).failures)
    status = configuration.wait_for_services(
        session, running=[service.id], seconds=seconds, watch=attempts.are_hopeless
    )
    return running.require_running(session, status, service.id)


def _id_taken(session: Session, service: Service) -> UsageError:
    name = session.spec.name
    text = (
        f"{name!r} already has a service {service.id!r} with other options. To change it, edit the output of"
        f" 'fab service.export {name}' and apply it; or remove it first: fab service.remove {name}"
        f" {service.id}"
    )
    return UsageError(Problem("", "id", text))
