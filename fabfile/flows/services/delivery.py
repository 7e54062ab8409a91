"""The steps that bring releases and secrets into use, for all commands that add or change services."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from pathlib import Path

from ...core import limits
from ...core.errors import ClusterError, NodeFailures, Problem, UsageError, named
from ...core.look import Question
from ...core.preview import Step
from ...core.releases import history, index, manifest
from ...core.releases.secrets import database_problems
from ...core.report import listed
from ...core.services import requirements
from ...core.spec.capabilities import may_run
from ...core.spec.node import Node
from ...core.spec.release import Content
from ...core.spec.service import Service, database_of
from ...core.spec.service_checks import is_url
from ...core.templates import script
from ...effects import changes, keys
from ...effects.files.text import whole
from ..machines import data_restore
from ..puppet import host
from ..releases import secrets, sources, staging
from ..session import Session
from . import hosts, logs, switch, views

# The lines of a service's log in the error of a failed deployment.
_LOG_LINES = 15


@dataclass(frozen=True)
class Delivery:
    """Services with the ids of their releases and the versions of their secrets.

    contents  the files of those with a source, by their ids
    secrets   values that are saved only when the services have them
    """

    services: Sequence[Service]
    contents: Mapping[str, Content] = field(default_factory=dict)
    secrets: Mapping[str, str] = field(default_factory=dict)

    def only(self, ids: Collection[str]) -> "Delivery":
        """The part for those services, without the ones that need nothing delivered."""
        needy = [service for service in self.services if service.id in ids and requirements.staged(service)]
        return replace(self, services=needy)

    @property
    def ids(self) -> list[str]:
        return [service.id for service in self.services]


def prepare(session: Session, services: Sequence[Service], *, renew_secrets: bool = False) -> Delivery:
    """Read the sources and secrets of valid services.  Raises UsageError with every problem.

    `renew_secrets`: variables of the environment also replace the secrets that the cluster has.
    """
    problems: list[Problem] = []
    unsaved: dict[str, str] = {}
    contents = {}
    prepared = []
    for service in services:
        problems += database_problems(service, session.spec.databases)
        problems += _take_secrets(session, service, unsaved, renew=renew_secrets)
        service = replace(service, release="")
        if service.source:
            if not is_url(service.source):
                service = replace(service, source=whole(service.source))
            try:
                contents[service.id] = _read_source(session, service)
            except UsageError as error:
                problems += [
                    replace(problem, subject=problem.subject or service.id) for problem in error.problems
                ]
                continue
            service = replace(service, release=index.release_id(contents[service.id].index, service))
        prepared.append(secrets.with_version(session, service, unsaved))
    if problems:
        raise UsageError(problems)
    return Delivery(prepared, contents, unsaved)


def _take_secrets(
    session: Session, service: Service, unsaved: dict[str, str], *, renew: bool
) -> list[Problem]:
    """Add the secrets that the cluster lacks, from the environment.  Returns the problems of missing ones."""
    problems = []
    for name in service.secrets:
        stored = secrets.value(session, name)
        offered = keys.of_environment(name)
        command = f"fab secrets.set {session.spec.name} {name}"
        if (stored is None or renew) and offered not in ("", stored) and limits.is_utf8(offered):
            unsaved[name] = offered
        elif stored is None:
            text = f"{named('secrets')} names {name}, which is unknown. Export that variable, or: {command}"
            problems.append(Problem(service.id, "secrets", f"{text} --file=FILE"))
        elif offered and offered != stored:
            session.report.warn(f"the secret {name} keeps its value. To take that of the variable: {command}")
    return problems


def _read_source(session: Session, service: Service) -> Content:
    known = session.spec.service(service.id)
    deployed = history.content_of(session.spec, known) if known and known.source == service.source else None
    is_stored = deployed and all(session.store.archive(sha256) for sha256, _ in deployed.archives)
    if deployed and is_stored and is_url(service.source):
        return deployed
    if deployed and is_stored and not Path(service.source).exists():
        session.report.warn(f"{service.source} does not exist, so {service.id} keeps its files")
        return deployed
    return sources.read(session, service.source, service.id)


def require_possible(session: Session, delivery: Delivery) -> None:
    """Raise ClusterError if the Puppet master or a database that the services need does not run."""
    if not delivery.services:
        return
    host.require(session)
    states = {view.id: view.running for view in views.overview(session)}
    for service in delivery.services:
        database = database_of(service)
        # In a dry run, an earlier step may only have planned the database.
        if database and not states.get(database) and not changes.active():
            raise ClusterError(
                f"{service.id} needs the database {database}, which has no primary. To check it: fab"
                f" postgresql.status {session.spec.name} {database}"
            )


def steps(session: Session, delivery: Delivery) -> list[Step]:
    """The steps of stage()."""
    planned = []
    for service in delivery.services:
        if _has_new_release(session, service):
            planned.append(Step(service.id, f"stage the release {service.release} on its nodes"))
            if service.migrate:
                planned.append(Step(service.id, f"migrate: {service.migrate}"))
    return planned


def _has_new_release(session: Session, service: Service) -> bool:
    known = session.spec.service(service.id)
    return bool(service.release) and (known is None or known.release != service.release)


def record(session: Session, delivery: Delivery) -> Session:
    """Save the deployments as pending."""
    spec = session.spec
    now = datetime.now(UTC).strftime("%Y-%m-%d %H:%M:%S")
    running = [view.id for view in views.overview(session) if view.running]
    spec = history.prove(spec, set(delivery.ids).intersection(running))
    for service in delivery.services:
        if service.id in delivery.contents:
            spec = history.begin(spec, service, delivery.contents[service.id], now)
    return session.save_spec(spec)


def stage(session: Session, delivery: Delivery) -> Session:
    """Record the deployments, stage them on every node, and run their migrations.  No service changes.

    Raises ClusterError, after the deployments were given up.
    """
    if not delivery.services:
        return session
    data_restore.restore(session, delivery.services)  # a migration may change the data
    session = record(session, delivery)
    subjects = [manifest.subject(service) for service in delivery.services]

    with giving_up_on_error(session, delivery.ids):
        try:
            nodes = staging.stage(
                session, listed(delivery.ids), subjects, delivery.services, delivery.secrets
            )
        except NodeFailures as error:
            raise ClusterError(f"{error}\nNo service was changed") from error
        hosts.check_staged(session, nodes, delivery.services)
        for service in delivery.services:
            pending = history.with_status(session.spec, service.id, "pending")
            is_new = service.id in delivery.contents and _has_new_release(session, service)
            if pending and is_new and service.migrate:
                staging.migrate(session, nodes, service, staging.deployment_name(pending), delivery.secrets)
    return session


def migration_node(session: Session, service: Service, nodes: Sequence[Node]) -> Node:
    """The first of those nodes that may run a service.  Raises ClusterError if none may."""
    for node in nodes:
        if may_run(session.spec, service, node.index):
            return node
    raise ClusterError(f"no node that may run {service.id} is online. To repair: fab up {session.spec.name}")


@contextmanager
def giving_up_on_error(session: Session, ids: Sequence[str]) -> Iterator[None]:
    """Record the deployments of those services as failed, and prune them, if the block fails."""
    name = session.spec.name
    try:
        yield
    except KeyboardInterrupt:
        session.report.warn(
            f"the change of {listed(ids)} is not complete. To resume, run the same command again; to return"
            f" to the last good state: fab up {name}"
        )
        raise
    except ClusterError:
        session = session.reload()
        session = session.save_spec(history.settle(session.spec, ids, "failed"))
        staging.prune(session)
        raise


def switch_all(session: Session, delivery: Delivery) -> None:
    """Switch staged services, one after the other, without saving them.

    If one fails, all return to their saved state.  Raises ClusterError with the reason and the log.
    """
    begun: list[Service] = []
    try:
        for service in delivery.services:
            begun.append(service)
            switch.forward(session, service)
    except switch.DidNotStayUp as error:
        lines = _explain(session, begun[-1], error)
        for service in reversed(begun):
            lines.append(_return(session, service.id))
        raise ClusterError(secrets.masked(session, "\n".join(lines), begun, delivery.secrets)) from error


def _explain(session: Session, service: Service, error: switch.DidNotStayUp) -> list[str]:
    """The reason of a failure, and the service's last output on that node."""
    if not error.node:
        return [f"{service.id} failed: {error}", *views.explained(session, [service.id])]

    # Pacemaker keeps only the beginning of the agent's reason.
    question = Question(script("services/last-error.sh", id=service.id), lambda result: result.out.strip())
    nodes = [node for node in session.running() if node.name == error.node]
    logged = session.answers(nodes, question).get(error.node, "").removeprefix("ERROR: ")
    reason = logged if logged[:20] == str(error)[:20] else str(error)

    output = [line for line in logs.read(session, service, 20 * _LOG_LINES) if line.node == error.node]
    lines = [f"  {line.text}" for line in output if line.source != "systemd"][-_LOG_LINES:]
    heading = [f"Its log on {error.node} ends with:"] if lines else []
    return [f"{service.id} failed on {error.node}: {reason}", *heading, *lines]


