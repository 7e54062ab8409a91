"""Start and stop services in the cluster; errors explain why a service does not run."""

import xml.etree.ElementTree as ET
from collections.abc import Collection, Sequence
from contextlib import suppress
from functools import partial

from ...core.errors import ClusterError, NodeError, NodeFailures
from ...core.pacemaker import orders
from ...core.pacemaker.addresses import resource_id
from ...core.pacemaker.constraints import copies_id
from ...core.pacemaker.edit import Edit
from ...core.pacemaker.formation import abort_script, forget_removed_script
from ...core.pacemaker.reasons import sentences
from ...core.pacemaker.status import ClusterStatus
from ...core.pacemaker.views import ServiceView
from ...core.report import listed
from ...core.services import change
from ...core.services.attempts import Attempts, count_running, nodes_running, unstoppable_starts
from ...core.spec import copies
from ...core.spec.service import Service
from ..data import restore as data_restore
from ..facts import failures, pacemaker
from ..pacemaker import addresses, configuration, member, settling
from ..session import Session
from . import agents, reach, views


def configure_services(
    session: Session,
    new: Sequence[Service],
    gone: Sequence[Service] = (),
    *,
    keep_stopped: Collection[str] = (),
    also: Edit = lambda cib: None,
    displaced: Sequence[Service] = (),
) -> ClusterStatus:
    """Run services on the cluster, and remove those that are `gone`; returns the cluster's new status.

    One change starts and stops them, a second one removes the stopped services.  Raises ClusterError if the
    cluster rejects the change, or if a service does not stop; then everything is restored.
    The wait ends when all copies of all services run, or when the first service has failed: see Attempts.
    `keep_stopped`: ids of services that only get their new configuration.
    `also`: a further edit in the same change, by which copies of the `displaced` services stop first.
    """
    data_restore.restore(session, new)
    nodes = session.members()
    before = ET.fromstring(pacemaker.cib(session, session.running()))
    ids = [service.id for service in new]
    leaving = [service.id for service in gone]
    agent = addresses.agent(session)
    held = [service_id for service_id in ids if service_id in session.spec.held_services]
    started = [service for service in new if service.id not in (*keep_stopped, *held)]
    awaited = [service.id for service in started]
    awaited += {resource_id(service.address) for service in started if service.address}
    former = _status(session)
    attempts = Attempts(started, former.failures, unstoppable_starts(former))
    dependents = [
        service for service in started if service.depends_on and not nodes_running(former, service.id)
    ]
    # If a start fails, Pacemaker tries the next node.
    seconds = settling.seconds_for([*list(new) * len(nodes), *gone, *displaced])
    advised = agents.advised_timeouts(session, [*new, *gone])
    seconds += sum(timeouts.get("start", 0) + timeouts.get("stop", 0) for timeouts in advised.values())

    def edit(cib: ET.Element) -> None:
        change.put(cib, new, nodes, agent)
        orders.await_dependencies(cib, dependents, session.spec.held_services)
        change.raise_timeouts(cib, new, advised)
        change.resume(cib, before, keep_stopped)
        change.halt(cib, held)
        change.halt(cib, leaving, before=ids)
        also(cib)

    watch = partial(_report_progress, session, attempts, ids, leaving)
    with session.report.step(_title(ids, leaving)):
        status = configuration.change(
            session, edit, running=awaited, stopped=leaving, seconds=seconds, watch=watch
        )
        active = [resource.id for resource in status.resources if resource.id in leaving and resource.active]
        if active:
            _restore_configuration(session, before, [*ids, *leaving])
            problem = f"{listed(active)} could not be stopped, so nothing was changed"
            raise ClusterError("\n".join([problem, *views.explained(session, active)]))
        if leaving:
            _forget_failures(session, status, leaving)
            if awaited:
                drop = partial(change.drop, ids=leaving)
                status = configuration.change(session, drop, running=awaited, seconds=seconds, watch=watch)
            else:
                status = configuration.drop_services(session, leaving, seconds=seconds)
        reduced = _losing_copies(before, started)
        if reduced:
            # Their former copies have passed for the new instance.
            status = configuration.settle(session, reduced, seconds=seconds, watch=watch)
        if any(service.copies and nodes_running(status, service.id) for service in started):
            status = _await_all_copies(session, attempts, status, seconds)

    if have_run := [service.id for service in dependents if nodes_running(status, service.id)]:
        configuration.change(session, partial(orders.release, ids=have_run), seconds=0)
    _warn_of_overdue_copies(session, attempts, status)
    reach.warn_of_closed(session, started, status)
    return status


def _restore_configuration(session: Session, before: ET.Element, ids: Sequence[str]) -> None:
    """Configure those services as in that CIB again, or warn."""
    try:
        configuration.change(session, lambda cib: change.restore(cib, before, ids))
    except ClusterError as error:
        session.report.warn(f"the change could not be undone: {error}")


def _forget_failures(session: Session, status: ClusterStatus, ids: Sequence[str]) -> None:
    """Clear the failures of those services, which would outlive their resources."""
    failed = {count.resource for count in status.fail_counts if count.resource in ids}
    failed |= {mark.resource for mark in status.start_failures if mark.resource in ids}
    if failed:
        instances = {mark.instance for mark in status.start_failures if mark.resource in ids} - {""}
        member.run(session, session.running(), forget_removed_script(failed, instances))


def _losing_copies(before: ET.Element, services: Sequence[Service]) -> list[str]:
    """The ids of the single instances that had copies in that CIB."""
    clones = {clone.get("id") for clone in before.iter("clone")}
    return [service.id for service in services if not service.copies and copies_id(service.id) in clones]


