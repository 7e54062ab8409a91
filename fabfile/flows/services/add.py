"""Add services to a cluster."""

from dataclasses import replace

from ...core.errors import ClusterError, Problem, UsageError
from ...core.pacemaker.views import ServiceView
from ...core.preview import Step
from ...core.services.change import id_problems
from ...core.services.difference import described, differing
from ...core.spec.relations import needed
from ...core.spec.service import Service
from ...effects import changes
from ..facts import pacemaker
from ..pacemaker import configuration, quorum, settling
from ..session import Session
from . import addresses, delivery, deploy, goals, hosts, phase, running
from .checks import check


def add(session: Session, service: Service) -> ServiceView:
    """Run a service on the cluster, wait until it runs, and save it.

    Raises UsageError with every problem before anything is changed; ClusterError if it does not run: then it
    stays defined for inspection.
    """
    others = check(session, service)
    nodes = session.running()
    [service] = addresses.chosen(session, [service])
    prepared = delivery.prepare(session, [service])
    [service] = prepared.services
    saved = session.spec.service(service.id)
    is_saved = saved == service
    hosts.look(session, nodes, [service])
    settling.require_free(session, quorum.require(session), [service.id])
    present = pacemaker.services(session, nodes)

    if service.id in present and saved and saved.release and differing(saved, service) == ["release"]:
        return deploy.update(session, goals.read(session, [service])).service
    if service.id in present and is_saved:
        changes.begin()
        # An earlier call was interrupted after the cluster had accepted the service: it only remains to wait
        # for it.
        seconds = settling.seconds_for([service] * len(nodes))
        status = configuration.until(session, running=[service.id], seconds=seconds)
        return running.require_running(session, status, service.id)
    if service.id in present:
        name = session.spec.name
        text = (
            f"{name!r} already has a service {service.id!r} with other options. To change it, edit the output"
            f" of 'fab service.export {name}' and apply it; or remove it first: fab service.remove {name}"
            f" {service.id}"
        )
        raise UsageError(Problem("", "id", text))
    if problems := id_problems([service.id], pacemaker.cib(session, nodes)):
        raise UsageError(problems)
    hosts.check_hosts(session, nodes, [service])
    prepared = prepared.only([service.id])
    delivery.require_possible(session, prepared)

    # Saved first: if a crash keeps it out of the cluster, the same command or `up` adds it.
    services = (*others, service)
    needed_ids = needed(service.id, services)
    missing = [other for other in phase.compare(services, present).added if other.id in needed_ids]
    steps = [*delivery.steps(session, prepared)]
    steps += [Step(added.id, "add", tuple(described(added))) for added in missing]
    before = session
    session = delivery.record(session, prepared) if changes.active() else delivery.stage(session, prepared)
    session = delivery.save(
        replace(session, spec=replace(session.spec, services=services)), prepared, proven=False
    )
    changes.leave_services(session.spec.name, (), missing)
    changes.begin(*steps)

    try:
        status = running.put(session, missing)
    except ClusterError:
        if running.refused(session, [service.id]):
            before.save_spec(before.spec)
        raise
    if service.copies and prepared.services:
        status = configuration.until(session, seconds=settling.seconds_for([service]))
    view = running.require_running(session, status, service.id)
    delivery.tidy(session, session, proven=prepared.ids)
    return view
