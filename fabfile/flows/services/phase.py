"""The phase of services: Pacemaker has each service that is wanted, with its release and its options.

Without a file, those are the saved ones: other services stay, and so do stops that a user has requested.
"""

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from ...core.look import Question
from ...core.pacemaker import edit, influence, orders, readiness, stickiness
from ...core.pacemaker.constraints import follow_promotions
from ...core.postgresql.resources import configured
from ...core.preview import Step, of_kind
from ...core.report import listed
from ...core.services import advice, change, suspension
from ...core.services import plan as planner
from ...core.services.attempts import failed_first
from ...core.services.plan import Goal
from ...core.services.steps import Add, Change, Reroute, Restore, Switch
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...core.spec.relations import in_start_order, needed, needed_by
from ...core.spec.service import Service, database_of
from ...core.spec.service_checks import AUTO
from ...core.upgrades import root_services
from ..facts import pacemaker, requirements
from ..pacemaker import addresses, configuration, settling
from ..phase import UNSTATED, Operation, Phase, needs_no_puppet, steps_of
from ..proxy import routing
from ..releases import secrets
from ..session import Session
from . import goals, planning, reconcile, running


@dataclass(frozen=True)
class Facts:
    """The goal with its present addresses and versions of secrets, and the cluster's services.

    follow_any_replica  the ids of those whose constraints lack role=Promoted
    move_others         the ids of those whose failures would move another service
    restart_with_copies the ids of the single instances that would restart with one of several copies
    move_at_restarts    the ids of the single instances that a restart could take to another node
    await_dependencies  the ids of those that run, but could not start again without their dependencies
    suspended           the ids of those that an interrupted command has left stopped
    """

    goal: Goal
    services: planner.Facts
    follow_any_replica: Sequence[str] = ()
    move_others: Sequence[str] = ()
    restart_with_copies: Sequence[str] = ()
    move_at_restarts: Sequence[str] = ()
    await_dependencies: Sequence[str] = ()
    suspended: Sequence[str] = ()


def questions(session: Session, node: Node) -> list[Question[Any]]:
    asked = pacemaker.questions(session, node)
    # For the status at the end of `up`.
    if node.role == "node" and (session.spec.services or session.spec.software):
        asked.append(requirements.question(session, node))
    return asked


def _gather_facts(session: Session, goal: Goal, cib: str) -> Facts:
    goal = goals.with_secret_versions(session, goal)
    services = planning.gather_facts(session, goal, cib)
    if not (cib and session.spec.services):
        return Facts(goal, services)
    # The phase of databases corrects their own constraints.
    follow_any_replica = change.satisfied_by_standbys(cib).difference(session.spec.database_ids)
    root = edit.parse(cib)
    return Facts(
        goal,
        services,
        follow_any_replica=sorted(follow_any_replica),
        move_others=sorted(influence.limit(root)),
        restart_with_copies=sorted(orders.spare_clients(root)),
        move_at_restarts=sorted(stickiness.keep_restarts_in_place(root)),
        await_dependencies=sorted(orders.awaiting(root).intersection(services.running)),
        suspended=[name for name in suspension.suspended(root) if session.spec.service(name)],
    )


def gather_saved(session: Session) -> Facts:
    """Gather the facts for restoring the saved services."""
    services = in_start_order(session.spec.services)
    cib = pacemaker.cib(session, session.running()) if services else ""
    return _gather_facts(session, Goal(services=services), cib)


def gather_wanted(goal: Goal, session: Session) -> Facts:
    """Gather the facts for the services of a file, and choose their addresses."""
    services = root_services.with_restored_root(session.spec, goal.services, goal.without_user)
    goal = replace(goal, services=addresses.chosen(session, services))
    return _gather_facts(session, goal, pacemaker.cib(session, session.running()))


def forecast(goal: Goal, session: Session) -> list[Operation]:
    """Plan the services of a file before any phase has run, and warn of their risks.

    New addresses stay `auto`, since machines and databases get theirs first.
    """
    services = [with_known_address(session.spec, service) for service in goal.services]
    services = [_with_coming_password(session, goal, service) for service in services]
    cib = pacemaker.cib_if_formed(session)
    facts = _gather_facts(session, replace(goal, services=services), cib)
    operations = plan(session.spec, facts, execute=_deploy_wanted_services)
    steps = steps_of(operations)
    for sentence in root_services.warnings(services) + advice.of_settings(session.spec, services):
        session.report.warn(sentence)
    if cib:
        _warn_of_probes(session, steps)
    if of_kind(steps, Reroute) or planning.adds_streams(session, steps):
        routing.require_ports(
            session, planning.routes_meanwhile(session, steps), planning.saved_services(steps)
        )
    return operations


def _with_coming_password(session: Session, goal: Goal, service: Service) -> Service:
    """Mark a service's secrets as new if an earlier phase is going to create its database."""
    server = session.spec.database(database_of(service))
    if server is None or secrets.variables(session, service, goal.secrets) is not None:
        return service
    is_coming = server not in session.store.spec().databases
    return replace(service, secrets_version="new") if is_coming else service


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


