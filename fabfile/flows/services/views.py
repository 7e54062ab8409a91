"""The status of services: of all, or of one with the reasons why it does not run."""

from collections.abc import Sequence
from dataclasses import replace

from ...core.clusterfile import ownership
from ...core.errors import NotFound
from ...core.pacemaker.views import ServiceView
from ...core.services import usage
from ...core.services.logs import Selection
from ...core.spec.database import Database
from ...core.spec.redis import Redis
from ...core.spec.service import Service
from .. import applications
from ..facts import failures, pacemaker
from ..releases import secrets
from ..session import Session
from . import logs

# The number of a service's last lines that are shown as a reason.
_LAST_WORDS = 3


def overview(session: Session) -> list[ServiceView]:
    """Every service and the node that runs it."""
    nodes = session.members()
    return pacemaker.service_views(session, nodes, pacemaker.checked_look(session, nodes))


def measurements(session: Session) -> usage.Measurements:
    """The figures of all services in the last hour, from the nodes that respond."""
    running = [node for node in session.members() if node.running]
    return usage.measurements(session.poll(running, usage.QUESTION).values())


def usage_of(session: Session, service_id: str) -> usage.Usage | None:
    """The figures of a service in the last hour; None for other ids, and if no node has measured any."""
    if session.spec.service(service_id) is None:
        return None
    measured = measurements(session)
    is_measured = any(service_id in period.services for period in measured.periods)
    return measured.of(service_id) if is_measured else None


def find(session: Session, service_id: str, *, wait: float = 0) -> ServiceView:
    """The service of that id; `wait` is the time in seconds that it has to start, with progress reports.

    If it does not run, the reasons end with its own last output.  Raises NotFound for an unknown service.
    """
    history: list[ServiceView] = []
    reported = set[str]()

    def is_running() -> bool:
        views = {view.id: view for view in overview(session)}
        if service_id not in views:
            raise _unknown(session, service_id, list(views))
        current = views[service_id]
        history.append(current)
        if current.running or not wait:
            return current.running
        for reason in set(current.reasons) - reported:
            session.report.note(f"waiting: {service_id} is {current.state}: {reason}")
            reported.add(reason)
        return False

    session.wait_until(is_running, timeout=wait)
    view = history[-1]
    service = session.spec.service(service_id)
    # The last output of a service that was stopped, or waits for others, is irrelevant.
    explained = view.state == "unknown" or (view.state == "stopped" and view.reasons)
    if view.running or service is None or explained:
        return view
    return _with_details(session, service)


def _with_details(session: Session, service: Service) -> ServiceView:
    """A service that does not run, with the whole reasons of its failures, and the output of its last run."""
    nodes = session.members()
    look = pacemaker.checked_look(session, nodes)
    failed_on = set()
    if look.found:
        failed_on = {failure.node for failure in look.found.failures if failure.resource == service.id}
        look = replace(look, found=failures.with_whole_reasons(session, look.found))
    view = next(view for view in pacemaker.service_views(session, nodes, look) if view.id == service.id)

    # On other nodes, its last run may be that of an earlier release.
    lines = logs.of_last_run(session, service, _LAST_WORDS, failed_on=failed_on, active_on=view.node.split())
    texts = [f"{line.node} wrote: {line.text}" for line in lines]
    last = tuple(secrets.masked(session, text, [service]) for text in texts)
    return replace(view, reasons=view.reasons + last)


def definition(session: Session, service_id: str) -> Service:
    """The service as it is defined here, or else as the cluster has it.  Raises NotFound."""
    if service_id in session.spec.database_ids:
        raise NotFound(f"{service_id} is a database, which has its own tasks: fab --list postgresql")
    if session.spec.redis_server(service_id):
        raise NotFound(
            f"{service_id} is a Redis: change it in the cluster file, and check it with cluster.status"
        )
    service = session.spec.service(service_id)
    if service is None:
        running = [node for node in session.members() if node.running]
        if running:
            service = pacemaker.services(session, running).get(service_id)
    if service is None:
        raise _unknown(session, service_id, [known.id for known in session.spec.services])
    return service


def service_or_database(session: Session, resource_id: str) -> Service | Database | Redis:
    """The database or the Redis of that id, or else the service.  Raises NotFound."""
    if redis := session.spec.redis_server(resource_id):
        return redis
    for database in session.spec.databases:
        if database.id == resource_id:
            return database
    return definition(session, resource_id)


def log_sources(
    session: Session, resource_id: str, selection: Selection, *, access: bool, app: str = ""
) -> list[logs.Source]:
    """The logs of that id; if it is empty, of all entries of an `app`, or of the cluster.

    Raises NotFound, UsageError.
    """
    spec = session.spec
    if resource_id:
        return logs.sources([service_or_database(session, resource_id)], selection, access=access)
    if app:
        spec = ownership.part(spec, [applications.find(spec, app).name])
    return logs.sources([*spec.services, *spec.databases, *spec.redis], selection, access=access)


def explained(session: Session, ids: Sequence[str]) -> list[str]:
    """A line with the state of each service, followed by the reasons, as in an error."""
    lines = []
    for service_id in ids:
        view = find(session, service_id)
        lines.append(f"{view.id} is {view.state}")
        lines += [f"  {reason}" for reason in view.reasons]
    return lines


def _unknown(session: Session, service_id: str, ids: Sequence[str]) -> NotFound:
    return NotFound(f"no service {service_id!r} in {session.spec.name!r} (known: {', '.join(ids) or 'none'})")
