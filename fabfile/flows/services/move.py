"""Move, restart and retry services."""

import xml.etree.ElementTree as ET
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial

from ...core.errors import ClusterError, NodeError, UsageError
from ...core.pacemaker.addresses import resource_id
from ...core.pacemaker.constraints import copies_id
from ...core.pacemaker.foreign import against
from ...core.pacemaker.formation import cleanup_script, move_script, restart_script
from ...core.pacemaker.status import ClusterStatus
from ...core.pacemaker.views import ServiceView
from ...core.preview import Step
from ...core.report import listed
from ...core.services import change, jobs, suspension
from ...core.services.attempts import Attempts, count_running, nodes_running
from ...core.spec import copies
from ...core.spec.capabilities import holders
from ...core.spec.node import Node
from ...core.spec.relations import groups, in_start_order, move_problems, needed_by
from ...core.spec.service import Service, is_proxied, is_single
from ...core.templates import script
from ...effects import changes
from ..facts import failures, pacemaker, volumes
from ..pacemaker import configuration, member, quorum, settling
from ..session import Session
from . import running, views

# Seconds for which a move waits for other users of a disk.
_DISK_PATIENCE = 60


def move(session: Session, service_id: str, index: int) -> ServiceView:
    """Move a service, and those that share its node, to a node, without leaving a constraint behind.

    Raises NotFound; UsageError if the place or a relation of one of them forbids that; ClusterError if a
    constraint of another tool does, or if their disk is in use.
    """
    node = session.node(index)
    service = views.definition(session, service_id)
    ids_on_node = {view.id for view in views.overview(session) if view.node == node.name}
    if problems := move_problems(
        service.id, index, ids_on_node, session.spec.services, holders(session.spec)
    ):
        raise UsageError(problems)
    leaders = _leaders(session, service)
    before = quorum.require(session)
    settling.require_free(session, before, [service.id, *leaders], to=node.name)
    for moved_id in (service.id, *leaders):
        _require_unbanned(session, moved_id, node)

    seconds = settling.seconds_for(session.spec.services)
    attempts = Attempts([service], before.failures)
    steps = [] if service.id in ids_on_node else [Step(service.id, f"move to {node.name}")]
    changes.begin(*steps)
    with session.report.step(f"move {service_id} to {node.name}"):
        if steps:
            _await_free_disks(session, service)
        affected = _affected(session, service)
        moving = move_script(service_id, node.name, leaders=leaders, affected=affected, seconds=seconds)
        try:
            output = member.run(session, session.running(), moving, seconds=seconds)
        except NodeError as error:
            if not error.said:  # the connection broke
                raise
            raise ClusterError(_failure_on(session, service, node.name) or error.said) from error
        status = configuration.wait_for_services(
            session, running=[service_id], seconds=seconds, watch=attempts.are_hopeless, output=output
        )
    has_arrived = node.name in nodes_running(status, service_id)
    failure = "" if has_arrived else _failure_on(session, service, node.name)
    if failure:
        raise ClusterError(failure)
    return running.require_running(session, status, service_id)


def _await_free_disks(session: Session, service: Service) -> None:
    """Raises ClusterError.  The service would stop, and then fail to get its disk on the other node."""
    known = {other.id: other for other in session.spec.services}
    moving = [known[member_id] for member_id in groups(known).get(service.id, [service.id])]
    session.wait_until(lambda: not volumes.claimed_disks(session, moving), timeout=_DISK_PATIENCE, poll=2)
    for disk, node in volumes.claimed_disks(session, moving).items():
        raise ClusterError(
            f"{service.id} stays on {node}, where a job, a command or a backup still uses the disk {disk}."
            " Try again when that has ended"
        )


def _leaders(session: Session, service: Service) -> list[str]:
    """The other services on its node that are named in an option `with`.  No service pulls them along."""
    known = {other.id: other for other in session.spec.services}
    group = groups(known).get(service.id, [])
    followed = {leader for member_id in group for leader in known[member_id].beside}
    return [member_id for member_id in group if member_id in followed and member_id != service.id]


def _affected(session: Session, service: Service) -> set[str]:
    """The resources that move with a service, and the running services that restart after those."""
    known = {other.id: other for other in session.spec.services}
    ids = set(groups(known).get(service.id, [service.id]))
    started = {view.id for view in views.overview(session) if view.running}
    for other in in_start_order(session.spec.services):
        if other.id in started and not ids.isdisjoint(other.after):
            ids.add(other.id)
    return ids | {resource_id(other.address) for other in known.values() if other.id in ids and other.address}


def _require_unbanned(session: Session, service_id: str, node: Node) -> None:
    """Raise ClusterError if a constraint of another tool keeps a service off a node."""
    bans = against(pacemaker.cib(session, session.running()), service_id, node.name)
    if not bans:
        return
    remedy = "Remove it with that tool"
    if all(constraint.startswith("cli-") for constraint in bans):
        clear = f"'sudo crm_resource --clear --resource {service_id}' --on={node.index}"
        remedy = f"To remove it: fab cluster.nodes.run {session.spec.name} {clear}"
    problem = f"{service_id} cannot run on {node.name} because of {listed(bans)}, set by another tool"
    raise ClusterError(f"{problem}. {remedy}")