def plan(
    spec: ClusterSpec, facts: Facts, *, execute: Callable[[Session, Goal, Sequence[Step]], None]
) -> list[Operation]:
    """Plan the repairs of constraints, and then the steps to the goal, which `execute` takes."""
    relations = [
        Step(service_id, "relate it to the promoted copy") for service_id in facts.follow_any_replica
    ]
    action = "keep its failures from moving other services"
    limits = [Step(service_id, action) for service_id in facts.move_others]
    action = "keep it running while a copy that it starts after restarts"
    spared = [Step(service_id, action) for service_id in facts.restart_with_copies]
    kept = [Step(service_id, "keep it on its node when it restarts") for service_id in facts.move_at_restarts]
    action = "let it start again without waiting for its dependencies"
    released = [Step(service_id, action) for service_id in facts.await_dependencies]
    action = "start it, since an interrupted command has left it stopped"
    resumed = [Step(service_id, action) for service_id in facts.suspended]
    batch = planner.plan(spec, facts.goal, facts.services)
    return [
        Operation(relations, _follow_promotions),
        Operation(limits, _limit_influence),
        Operation(spared, _spare_clients),
        Operation(kept, _keep_restarts_in_place),
        Operation(released, partial(_release_dependents, ids=facts.await_dependencies)),
        Operation(resumed, partial(_start_suspended, ids=facts.suspended)),
        Operation(batch, lambda session: execute(session, facts.goal, batch)),
    ]


def _follow_promotions(session: Session) -> None:
    configuration.change(session, follow_promotions, seconds=settling.seconds_for(session.spec.services))


def _limit_influence(session: Session) -> None:
    configuration.change(session, influence.limit, seconds=0)


def _spare_clients(session: Session) -> None:
    configuration.change(session, orders.spare_clients, seconds=0)


def _keep_restarts_in_place(session: Session) -> None:
    configuration.change(session, stickiness.keep_restarts_in_place, seconds=0)


def _release_dependents(session: Session, ids: Sequence[str]) -> None:
    configuration.change(session, partial(orders.release, ids=ids), seconds=0)


def _start_suspended(session: Session, ids: Sequence[str]) -> None:
    seconds = settling.seconds_for(session.spec.services)
    with session.report.step(f"start {listed(ids)}"):
        configuration.change(session, partial(suspension.resume, ids=ids), running=ids, seconds=seconds)


def _restore_saved_services(session: Session, goal: Goal, steps: Sequence[Step]) -> None:
    """Take the steps to the saved services; those that they start have to run."""
    blocked = _blocked_by_lost_databases(session)
    steps = [step for step in steps if step.subject not in blocked]
    planning.require_possible(session, steps)
    result = reconcile.take_steps(session, steps)
    started = []
    for step in steps:
        if isinstance(step, Add | Restore | Switch) or (isinstance(step, Change) and not step.stays_stopped):
            started.append(step.subject)
    started = [service_id for service_id in started if service_id not in session.spec.held_services]
    for service_id in failed_first(result.status, started):
        running.require_running(session, result.status, service_id)


def _deploy_wanted_services(session: Session, goal: Goal, steps: Sequence[Step]) -> None:
    """Take the steps to the services of a file, all of which have to run."""
    planning.require_possible(session, steps)
    result = reconcile.take_steps(session, steps)
    ids = [service.id for service in goal.services if service.id not in session.spec.held_services]
    reconcile.require_running(session, result, ids)


def _blocked_by_lost_databases(session: Session) -> set[str]:
    """The ids of the services that refer to a database which Pacemaker lacks: it would refuse the change."""
    spec = session.spec
    cib = pacemaker.cib(session, session.running())
    lost = [database_id for database_id in spec.database_ids if not configured(cib, database_id)]
    users = {service_id for database_id in lost for service_id in needed_by(database_id, spec.services)}
    return {
        service.id for service in spec.services if not users.isdisjoint(needed(service.id, spec.services))
    }


PHASE = Phase(
    questions=questions,
    gather=gather_saved,
    plan=partial(plan, execute=_restore_saved_services),
    precedes_puppet=needs_no_puppet,
)


def repairs(ids: Collection[str]) -> Phase[Any]:
    """The phase for those saved services, beside the phase for a file, which repairs what concerns all."""

    def gather(session: Session) -> Facts:
        services = [service for service in in_start_order(session.spec.services) if service.id in ids]
        facts = _gather_facts(session, Goal(services=services), pacemaker.cib(session, session.running()))
        return Facts(facts.goal, facts.services)

    return (
        Phase(questions=questions, gather=gather, plan=partial(plan, execute=_restore_saved_services))
        if ids
        else UNSTATED
    )


def phase(goal: Goal | None) -> Phase[Facts]:
    """The phase for the services of a file; None: for the saved ones."""
    if goal is None:
        return PHASE
    wanted = goal

    def reach(session: Session, planned: Goal, steps: Sequence[Step]) -> None:
        nonlocal wanted
        if wanted.awaits_images:
            planning.require_possible(session, steps)
            wanted = goals.acquire_images(session, wanted)
            planned = gather_wanted(wanted, session).goal
            steps = planning.steps_to(session, planned)
        _deploy_wanted_services(session, planned, steps)

    return Phase(
        questions=questions,
        gather=lambda session: gather_wanted(wanted, session),
        plan=partial(plan, execute=reach),
        forecast=partial(forecast, goal),
    )