def _return(session: Session, service_id: str) -> str:
    """Switch a service back to its saved state.  Returns the result as a sentence."""
    saved = session.spec.service(service_id)
    assert saved is not None
    current = history.with_status(session.spec, service_id, "current")
    target = f"release {current.number}" if current else "its former settings"
    try:
        with session.report.step(f"return {service_id} to {target}"):
            switch.back(session, saved)
        view = views.find(session.clear_cache(), service_id)
    except ClusterError as error:
        return f"{service_id} could not return to {target}: {error}. To try again: fab up {session.spec.name}"
    place = f" on {view.node}" if view.node else ""
    return f"{service_id} has returned to {target}, and is {view.state}{place}"


def save(session: Session, delivery: Delivery, *, proven: bool) -> Session:
    """Save services with their secrets, and make their releases current.  `proven`: they run."""
    secrets.save(session, delivery.secrets)
    by_id = {service.id: service for service in delivery.services}
    services = [by_id.pop(service.id, service) for service in session.spec.services]
    spec = replace(session.spec, services=(*services, *by_id.values()))
    spec = history.settle(spec, delivery.ids, "interrupted")
    if proven:
        spec = history.prove(spec, delivery.ids)
    return session.save_spec(spec)


def tidy(session: Session, before: Session, proven: Collection[str] = ()) -> Session:
    """Prune what changed or removed services no longer use.  `proven`: the ids of services that run."""
    if not (manifest.is_needed(before.spec) or manifest.is_needed(session.spec)):
        return session
    gone = [
        service_id for service_id in history.unsettled(session.spec) if _has_no_source(session, service_id)
    ]
    spec = history.prove(history.settle(session.spec, gone, "interrupted"), proven)
    session = session.save_spec(spec)
    if any(node.running for node in session.members()) and staging.render(session) != staging.render(before):
        staging.prune(session)
    return session


def _has_no_source(session: Session, service_id: str) -> bool:
    service = session.spec.service(service_id)
    return service is None or not service.release