def _failure_on(session: Session, service: Service, node: str) -> str:
    """Why a service failed on a node, and where it is now; empty if it did not fail there."""
    status = pacemaker.look(session, session.members()).found
    recorded = status.failures if status else ()
    there = [failure for failure in recorded if (failure.resource, failure.node) == (service.id, node)]
    if not there:
        return ""

    cause = failures.whole(session, there, [node])[-1].reason
    view = views.find(session, service.id)
    state = f"It runs on {view.node}" if view.running else f"It is {view.state}"
    return (
        f"{service.id} failed on {node}: {cause}\n"
        f"{state}. To see its output: fab service.logs {session.spec.name} {service.id}"
    )


def restart(session: Session, service_id: str, *, runs_again: bool = False) -> ServiceView:
    """Stop a service and those that start after it, and start them.  Raises NotFound, ClusterError.

    `runs_again`: a container that runs once does so, even if it has succeeded before.
    """
    service = views.definition(session, service_id)
    seconds = settling.seconds_for(session.spec.services)
    settling.require_free(session, quorum.require(session), [service_id])
    takes_turns = not is_single(service) and copies.resource(service) != "unique"
    if takes_turns and is_proxied(service) and _is_running(session, service_id):
        changes.begin(Step(service_id, "drain and restart its copies one at a time"))
        return _restart_copies(session, service)
    others = needed_by(service_id, session.spec.services)
    followers = [other for other in session.spec.services if "after" in others.get(other.id, ())]
    ids = [service_id, *(follower.id for follower in followers)]
    changes.begin(*(Step(affected_id, "stop and start again") for affected_id in ids))
    _end_hold(session, service_id)
    if service.run_once and runs_again:
        configuration.change(session, partial(jobs.allow_another_run, service_id=service_id), seconds=0)
    restarting = restart_script(service_id, seconds=seconds)
    if _is_running(session, service_id):
        return running.start_by_script(session, "restart", service, restarting, seconds, followers)
    before = ET.fromstring(pacemaker.cib(session, session.running()))
    # Stopped first, so that a start in progress is not repeated.
    configuration.change(session, partial(suspension.suspend, ids=[service_id]), seconds=0)
    try:
        running.abort_starts(session, [service_id])
        return running.start_by_script(session, "restart", service, restarting, seconds)
    except ClusterError:
        with suppress(ClusterError):  # the first error is the reason
            configuration.change(session, partial(_as_before, before=before, ids=[service_id]), seconds=0)
        raise


def _end_hold(session: Session, service_id: str) -> None:
    """Let later commands treat a held service like any other, since the user has started it."""
    spec = session.spec
    if service_id not in spec.held_services:
        return

    def others(ids: Sequence[str]) -> tuple[str, ...]:
        return tuple(other for other in ids if other != service_id)

    restore = replace(spec.restore, held_jobs=others(spec.restore.held_jobs)) if spec.restore else None
    session.save_spec(replace(spec, restore=restore, kept_stopped=others(spec.kept_stopped)))


def _as_before(cib: ET.Element, before: ET.Element, ids: Sequence[str]) -> None:
    suspension.resume(cib, ids)
    change.resume(cib, before, ids)


def _restart_copies(session: Session, service: Service) -> ServiceView:
    """Raises ClusterError at the first copy that does not return, and leaves the rest running."""
    for node in sorted(nodes_running(quorum.require(session), service.id)):
        with session.report.step(f"restart {service.id} on {node}"):
            _restart_copy(session, service, node)
    return running.require_running(session, quorum.require(session), service.id)


def _restart_copy(session: Session, service: Service, node: str) -> None:
    seconds = settling.seconds_for([service])
    ban = partial(script, "services/restart-copy.sh", clone=copies_id(service.id), node=node)
    count = count_running(quorum.require(session), service.id)
    try:
        member.run(session, session.running(), ban(ban="yes"))
        before = configuration.settle(
            session, [service.id], seconds=seconds, watch=lambda status: service.id not in status.on(node)
        )
    finally:
        member.run(session, session.running(), ban(ban=""))

    def is_back(status: ClusterStatus) -> bool:
        if copies.number(service):  # its successor may have started on a spare node
            return count_running(status, service.id) >= count
        return node in nodes_running(status, service.id)

    def has_result(status: ClusterStatus) -> bool:
        failed = [failure for failure in status.failures if failure not in before.failures]
        return is_back(status) or any(f.resource == service.id for f in failed)

    after = configuration.settle(session, [service.id], seconds=seconds, watch=has_result)
    if not is_back(after):
        reason = _failure_on(session, service, node)
        raise ClusterError(reason or f"{service.id} has not started again on {node}")


def cleanup(session: Session, service_id: str) -> ServiceView:
    """Clear the failures of a service, so that it is started again at once; otherwise like `restart`."""
    service = views.definition(session, service_id)
    seconds = settling.seconds_for([service])
    settling.require_free(session, quorum.require(session), [service_id])
    changes.begin(Step(service_id, "clear its failures, so that it is started again if it does not run"))
    if not _is_running(session, service_id):
        running.abort_starts(session, [service_id], background=True)
    return running.start_by_script(session, "clean up", service, cleanup_script(service_id), seconds)


def _is_running(session: Session, service_id: str) -> bool:
    return any(view.id == service_id and view.running for view in views.overview(session))
