"""The phase of services: Pacemaker has each service that is wanted, with its release and its options.

Without a file, those are the saved ones: other services stay, and so do stops that a user has requested.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from ...core.look import Question
from ...core.pacemaker import edit, influence, readiness
from ...core.pacemaker.constraints import follow_promotions
from ...core.postgresql.resources import configured
from ...core.preview import Step, of_kind
from ...core.releases import plan as planner
from ...core.releases.plan import Goal
from ...core.releases.steps import Add, Change, Reroute, Restore, Switch
from ...core.services import advice, change
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...core.spec.relations import in_start_order, needed, needed_by
from ...core.spec.service import Service
from ...core.spec.service_checks import AUTO
from ..facts import pacemaker, requirements
from ..pacemaker import configuration, settling
from ..phase import Phase
from ..session import Session
from . import addresses, goals, planning, reconcile, routing, running


@dataclass(frozen=True)
class Relate(Step):
    """Let the relations of a service name the promoted instance of a resource, instead of any."""


@dataclass(frozen=True)
class LimitInfluence(Step):
    """Keep the failures of a service from moving the one whose node it shares."""


@dataclass(frozen=True)
class Facts:
    """The goal with its present addresses and versions of secrets, and the cluster's services.

    roleless  the ids of those whose relations a standby satisfies
    dragging  the ids of those whose failures would move another service
    """

    goal: Goal
    services: planner.Facts
    roleless: Sequence[str] = ()
    dragging: Sequence[str] = ()


def questions(session: Session, node: Node) -> list[Question[Any]]:
    asked = pacemaker.questions(session, node)
    # For the status at the end of `up`.
    if node.role == "node" and (session.spec.services or session.spec.software):
        asked.append(requirements.question(session, node))
    return asked


def _facts(session: Session, goal: Goal, cib: str) -> Facts:
    goal = goals.with_versions(session, goal)
    services = planning.gather(session, goal, cib)
    if not (cib and session.spec.services):
        return Facts(goal, services)
    # The phase of databases corrects their own constraints.
    roleless = change.satisfied_by_standbys(cib).difference(session.spec.database_ids)
    dragging = influence.limit(edit.parse(cib))
    return Facts(goal, services, sorted(roleless), sorted(dragging))


def gather_saved(session: Session) -> Facts:
    services = in_start_order(session.spec.services)
    cib = pacemaker.cib(session, session.running()) if services else ""
    return _facts(session, Goal(services=services), cib)


def gather_wanted(goal: Goal, session: Session) -> Facts:
    goal = replace(goal, services=addresses.chosen(session, goal.services))
    return _facts(session, goal, pacemaker.cib(session, session.running()))


def forecast(goal: Goal, session: Session) -> list[Step]:
    """New addresses stay `auto`, since machines and databases get theirs first."""
    services = [with_known_address(session.spec, service) for service in goal.services]
    cib = pacemaker.cib_if_formed(session)
    facts = _facts(session, replace(goal, services=services), cib)
    steps = plan(session.spec, facts)
    for sentence in advice.of_root(services):
        session.report.warn(sentence)
    if cib:
        _warn_of_probes(session, steps)
    if of_kind(steps, Reroute):
        routing.require_ports(session, planning.routes_meanwhile(session, steps))
    return steps


def _warn_of_probes(session: Session, steps: Sequence[Step]) -> None:
    """Warn of the services whose probes prove nothing, unless the steps change them."""
    status = pacemaker.look(session, session.members()).found
    changed = {step.subject for step in steps}
    unchanged = [service.id for service in session.spec.services if service.id not in changed]
    for sentence in readiness.doubts(status, unchanged) if status else ():
        session.report.warn(sentence)


def with_known_address(spec: ClusterSpec, service: Service) -> Service:
    """The service with the address that was chosen for its `auto`, if it has one."""
    saved = spec.service(service.id)
    if service.address == AUTO and saved and saved.address:
        return replace(service, address=saved.address)
    return service


def plan(spec: ClusterSpec, facts: Facts) -> list[Step]:
    steps: list[Step] = [
        Relate(service_id, "relate it to the promoted copy") for service_id in facts.roleless
    ]
    for service_id in facts.dragging:
        steps.append(LimitInfluence(service_id, "keep its failures from moving other services"))
    return steps + planner.plan(spec, facts.goal, facts.services)


def _execute(session: Session, steps: Sequence[Step]) -> reconcile.Result:
    planning.require_possible(session, steps)
    if of_kind(steps, Relate):
        configuration.change(session, follow_promotions, seconds=settling.seconds_for(session.spec.services))
    if of_kind(steps, LimitInfluence):
        configuration.change(session, influence.limit, seconds=0)
    return reconcile.execute(session, steps)


def apply_saved(session: Session, steps: Sequence[Step]) -> None:
    blocked = _blocked(session)
    steps = [step for step in steps if step.subject not in blocked]
    result = _execute(session, steps)
    for step in steps:
        if isinstance(step, Add | Restore | Switch) or (isinstance(step, Change) and not step.stays_stopped):
            running.require_running(session, result.status, step.subject)


def apply_wanted(goal: Goal, session: Session, steps: Sequence[Step]) -> None:
    reconcile.require_running(session, _execute(session, steps), [service.id for service in goal.services])


def _blocked(session: Session) -> set[str]:
    """The ids of the services that refer to a database which Pacemaker lacks: it would refuse the change."""
    spec = session.spec
    cib = pacemaker.cib(session, session.running())
    lost = [database_id for database_id in spec.database_ids if not configured(cib, database_id)]
    users = {service_id for database_id in lost for service_id in needed_by(database_id, spec.services)}
    return {
        service.id for service in spec.services if not users.isdisjoint(needed(service.id, spec.services))
    }


PHASE = Phase(questions=questions, gather=gather_saved, plan=plan, apply=apply_saved)


def phase(goal: Goal | None) -> Phase[Facts]:
    """The phase for the services of a file; None: for the saved ones."""
    if goal is None:
        return PHASE
    return Phase(
        questions=questions,
        gather=partial(gather_wanted, goal),
        plan=plan,
        apply=partial(apply_wanted, goal),
        forecast=partial(forecast, goal),
    )
