"""The only code that stages, migrates, configures, switches, saves, undoes and prunes services.

A command or a phase states its Goal, core/services/plan.py plans the steps, and take_steps() takes them.
"""

from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager, suppress
from copy import copy
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from functools import partial

from ...core.errors import ClusterError, NodeError, NodeFailures
from ...core.pacemaker import readiness
from ...core.pacemaker.status import RUNNING, ClusterStatus
from ...core.preview import Step, of_kind
from ...core.releases import history, manifest
from ...core.report import listed
from ...core.services import advice, data, interim
from ...core.services.attempts import Attempts, failed_first, failed_to_start
from ...core.services.batches import batches
from ...core.services.plan import Goal
from ...core.services.steps import (
    Activate,
    Add,
    Change,
    GiveUp,
    Migrate,
    Remove,
    Reroute,
    Restore,
    Save,
    SaveSecret,
    Stage,
    Switch,
    needs_routes_first,
)
from ...core.spec import streams
from ...core.spec.routes import routes_of
from ...core.spec.service import Service
from ...core.upgrades import root_services
from ...effects import changes, host, keys
from ..backups import phase as backups
from ..data import backups as data_backups
from ..data import restore as data_restore
from ..dns import keeper
from ..machines import access
from ..pacemaker import addresses, configuration, quorum, settling
from ..proxy import routing
from ..releases import configs, secrets, staging
from ..session import Session
from . import failures, goals, handover, hosts, planning, running, switch, views


@dataclass(frozen=True)
class Result:
    """The steps that were taken, and the cluster after them."""

    steps: Sequence[Step]
    status: ClusterStatus


def reach_goal(session: Session, goal: Goal) -> Result:
    """Plan, check and take the steps to a goal.  A dry run ends here.  Raises like take_steps()."""
    before = session.spec
    steps = planning.steps_to(session, goal)
    _check_and_announce(session, steps)
    result = take_steps(session, _with_images(session, goal, steps))
    keeper.follow(session)
    backups.follow(session, before)
    return result


def _with_images(session: Session, goal: Goal, steps: Sequence[Step]) -> Sequence[Step]:
    """Let a node pull or build the awaited images, and plan again with the ids of their releases."""
    return planning.steps_to(session, goals.acquire_images(session, goal)) if goal.awaits_images else steps


def _check_and_announce(session: Session, steps: Sequence[Step]) -> None:
    """Raise the obstacles to the steps, and announce them.  A dry run ends here."""
    planning.require_possible(session, steps)
    saved = [step.service for step in of_kind(steps, Save)]
    for sentence in root_services.warnings(saved) + advice.of_settings(session.spec, saved):
        session.report.warn(sentence)
    if changes.active():
        _simulate_steps(session, steps)
    changes.begin(*steps)


def _simulate_steps(session: Session, steps: Sequence[Step]) -> None:
    """In a dry run, leave the result of the steps for the commands that follow."""
    _record_pending_releases(session, steps)
    removed = [step.subject for step in of_kind(steps, Remove)]
    services = [step.service for step in of_kind(steps, Save)]
    _save_secrets(session, steps)
    _save_services(session, steps, services, removed)
    configured = [step.service for step in of_kind(steps, Save) if type(step) is not Save]
    changes.leave_services(session.spec.name, removed, configured)


