"""Move, restart and retry services."""

import xml.etree.ElementTree as ET
from contextlib import suppress

from ...core.errors import ClusterError, NodeError, UsageError
from ...core.pacemaker.foreign import against
from ...core.pacemaker.formation import cleanup_script, move_script, restart_script
from ...core.pacemaker.reasons import is_cut_off
from ...core.pacemaker.status import parse_status
from ...core.pacemaker.views import ServiceView
from ...core.preview import Step
from ...core.report import listed
from ...core.services import change
from ...core.spec.capabilities import holders
from ...core.spec.relations import move_problems, needed_by
from ...core.spec.service import Service
from ...effects import changes
from ..facts import pacemaker
from ..pacemaker import configuration, member, quorum, settling
from ..session import Session
from . import logs, running, views


def move(session: Session, service_id: str, index: int) -> ServiceView:
    """Move a service, and those that share its node, to a node, without leaving a constraint behind.

    Raises NotFound; UsageError if the place or a relation of one of them forbids that; ClusterError if a
    constraint of another tool does.
    """
    node = session.node(index)
    service = views.definition(session, service_id)
    ids_on_node = {view.id for view in views.overview(session) if view.node == node.name}
    if problems := move_problems(
        service.id, index, ids_on_node, session.spec.services, holders(session.spec)
    ):
        raise UsageError(problems)
    settling.require_free(session, quorum.require(session), [service.id], to=node.name)
    if bans := against(pacemaker.cib(session, session.running()), service.id, node.name):
        remedy = "Remove it with that tool"
        if all(constraint.startswith("cli-") for constraint in bans):
            clear = f"'sudo crm_resource --clear --resource {service_id}' --on={index}"
            remedy = f"To remove it: fab cluster.nodes.run {session.spec.name} {clear}"
        problem = f"{service_id} cannot run on {node.name} because of {listed(bans)}, set by another tool"
        raise ClusterError(f"{problem}. {remedy}")

    seconds = settling.seconds_for(session.spec.services)
    steps = [] if service.id in ids_on_node else [Step(service.id, f"move to {node.name}")]
    changes.begin(*steps)
    with session.report.step(f"move {service_id} to {node.name}"):
        script = move_script(service_id, node.name, seconds=seconds)
        try:
            output = member.run(session, session.running(), script, seconds=seconds)
        except NodeError as error:
            if not error.said:  # the connection broke
                raise
            raise ClusterError(_failure_on(session, service, node.name) or error.said) from error
    return running.require_running(session, parse_status(output.partition("\n")[2]), service_id)


def _failure_on(session: Session, service: Service, node: str) -> str:
    """Why a service failed on a node, and where it is now; empty if it did not fail there."""
    status = pacemaker.look(session, session.members()).found
    failures = status.failures if status else ()
    reasons = [
        failure.reason for failure in failures if (failure.resource, failure.node) == (service.id, node)
    ]
    if not reasons:
        return ""

    cause = reasons[-1]
    if is_cut_off(cause):
        log = logs.read(session, service, views.LAST_LOOK)
        output = [line.text for line in log if line.node == node and line.source != "systemd"]
        last = dict.fromkeys(output[-views.LAST_WORDS :])  # each attempt to start writes the same
        cause = "\n  ".join(last) or f"{cause} …"

    view = views.find(session, service.id)
    state = f"It runs on {view.node}" if view.running else f"It is {view.state}"
    return (
        f"{service.id} failed on {node}: {cause}\n"
        f"{state}. To see its output: fab service.logs {session.spec.name} {service.id}"
    )


def restart(session: Session, service_id: str) -> ServiceView:
    """Stop a service and those that start after it, and start them.  Raises NotFound, ClusterError."""
    views.definition(session, service_id)
    seconds = settling.seconds_for(session.spec.services)
    settling.require_free(session, quorum.require(session), [service_id])
    others = needed_by(service_id, session.spec.services)
    ids = [service_id, *(other for other, fields in others.items() if "after" in fields)]
    changes.begin(*(Step(affected_id, "stop and start again") for affected_id in ids))
    script = restart_script(service_id, seconds=seconds)
    if _is_running(session, service_id):
        return running.run(session, "restart", service_id, script, seconds)
    before = ET.fromstring(pacemaker.cib(session, session.running()))
    # Stopped first, so that a start in progress is not repeated.
    configuration.change(session, lambda cib: change.halt(cib, [service_id]), seconds=0)
    try:
        running.abort_starts(session, [service_id])
        return running.run(session, "restart", service_id, script, seconds)
    except ClusterError:
        with suppress(ClusterError):  # the first error is the reason
            configuration.change(session, lambda cib: change.resume(cib, before, [service_id]), seconds=0)
        raise


def cleanup(session: Session, service_id: str) -> ServiceView:
    """Clear the failures of a service, so that it is started again at once; otherwise like `restart`."""
    service = views.definition(session, service_id)
    seconds = settling.seconds_for([service])
    settling.require_free(session, quorum.require(session), [service_id])
    changes.begin(Step(service_id, "clear its failures, so that it is started again if it does not run"))
    if not _is_running(session, service_id):
        running.abort_starts(session, [service_id])
    script = cleanup_script(service_id, seconds=seconds)
    return running.run(session, "clean up", service_id, script, seconds)


def _is_running(session: Session, service_id: str) -> bool:
    return any(view.id == service_id and view.running for view in views.overview(session))
