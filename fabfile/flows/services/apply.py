"""Apply a file of services to a cluster: the differences, and one change that removes them."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace

from ...core.errors import ClusterError, NodeError, UsageError
from ...core.pacemaker.status import RUNNING, ClusterStatus
from ...core.releases import history, updates
from ...core.services import file as service_file
from ...core.services import rolling
from ...core.services.change import foreign, halted, id_problems
from ...core.services.difference import Plan, differing, plan
from ...core.spec.service import Service, shell_problems
from ...effects import changes
from ..facts import pacemaker
from ..pacemaker import configuration, quorum, settling
from ..session import Session
from . import addresses, delivery, running, views
from .checks import check
from .hosts import check_hosts

# Fields that require something of the node: a change of them requires a check of the nodes.
_ON_THE_NODE = {"address", "command", "ready", "health", "user", "cwd", "cpu", "source"}
# The number of services for which the reasons of a failure are looked up.
_EXPLAINED = 10


def apply(
    session: Session,
    wanted: Sequence[Service],
    *,
    keep_others: bool = False,
    compare: bool = False,
    show: Callable[[Plan], None] = lambda plan: None,
) -> Plan:
    """Run exactly these services on the cluster; with `keep_others`, keep those that are not listed.

    `show` is called with the differences before anything is changed; with `compare` nothing is.  Everything
    is one change of the cluster's configuration; deployments follow it.  May be interrupted and repeated.
    Raises UsageError with every problem before anything is changed, ClusterError if a service does not run.
    """
    check(session, *wanted, keep_others=keep_others)
    for service in wanted:
        for problem in shell_problems(service):
            session.report.warn(str(problem))

    session.running()  # without nodes, no source is read
    prepared = delivery.prepare(session, addresses.chosen(session, wanted))
    return apply_prepared(session, prepared, keep_others=keep_others, compare=compare, show=show)


def apply_prepared(
    session: Session,
    prepared: delivery.Delivery,
    *,
    keep_others: bool = False,
    compare: bool = False,
    show: Callable[[Plan], None] = lambda plan: None,
) -> Plan:
    """Like apply(), with checked services whose sources and secrets were read."""
    # The differences, and whether the nodes can run what is new
    nodes = session.running()
    wanted = prepared.services
    xml = pacemaker.cib(session, nodes)
    present = pacemaker.parsed(session, xml, session.members())
    if problems := id_problems([service.id for service in wanted], xml):
        raise UsageError(problems)
    differences = plan(wanted, present, session.spec.services, halted=halted(xml), keep_others=keep_others)
    if problems := updates.problems(differences):
        raise UsageError(problems)
    check_hosts(session, nodes, _with_new_requirements(differences))
    if compare:
        show(differences)
        return differences

    # What would keep the cluster from changing it
    touched = [service.id for service in (*differences.touched, *differences.removed)]
    status = quorum.require(session)
    if touched:
        settling.require_free(session, status, touched)
    changes.leave_services(
        session.spec.name, [service.id for service in differences.removed], differences.wanted
    )

    restarting = [change.after.id for change in differences.changed if change.restarts]
    unsaved = [service.id for service in wanted if not history.is_saved(session.spec, service)]
    prepared = prepared.only([*(service.id for service in differences.added), *restarting, *unsaved])
    delivery.require_possible(session, prepared)

    changes.begin(*delivery.steps(session, prepared), *differences.steps())
    show(differences)
    before = session
    session = delivery.stage(session, prepared)
    now, switched = updates.postponed(differences, session.spec, rolling.unfinished(xml))
    if not now.empty:
        session, status = _change(session, now, present)
    elif session.spec.services != now.wanted:
        session = session.save_spec(replace(session.spec, services=now.wanted))
    if started := prepared.only(set(prepared.ids) - {service.id for service in switched}).services:
        session = delivery.save(session, replace(prepared, services=started), proven=False)
    if switched:
        prepared = replace(prepared, services=switched)
        with delivery.giving_up_on_error(session, prepared.ids):
            delivery.switch_all(session, prepared)
        session = delivery.save(session, prepared, proven=True)
        status = quorum.require(session.clear_cache())

    # Unchanged services have to run, too.
    ids = [service.id for service in wanted]
    if _idle(status, ids):
        with session.report.step("wait until the services run"):
            status = configuration.until(session, running=ids, seconds=settling.seconds_for(wanted))
    if idle := _idle(status, ids):
        raise _not_running(session, idle)
    delivery.tidy(session, before, proven=ids)
    return differences


def _with_new_requirements(differences: Plan) -> list[Service]:
    """The services that may need something new of the nodes."""
    services = list(differences.added)
    for change in differences.changed:
        if _ON_THE_NODE.intersection(differing(change.before, change.after)):
            services.append(change.after)
    return services


def _not_running(session: Session, ids: Sequence[str]) -> ClusterError:
    lines = views.explained(session, ids[:_EXPLAINED])
    if len(ids) > _EXPLAINED:
        lines.append(f"and {len(ids) - _EXPLAINED} more do not run")
    lines.append(f"They stay defined. To try a service again: fab service.cleanup {session.spec.name} ID")
    return ClusterError("\n".join(lines))


def _change(
    session: Session, differences: Plan, present: Mapping[str, Service]
) -> tuple[Session, ClusterStatus]:
    """Apply the change, which is saved first: after an interruption the same command completes it.

    Raises ClusterError; then the cluster and the specification are restored, unless a response was lost.
    """
    # Removed services stay known until they are gone, without relations that would keep others from running.
    alone = [replace(service, after=(), beside=(), apart_from=()) for service in differences.removed]
    before = session
    session = session.save_spec(replace(session.spec, services=(*differences.wanted, *alone)))
    leaving = [service for service in differences.removed if service.id in present]
    try:
        status = running.put(session, differences.touched, leaving)
    except ClusterError as error:
        lost = isinstance(error, NodeError) and not error.said  # without any output the connection broke
        if not lost:
            before.save_spec(before.spec)
        raise
    session = session.save_spec(replace(session.spec, services=differences.wanted))
    addresses.release(session, [*before.spec.services, *present.values()])
    return session, status


def _idle(status: ClusterStatus, ids: Sequence[str]) -> list[str]:
    """The ids of those services that do not run."""
    started = set()
    for resource in status.resources:
        if resource.role in RUNNING and resource.nodes and not resource.failed:
            started.add(resource.id)
    return [service_id for service_id in ids if service_id not in started]


def export(session: Session) -> str:
    """A file of the services here and in the cluster, which says what applying it would change."""
    xml = pacemaker.cib(session, session.running())
    present = pacemaker.parsed(session, xml, session.members())
    missing = [service for service in session.spec.services if service.id not in present]
    name = session.spec.name
    stopped = halted(xml)

    comments = [f"The services of the cluster {name}. To apply changes: fab service.apply {name} FILE"]
    comments += [
        f"{resource} ({agent}) runs there, too; it was not created by this tool and is not changed."
        for resource, agent in foreign(xml).items()
        if resource not in session.spec.database_ids
    ]
    comments += [
        f"{service.id} is defined, but missing in the cluster: applying this file adds it."
        for service in missing
    ]
    for service_id in present:
        if session.spec.service(service_id) is None:
            comments.append(
                f"{service_id} was added from another computer; applying this file makes it known here."
            )
        if service_id in stopped:
            comments.append(f"{service_id} was stopped by a command; applying this file starts it.")
    return service_file.write([*present.values(), *missing], comments)