def _title(ids: Sequence[str], leaving: Sequence[str]) -> str:
    actions = []
    if ids:
        actions.append(f"start {listed(ids)}")
    if leaving:
        actions.append(f"stop {listed(leaving)}")
    return " and ".join(actions)


def _report_progress(
    session: Session, attempts: Attempts, ids: Sequence[str], leaving: Sequence[str], status: ClusterStatus
) -> bool:
    """Report how many services run, and abort starts of leaving services.  Returns whether to give up."""
    if ids:
        done = [service_id for service_id in ids if nodes_running(status, service_id)]
        session.report.node("services", f"{len(done)} of {len(ids)} run")

    remaining = [resource for resource in status.resources if resource.id in leaving and resource.active]
    if starting := sorted({name for name, _ in unstoppable_starts(status) if name in leaving}):
        abort_starts(session, starting)
    return attempts.are_hopeless(status) and not remaining


def _warn_of_overdue_copies(session: Session, attempts: Attempts, status: ClusterStatus) -> None:
    for service_id in sorted(attempts.overdue):
        if nodes_running(status, service_id):
            remedy = f"To see why: fab cluster.status {session.spec.name}"
            session.report.warn(f"{service_id} runs, but a start of it has timed out. {remedy}")


def _status(session: Session) -> ClusterStatus:
    """The cluster's status.  Raises ClusterError if no node has one."""
    node = pacemaker.member(session, session.running())
    return session.answers([node], pacemaker.STATUS)[node.name]


def _await_all_copies(
    session: Session, attempts: Attempts, status: ClusterStatus, seconds: int
) -> ClusterStatus:
    """The status once all services and copies run or are overdue, or the cluster has settled."""
    if attempts.are_complete(status):
        return status
    return configuration.settle(session, attempts.ids, seconds=seconds, watch=attempts.are_complete)


def abort_starts(session: Session, ids: Sequence[str], *, background: bool = False) -> None:
    """Abort the starts of services that Pacemaker waits for, on any node; with `background`, all of them."""
    script = abort_script(ids, background=background)
    # A node that cannot be reached starts nothing; otherwise Pacemaker waits for it as usual.
    with suppress(NodeFailures):
        session.remote.fan_out(
            session.running(), "abort starts in progress", lambda node: session.remote.sudo(node, script)
        )


def lacks_all(session: Session, ids: Sequence[str]) -> bool:
    """Whether the cluster certainly has none of those services, whatever the output of a change was."""
    try:
        services = pacemaker.services(session, session.running())
    except ClusterError:
        return False
    return services.keys().isdisjoint(ids)


def start_by_script(
    session: Session,
    action: str,
    service: Service,
    script: str,
    seconds: int,
    followers: Sequence[Service] = (),
) -> ServiceView:
    """Run a script that starts a service, and wait for all its copies and for the `followers` that ran.

    Raises ClusterError with the reasons if it does not run, or if a copy or a follower does not return.
    """
    former = _status(session)
    services = [service, *(follower for follower in followers if nodes_running(former, follower.id))]
    attempts = Attempts(services, former.failures)
    with session.report.step(f"{action} {service.id}"):
        try:
            output = member.run(session, session.running(), script, seconds=seconds)
        except NodeError as error:
            raise _not_running(session, service.id, error.said or str(error)) from error
        status = configuration.wait_for_services(
            session, running=[service.id], seconds=seconds, watch=attempts.are_hopeless, output=output
        )
        require_running(session, status, service.id)

        status = _await_all_copies(session, attempts, status, seconds)
        for started in services:
            _require_former_copies(session, started, former, status)
        return require_running(session, status, service.id)


def _require_former_copies(
    session: Session, service: Service, former: ClusterStatus, status: ClusterStatus
) -> None:
    """Raise ClusterError unless a service runs, with its number of copies or on each node that had one."""
    require_running(session, status, service.id)
    lacking = nodes_running(former, service.id).intersection(status.online) - nodes_running(
        status, service.id
    )
    place = f" on {listed(sorted(lacking))}"
    is_whole = not (service.copies and lacking)
    if copies.number(service):
        place = " with all of its copies"
        is_whole = count_running(status, service.id) >= count_running(former, service.id)
    if not is_whole:
        own = [failure for failure in status.failures if failure.resource == service.id]
        reasons = sentences(failures.whole(session, own, status.online))
        lines = [f"{service.id} has not started again{place}"]
        lines += [f"  {reason}" for reason in reasons]
        lines.append(f"To try again: fab service.cleanup {session.spec.name} {service.id}")
        raise ClusterError("\n".join(lines))


def require_running(session: Session, status: ClusterStatus, service_id: str) -> ServiceView:
    """A service in that status.  Raises ClusterError with the reasons if it does not run."""
    look = pacemaker.Look(found=status, problems=())
    for view in pacemaker.service_views(session, session.members(), look):
        if view.id == service_id and view.running:
            return view
    raise _not_running(session, service_id)


def _not_running(session: Session, service_id: str, text: str = "") -> ClusterError:
    reasons = views.find(session, service_id).reasons
    if reasons or not text:
        text = "\n".join([f"{service_id} does not run", *(f"  {reason}" for reason in reasons)])
    name = session.spec.name
    return ClusterError(
        f"{text}\n{service_id} stays defined. To check it: fab service.status {name} {service_id}; to remove"
        f" it: fab service.remove {name} {service_id}"
    )
