"""Maintenance mode: services keep running, but Pacemaker does not monitor, restart or move them."""

from ...core.errors import ClusterError, NotFound, Problem, UsageError, named
from ...core.pacemaker import edit
from ...core.pacemaker.formation import maintenance_script
from ...core.pacemaker.status import ClusterStatus
from ...core.preview import Step
from ...effects import changes
from ..session import Session
from . import configuration, member, quorum, settling

_TIMEOUT = 20.0  # seconds for the coordinator to apply it


def switch(session: Session, *, on: bool, index: int | None = None, service: str = "") -> str:
    """Switch maintenance on or off for a node, a service or, without either, the whole cluster.

    Returns a phrase for the target.  Raises UsageError for both a node and a service, NotFound for an unknown
    target, ClusterError if the cluster does not apply it.
    """
    if index is not None and service:
        text = f"{named('node')} and {named('service')} cannot be combined: run the command for each"
        raise UsageError(Problem("", "node", text))
    node = "" if index is None else session.node(index).name
    status = quorum.require(session)
    if service and status.resource(service) is None:
        ids = [resource.id for resource in status.resources if not resource.fences]
        known = ", ".join(dict.fromkeys(ids)) or "none"
        raise NotFound(f"the cluster {session.spec.name!r} has no service {service!r} (known: {known})")
    target = node or service or session.spec.name
    if _in_maintenance(status, node, service) == on:
        return target

    def is_applied() -> bool:
        current = quorum.require(session)
        return _in_maintenance(current, node, service) in (on, None)

    action = "maintenance on: Pacemaker does not monitor, start or stop it" if on else "maintenance off"
    changes.begin(Step(target, action))
    with session.report.step(f"{'start' if on else 'end'} the maintenance of {target}"):
        if node:
            member.run(session, session.running(), maintenance_script(node, on=on))
        else:
            configuration.change(session, lambda cib: edit.hold(cib, service, on=on), seconds=0)
        if not session.wait_until(is_applied, timeout=_TIMEOUT):
            text = f"{target} is not in maintenance yet. To check it, run on a node: crm_mon -1"
            if not on:
                text = (
                    f"{target} is still in maintenance: another tool has set that for all resources. To see"
                    " it, run on a node: cibadmin --query --scope rsc_defaults"
                )
            raise ClusterError(text)
        if not on:
            configuration.wait_for_services(session, seconds=settling.seconds_for(session.spec.services))
    return target


def _in_maintenance(status: ClusterStatus, node: str, service: str) -> bool | None:
    """Whether it is in maintenance; None if that of its node or cluster hides it, or it is offline."""
    if node:
        node_status = status.member(node)
        return node_status.maintenance if node_status and node_status.online else None
    if not service:
        return status.maintenance
    instances = [resource for resource in status.resources if resource.id == service]
    idle = {peer.name for peer in status.nodes if peer.maintenance}
    if status.maintenance or any(
        resource.blocked or idle.intersection(resource.nodes) for resource in instances
    ):
        return None
    return not all(resource.managed for resource in instances)
