"""Maintenance mode: services keep running, but Pacemaker does not monitor, restart or move them."""

from ...core.errors import ClusterError, NotFound, Problem, UsageError, named
from ...core.pacemaker import edit
from ...core.pacemaker.formation import maintenance_script
from ...core.pacemaker.status import ClusterStatus
from ...core.preview import Step
from ...effects import changes
from ...effects.waiting import wait_until
from ..session import Session
from . import configuration, member, quorum, settling

_NOTICED = 20.0  # seconds for the coordinator to apply it


def switch(session: Session, *, on: bool, index: int | None = None, service: str = "") -> str:
    """Switch maintenance on or off for a node, a service or, without either, the whole cluster.

    Returns a phrase for the target.  Raises UsageError for both a node and a service, NotFound for an unknown
    target, ClusterError if the cluster does not apply it.
    """
    if index is not None and service:
        text = f"{named('node')} and {named('service')} cannot be combined: run the command for each"
        raise UsageError(Problem("", "node", text))
    node = "" if index is None else session.node(index).name
    found = quorum.require(session)
    if service and found.resource(service) is None:
        known = ", ".join(dict.fromkeys(each.id for each in found.resources if not each.fences)) or "none"
        raise NotFound(f"the cluster {session.spec.name!r} has no service {service!r} (known: {known})")
    what = node or service or session.spec.name
    if _held(found, node, service) == on:
        return what
    deed = "maintenance on: Pacemaker does not monitor, start or stop it" if on else "maintenance off"
    changes.begin(Step(what, deed))
    with session.report.step(f"{'start' if on else 'end'} the maintenance of {what}"):
        if node:
            member.run(session, session.running(), maintenance_script(node, on=on))
        else:
            configuration.change(session, lambda cib: edit.hold(cib, service, on=on), seconds=0)
        if not wait_until(
            lambda: _held(quorum.require(session.clear_cache()), node, service) in (on, None),
            timeout=_NOTICED,
        ):
            text = f"{what} is not in maintenance yet. To check it, run on a node: crm_mon -1"
            if not on:
                text = (
                    f"{what} is still in maintenance: another tool has set that for all resources. To see it,"
                    " run on a node: cibadmin --query --scope rsc_defaults"
                )
            raise ClusterError(text)
        if not on:
            configuration.until(session, seconds=settling.seconds_for(session.spec.services))
    return what


def _held(found: ClusterStatus, node: str, service: str) -> bool | None:
    """Whether it is in maintenance; None if that of its node or cluster hides it, or it is offline."""
    if node:
        known = found.member(node)
        return known.maintenance if known and known.online else None
    if not service:
        return found.maintenance
    instances = [each for each in found.resources if each.id == service]
    idle = {each.name for each in found.nodes if each.maintenance}
    if found.maintenance or any(each.blocked or idle.intersection(each.nodes) for each in instances):
        return None
    return not all(each.managed for each in instances)
