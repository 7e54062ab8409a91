"""Add services to a cluster."""

from dataclasses import replace

from ...core.errors import ClusterError, Problem, UsageError
from ...core.pacemaker.views import ServiceView
from ...core.preview import Step
from ...core.services.capacity import wish_problems
from ...core.services.change import id_problems
from ...core.services.difference import described
from ...core.spec.capabilities import holders
from ...core.spec.relations import needed
from ...core.spec.service import Service, shell_problems, validate
from ...effects import changes
from ...effects.store import log
from ..facts import pacemaker
from ..pacemaker import configuration, quorum, settling
from ..session import Session
from . import addresses, hosts, phase, running


def add(session: Session, service: Service) -> ServiceView:
    """Run a service on the cluster, wait until it runs, and save it.

    Raises UsageError with every problem before anything is changed; ClusterError if it does not run: then it
    stays defined for inspection.
    """
    others = check(session, service)
    nodes = session.running()
    [service] = addresses.chosen(session, [service])
    is_saved = session.spec.service(service.id) == service
    hosts.look(session, nodes, [service])
    settling.require_free(session, quorum.require(session), [service.id])
    present = pacemaker.services(session, nodes)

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

    # Saved first: if a crash keeps it out of the cluster, the same command or `up` adds it.
    before = session
    session = session.save_spec(replace(session.spec, services=(*others, service)))
    needed_ids = needed(service.id, session.spec.services)
    differences = phase.compare(session.spec.services, present)
    missing = [other for other in differences.added if other.id in needed_ids]
    changes.leave_services(session.spec.name, (), missing)
    changes.begin(*(Step(added.id, "add", tuple(described(added))) for added in missing))

    try:
        status = running.put(session, missing)
    except ClusterError:
        if running.refused(session, [service.id]):
            before.save_spec(before.spec)
        raise
    return running.require_running(session, status, service.id)


def check(session: Session, *wanted: Service, keep_others: bool = True) -> list[Service]:
    """Raise UsageError with every problem that is visible without a node; returns the services to keep."""
    log.conceal(value for service in wanted for _, value in service.env)
    ids = {service.id for service in wanted}
    others = [known for known in session.spec.services if keep_others and known.id not in ids]
    capable_nodes = holders(session.spec)
    indexes = session.spec.indexes

    problems = []
    for service in wanted:
        problems += validate(service, indexes, capable_nodes)
    for service in wanted:
        problems += shell_problems(service, session.spec.service(service.id))
    problems += wish_problems([*others, *wanted], indexes, capable_nodes, session.spec.database_ids)
    if problems:
        raise UsageError(problems)
    return others