def take_steps(session: Session, steps: Sequence[Step]) -> Result:
    """Take the steps.  May be interrupted: the next plan has the rest, or the way back.

    Raises ClusterError if one fails, after the deployments were undone.  Services that were only added or
    changed stay, whether they run or not: see require_running().
    """
    if any(step.service.data for step in of_kind(steps, Save)):
        data_backups.forget_others(session)
    before = copy(session)
    first = [step.service for step in of_kind(steps, Stage) if not session.spec.service(step.subject)]
    for line in advice.of_files(first):
        session.report.note(line)

    with _giving_up_on_error(session, steps), session.turn.deploying():
        # A migration in a container reaches its database through the proxy.
        if planning.adds_streams(session, steps):
            routing.route(session, routes_of(session.spec.services), planning.saved_services(steps))
        _stage_and_migrate(session, steps)
        # Former routes stay until the change has worked.
        if needs_routes_first(steps):
            routing.route(session, planning.routes_meanwhile(session, steps), planning.saved_services(steps))
        handover.execute(session, steps, _new_secrets(steps))
        status = _add_change_and_remove(session, steps)
        _restore_saved_services(session, steps)
        _switch_or_undo(session, steps)
        _switch_without_undo(session, steps)
        _change_stopped_services(session, steps)
        if late := [step.service for step in of_kind(steps, Add) if step.is_late]:
            _save_services(session, steps, late)
            status = running.configure_services(session, late)

    _drop_former_routes(session, steps, before)
    if any(service.password in _new_secrets(steps) for service in session.spec.services):
        routing.route(session, routes_of(session.spec.services))
    if status is None or any(isinstance(step, Restore | Switch) for step in steps):
        status = quorum.require(session)
    saved = {step.subject for step in of_kind(steps, Save)}
    for sentence in readiness.doubts(status, saved):
        session.report.warn(sentence)
    proven = history.prove(session.spec, saved - set(_not_running(status, saved)))
    proven = history.mark_live(proven, before.spec, _now(), host.operator())
    if proven != session.spec:
        session.save_spec(proven)
    if of_kind(steps, Stage) or _manifest_differs(session, before):
        staging.prune_releases(session)
        configs.prune(session)
    return Result(steps, status)


def require_running(session: Session, result: Result, ids: Sequence[str]) -> None:
    """Wait for services to run.  Raises ClusterError with the reasons of those that do not."""
    status = result.status
    # Those that the steps have started were waited for already.
    started = {step.subject for step in result.steps if isinstance(step, Add | Change | Restore)}
    has_failed = not started.isdisjoint(failed_to_start(status, ids))
    if not has_failed and not started.issuperset(_not_running(status, ids)):
        services = [service for service in session.spec.services if service.id in ids]
        seconds = settling.seconds_for(services)
        attempts = Attempts(services, status.failures)
        with session.report.step("wait until the services run"):
            status = configuration.wait_for_services(
                session, running=ids, seconds=seconds, watch=attempts.are_hopeless
            )
    if idle := _not_running(status, ids):
        raise failures.not_running(session, failed_first(status, idle))


def _not_running(status: ClusterStatus, ids: Collection[str]) -> list[str]:
    """Return the ids of those services that do not run."""
    started = set()
    for resource in status.resources:
        if resource.role in RUNNING and resource.nodes and not resource.failed:
            started.add(resource.id)
    return [service_id for service_id in ids if service_id not in started]


@contextmanager
def _giving_up_on_error(session: Session, steps: Sequence[Step]) -> Iterator[None]:
    """Record the deployments as failed, and prune their files, if the block fails."""
    ids = [step.subject for step in of_kind(steps, Stage)]
    try:
        yield
    except KeyboardInterrupt:
        if ids:
            session.report.warn(
                f"the change of {listed(ids)} is not complete. To resume, run the same command again; to"
                f" return to the last good state: fab up {session.spec.name}"
            )
        raise
    except ClusterError:
        if ids:
            session.save_spec(history.settle(session.spec, ids, "failed"))
            staging.prune_releases(session)
        if planning.adds_streams(session, steps):
            with suppress(ClusterError):  # `up` closes the ports, too
                routing.route(session, routes_of(session.spec.services))
        raise


def _now() -> str:
    return datetime.now(UTC).strftime("%Y-%m-%d %H:%M:%S")


def _record_pending_releases(session: Session, steps: Sequence[Step]) -> None:
    """Save the deployments as pending."""
    spec = session.spec
    now = _now()
    for step in of_kind(steps, Stage):
        if step.runs:
            spec = history.prove(spec, [step.subject])
        if step.content:
            spec = history.begin(spec, step.service, step.content, now, step.followers, host.operator())
    if spec != session.spec:
        session.save_spec(spec)


def _stage_and_migrate(session: Session, steps: Sequence[Step]) -> None:
    """Give every node the releases and the secrets, and run the migrations.  No service changes."""
    services = [step.service for step in of_kind(steps, Stage)]
    if not services:
        if of_kind(steps, Save):
            access.isolate_drill(session)
        return
    data_restore.restore(session, services)  # a migration may change the data
    _record_pending_releases(session, steps)
    unsaved = _new_secrets(steps)

    title = listed([service.id for service in services])
    subjects = [manifest.subject(service) for service in services]
    try:
        staging.deliver_releases(session, [step.service for step in of_kind(steps, Stage) if step.content])
        nodes = staging.stage_releases(session, title, subjects, services, unsaved)
    except NodeFailures as error:
        raise ClusterError(f"{error}\nNo service was changed") from error
    hosts.check_staged(session, nodes, services)
    access.isolate_drill(session)

    for step in of_kind(steps, Migrate):
        pending = history.with_status(session.spec, step.subject, "pending")
        deployment = staging.deployment_name(pending) if pending else keys.mark()
        migrate = partial(staging.run_migration, session, nodes, step.service, deployment, unsaved)
        staging.aside(session, ("migrate", step.subject), migrate, [step.service])


