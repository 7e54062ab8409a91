"""Start and stop services in the cluster; errors explain why a service does not run."""

import xml.etree.ElementTree as ET
from collections.abc import Collection, Sequence
from contextlib import suppress

from ...core.errors import ClusterError, NodeError, NodeFailures
from ...core.pacemaker.addresses import resource_id
from ...core.pacemaker.formation import abort_script, forget_script
from ...core.pacemaker.status import RUNNING, ClusterStatus, parse_status
from ...core.pacemaker.views import ServiceView
from ...core.report import listed
from ...core.services import change
from ...core.spec.service import Service
from ..facts import pacemaker
from ..machines import data_restore
from ..pacemaker import configuration, member, settling
from ..session import Session
from . import addresses, agents, views


def put(
    session: Session,
    new: Sequence[Service],
    gone: Sequence[Service] = (),
    *,
    keep_stopped: Collection[str] = (),
) -> ClusterStatus:
    """Run services on the cluster, and remove those that are `gone`; returns the cluster's new status.

    One change starts and stops them, a second one removes the stopped services.  Raises ClusterError if the
    cluster rejects the change, or if a service does not stop; then everything is restored.
    `keep_stopped`: ids of services that only get their new configuration.
    """
    data_restore.restore(session, new)
    nodes = session.members()
    before = ET.fromstring(pacemaker.cib(session, session.running()))
    ids = [service.id for service in new]
    leaving = [service.id for service in gone]
    agent = addresses.agent(session)
    started = [service for service in new if service.id not in keep_stopped]
    awaited = [service.id for service in started]
    awaited += {resource_id(service.address) for service in started if service.address}
    # If a start fails, Pacemaker tries the next node.
    attempts = list(new) * len(nodes)
    seconds = settling.seconds_for([*attempts, *gone])
    advised = agents.advised_timeouts(session, [*new, *gone])
    seconds += sum(timeouts.get("start", 0) + timeouts.get("stop", 0) for timeouts in advised.values())

    def edit(cib: ET.Element) -> None:
        change.put(cib, new, nodes, agent)
        change.raise_timeouts(cib, new, advised)
        change.resume(cib, before, keep_stopped)
        change.halt(cib, leaving, before=ids)

    def show(current: ClusterStatus) -> None:
        if ids:
            done = len(
                {
                    resource.id
                    for resource in current.resources
                    if resource.id in ids and resource.role in RUNNING
                }
            )
            session.report.node("services", f"{done} of {len(ids)} run")
        starting = [
            resource.id
            for resource in current.resources
            if resource.id in leaving and resource.role == "Starting"
        ]
        if starting:
            abort_starts(session, starting)

    actions = []
    if ids:
        actions.append(f"start {listed(ids)}")
    if leaving:
        actions.append(f"stop {listed(leaving)}")
    with session.report.step(" and ".join(actions)):
        status = configuration.change(
            session, edit, running=awaited, stopped=leaving, seconds=seconds, show=show
        )
        active = [resource.id for resource in status.resources if resource.id in leaving and resource.active]
        if active:
            try:
                configuration.change(session, lambda cib: change.restore(cib, before, [*ids, *leaving]))
            except ClusterError as error:
                session.report.warn(f"the change could not be undone: {error}")
            problem = f"{listed(active)} could not be stopped, so nothing was changed"
            raise ClusterError("\n".join([problem, *views.explained(session, active)]))
        if leaving:
            failed = {count.resource for count in status.fail_counts if count.resource in leaving}
            if failed:
                member.run(session, session.running(), forget_script(failed))  # they outlive a resource
            status = configuration.change(
                session, lambda cib: change.drop(cib, leaving), running=awaited, seconds=seconds
            )
    return status


def abort_starts(session: Session, ids: Sequence[str]) -> None:
    """Abort starts of services that are in progress, on any node: Pacemaker would wait for them."""
    script = abort_script(ids)
    # A node that cannot be reached starts nothing; otherwise Pacemaker waits for it as usual.
    with suppress(NodeFailures):
        session.remote.fan_out(
            session.running(), "abort starts in progress", lambda node: session.remote.sudo(node, script)
        )


def refused(session: Session, ids: Sequence[str]) -> bool:
    """Whether the cluster certainly has none of those services, whatever the output of a change was."""
    try:
        services = pacemaker.services(session.clear_cache(), session.running())
    except ClusterError:
        return False
    return services.keys().isdisjoint(ids)


def run(session: Session, action: str, service_id: str, script: str, seconds: int) -> ServiceView:
    """Run a script that ends when the service runs.  Raises ClusterError with the reasons if it does not."""
    with session.report.step(f"{action} {service_id}"):
        try:
            output = member.run(session, session.running(), script, seconds=seconds)
        except NodeError as error:
            raise _not_running(session, service_id, error.said or str(error)) from error
        return require_running(session, parse_status(output.partition("\n")[2]), service_id)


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