def _drop_former_routes(session: Session, steps: Sequence[Step], before: Session) -> None:
    """Remove the routes and streams that were kept in case the change failed."""
    routes = routes_of(session.spec.services)
    carried = streams.of([*before.spec.services, *planning.saved_services(steps)])
    drops_streams = carried != streams.of(session.spec.services)
    if needs_routes_first(steps):
        if drops_streams or set(routes) != set(planning.routes_meanwhile(before, steps)):
            routing.route(session, routes)
        routing.warn_of_certificates(session)
    elif drops_streams or of_kind(steps, Reroute):
        try:
            routing.route(session, routes)
        except ClusterError as error:
            session.fall_short(f"the proxy keeps their names until the next `up`: {error}")


def _add_change_and_remove(session: Session, steps: Sequence[Step]) -> ClusterStatus | None:
    """Add, change and remove services by one change of the cluster.  Returns its status after that change.

    They are saved first, so that the same command or `up` completes the change after an interruption.  If the
    cluster refuses it, the specification is restored.
    """
    services = [step.service for step in of_kind(steps, Save) if not _is_saved_last(step)]
    added = [step.service for step in of_kind(steps, Add) if not step.is_late]
    changed = [step.configured for step in of_kind(steps, Change) if not step.stays_stopped]
    removals = of_kind(steps, Remove)
    leaving = [step.service for step in removals if step.is_configured]
    staying = {service.id: service for service in (*session.spec.services, *services)}
    unrelated = interim.leaving([step.service for step in removals], list(staying.values()))

    before = session.spec
    _save_secrets(session, _secrets_for(services, steps))
    forgotten = [step.subject for step in removals if step.is_saved_first]
    _save_services(session, steps, [*services, *unrelated], forgotten)
    status = None
    former = list(before.services)
    if added or changed or leaving:
        former += planning.configured_services(session).values()
        try:
            status = running.configure_services(session, [*added, *changed], leaving)
        except ClusterError as error:
            # Removed services that are gone show that only the answer was lost.
            if not (forgotten and running.lacks_all(session, forgotten)):
                if forgotten or _was_refused(session, added, error):
                    session.save_spec(before)
                raise

    _save_services(session, steps, (), [step.subject for step in removals])
    addresses.release(session, former)
    return status


def _is_saved_last(step: Save) -> bool:
    """Whether the service of a step keeps its saved state until the switches have succeeded."""
    if isinstance(step, Add):
        return step.is_late
    if isinstance(step, Switch):
        return not (step.on_trial or step.is_saved_first)
    return isinstance(step, Change) and step.stays_stopped


def _secrets_for(services: Sequence[Service], steps: Sequence[Step]) -> list[SaveSecret]:
    """The secrets that those services need, except new values that a failed switch would take back."""
    needed = {name for service in services for name in service.secrets}
    unproven = {name for step in _remaining_switches(steps) if step.may_undo for name in step.service.secrets}
    return [
        step
        for step in of_kind(steps, SaveSecret)
        if step.subject in needed and not (step.replaces and step.subject in unproven)
    ]


def _was_refused(session: Session, added: Sequence[Service], error: ClusterError) -> bool:
    """Whether the cluster is unchanged after an error, as opposed to only its answer being lost."""
    if added:
        return running.lacks_all(session, [service.id for service in added])
    return not isinstance(error, NodeError) or bool(error.said)


def _remaining_switches(steps: Sequence[Step]) -> list[Switch]:
    """The switches that no handover has taken."""
    return [step for step in of_kind(steps, Switch) if not step.on_trial]


def _restore_saved_services(session: Session, steps: Sequence[Step]) -> None:
    """Return the services that differ from their saved state, as after an interruption."""
    for step in of_kind(steps, Restore):
        with session.report.step(f"restore the release and the settings of {step.subject}"):
            switch.switch_back(session, step.service)


def _switch_or_undo(session: Session, steps: Sequence[Step]) -> None:
    """Switch the services that have worked, then save them.  If one fails, all return."""
    targets = [step.service for step in _remaining_switches(steps) if step.may_undo]
    begun: list[Service] = []
    try:
        for batch in batches(targets, session.spec.services):
            switch.switch_and_watch(session, *batch, begun=begun)
    except switch.DidNotStayUp as error:
        lines = failures.explain(session, error.service, error)
        for service in reversed(begun):
            lines.append(_undo_switch(session, service.id))
        raise ClusterError(secrets.masked(session, "\n".join(lines), begun, _new_secrets(steps))) from error

    _save_secrets(session, steps)
    stopped = [step.service for step in of_kind(steps, Change) if step.stays_stopped]
    _save_services(session, steps, [*begun, *stopped])


def _undo_switch(session: Session, service_id: str) -> str:
    """Switch a service back to its saved state.  Returns the result as a sentence."""
    saved = session.spec.service(service_id)
    assert saved is not None
    current = history.with_status(session.spec, service_id, "current")
    target = f"release {current.number}" if current else "its former settings"
    try:
        with session.report.step(f"return {service_id} to {target}"):
            switch.switch_back(session, saved)
        view = views.find(session, service_id)
    except ClusterError as error:
        return f"{service_id} could not return to {target}: {error}. To try again: fab up {session.spec.name}"
    place = f" on {view.node}" if view.node else ""
    return f"{service_id} has returned to {target}, and is {view.state}{place}"


def _switch_without_undo(session: Session, steps: Sequence[Step]) -> None:
    """Save and switch the services that have no way back, such as those that have never worked."""
    services = [step.service for step in _remaining_switches(steps) if not step.may_undo]
    _save_services(session, steps, services)
    lines = []
    for service in services:
        try:
            switch.switch_and_watch(session, service)
        except switch.DidNotStayUp as error:
            lines += failures.explain(session, service, error)
            lines.append(f"{service.id} keeps its new settings, since it has no working ones to return to")
    if lines:
        raise ClusterError(secrets.masked(session, "\n".join(lines), services))


def _change_stopped_services(session: Session, steps: Sequence[Step]) -> None:
    """Give stopped services their new settings, without starting them."""
    services = [step.configured for step in of_kind(steps, Change) if step.stays_stopped]
    if services:
        running.configure_services(session, services, keep_stopped=[service.id for service in services])


def _new_secrets(steps: Sequence[Step]) -> dict[str, str]:
    """Return the values that the steps save, by name."""
    return {step.subject: step.value for step in of_kind(steps, SaveSecret)}


def _save_secrets(session: Session, steps: Sequence[Step]) -> None:
    secrets.save(session, _new_secrets(steps))


def _save_services(
    session: Session, steps: Sequence[Step], services: Sequence[Service], removed: Collection[str] = ()
) -> None:
    """Save services with their releases as the current ones, and forget the removed ones, in one write."""
    by_id = {service.id: service for service in (*session.spec.services, *services)}
    spec = data.leave_behind(session.spec, removed)
    spec = replace(spec, services=tuple(by_id[key] for key in by_id if key not in removed))

    # A service that only gets its place now has its release after its switch.
    targets = {step.subject: step.service for step in of_kind(steps, Save)}
    complete = [service.id for service in services if targets.get(service.id) == service]
    for step in of_kind(steps, Activate):
        if step.subject in complete:
            spec = history.activate(spec, step.release, former="rolled back")
    abandoned = [step.subject for step in of_kind(steps, GiveUp)]
    spec = history.settle(spec, [*complete, *abandoned, *removed], "interrupted")
    if spec != session.spec:
        session.save_spec(spec)


def _manifest_differs(session: Session, before: Session) -> bool:
    is_needed = manifest.is_needed(before.spec) or manifest.is_needed(session.spec)
    return is_needed and staging.render_manifest(session) != staging.render_manifest(before)


def forget_services(session: Session, ids: Collection[str]) -> None:
    """Delete services from the specification of a cluster whose nodes do not run."""
    former = session.spec.services
    changes.leave_services(session.spec.name, ids)
    _save_services(session, (), (), ids)
    changes.begin(*(Step(service_id, "forget") for service_id in ids))
    addresses.release(session, former)
