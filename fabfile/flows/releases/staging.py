"""Staging: the cluster gets archives and the manifest, and every node fetches what that lists."""

import json
from collections.abc import Callable, Collection, Hashable, Iterator, Sequence
from contextlib import contextmanager

from ...core.errors import ClusterError, NodeError, NodeFailures, UsageError
from ...core.pacemaker.cib import agent_parameters
from ...core.releases import history, manifest
from ...core.report import listed
from ...core.result import Result
from ...core.spec.capabilities import may_run
from ...core.spec.node import Node
from ...core.spec.release import Release
from ...core.spec.service import Service
from ...node.shared.releases.messages import Failure, Migration
from ..facts import volumes
from ..session import Session
from . import archives, depot, secrets

# For each node its failures by subject, or why it does not respond.
_Answers = dict[str, dict[str, Failure] | NodeError]

# A smaller source without a build is staged sooner than the lock is lent and taken back.
_QUICK_BYTES = 500_000
# Seconds without a heartbeat after which a node counts as lost.
_SILENCE = 30
# Without this, PostgreSQL lets a statement wait for its lock, and block others, after its client has ended.
_WATCHED_CLIENT = {"PGOPTIONS": "-c client_connection_check_interval=1000"}


def render_manifest(
    session: Session, candidates: Sequence[Service] = (), unsaved: secrets.Unsaved | None = None
) -> bytes:
    """The manifest for the services of the specification, and for new versions with unsaved secrets."""
    files = {}
    versions = [(service, None) for service in session.spec.services]
    for service, values in [*versions, *((candidate, unsaved) for candidate in candidates)]:
        variables = secrets.variables(session, service, values)
        if variables and secrets.with_version(session, service, values) == service:
            files[manifest.secrets_file(service)] = variables
    key = secrets.key(session).decode() if files else ""
    return manifest.render(session.spec, [*session.spec.services, *candidates], files, key)


def publish_manifest(
    session: Session, candidates: Sequence[Service] = (), unsaved: secrets.Unsaved | None = None
) -> list[Node]:
    """Give the cluster the archives and the manifest.  Returns the nodes that have the manifest."""
    archives.upload_missing(session)
    return depot.publish(session, manifest.FILE, render_manifest(session, candidates, unsaved))


def aside[T](session: Session, key: Hashable, work: Callable[[], T], services: Sequence[Service]) -> T:
    """Do slow work for those services without the cluster's lock: see Turn.aside()."""
    nodes = session.running()

    def stop() -> None:
        remote = session.remote.unguarded()
        remote.ask(nodes, lambda node: remote.sudo(node, manifest.stop_jobs_command(services)))

    return session.turn.aside(key, work, stop)


def deliver_releases(session: Session, services: Sequence[Service]) -> None:
    """Upload and build those pending releases that take long, while other applications may deploy.

    Raises like stage_releases(), which still has to follow.
    """
    slow = []
    for service in services:
        content = history.content_of(session.spec, service)
        if content and (service.build or content.image or content.bytes > _QUICK_BYTES):
            slow.append(service)
    if not slow:
        return
    subjects = tuple(manifest.subject(service) for service in slow)
    document = manifest.render(session.spec, slow, {}, "")

    def deliver() -> None:
        archives.upload_missing(session)
        title = f"prepare {listed([service.id for service in slow])}"
        nodes = session.running()
        with session.report.step(title):
            answers = _run_on_nodes(session, nodes, manifest.prepare_script(), document, built=slow)
        _require_staged(session, title, nodes, subjects, answers)

    aside(session, ("deliver", subjects), deliver, slow)


def _run_on_nodes(
    session: Session, nodes: Sequence[Node], script: str, stdin: bytes = b"", built: Sequence[Service] = ()
) -> _Answers:
    """Let nodes stage releases.  One that builds any of the services in `built` shows its output."""
    building = [service for service in built if service.build]
    builders = [node for node in nodes for service in building if may_run(session.spec, service, node.index)]

    def run(node: Node) -> Result:
        def show(lines: str, is_error: bool) -> None:
            for line in lines.splitlines():
                if is_error and line.strip():
                    session.report.note(f"  {node.name}: {line}")

        if node in builders[:1]:
            return session.remote.watch(node, script, show, timeout=_SILENCE, stdin=stdin)
        return session.remote.sudo(node, script, stdin=stdin, check=False, timeout=_SILENCE)

    def fetch(node: Node) -> dict[str, Failure] | NodeError:
        try:
            result = run(node)
        except NodeError as error:
            session.remote.forget(node)
            return error
        try:
            return manifest.parse_failures(result.out)
        except ValueError:
            raise NodeError(node.name, "cannot fetch releases", result.last_words) from None

    return session.remote.fan_out(nodes, "fetch releases", fetch)


def stage_releases(
    session: Session,
    title: str,
    subjects: Collection[str],
    candidates: Sequence[Service] = (),
    unsaved: secrets.Unsaved | None = None,
) -> list[Node]:
    """Publish the manifest, and let all running nodes stage it.  Returns the nodes that have.

    A lost node catches up when it is back.  Raises NodeFailures if a node fails to stage one of the
    `subjects`, UsageError if that is only for lack of space.
    """
    nodes = publish_manifest(session, candidates, unsaved)
    with session.report.step(f"stage {title}"):
        script = manifest.sync_script(prunes=not session.turn.others)
        answers = _run_on_nodes(session, nodes, script, built=candidates or session.spec.services)
    return _require_staged(session, f"stage {title}", nodes, subjects, answers)


def _require_staged(
    session: Session, title: str, nodes: Sequence[Node], subjects: Collection[str], answers: _Answers
) -> list[Node]:
    """Return the nodes that have staged those subjects.  Raises like stage_releases()."""
    staged = []
    errors: dict[str, ClusterError] = {}
    failures: list[Failure] = []
    for node in nodes:
        answer = answers[node.name]
        if isinstance(answer, NodeError):
            session.report.warn(f"{answer}. It catches up when it is back")
        elif own := [failure for subject, failure in answer.items() if subject in subjects]:
            failures += own
            errors[node.name] = NodeError(node.name, "\n".join(failure.reason for failure in own))
        else:
            staged.append(node)

    if failures and all(failure.no_space for failure in failures):
        raise UsageError(
            [f"{error}. Free some space there, then run this again" for error in errors.values()]
        )
    if errors:
        raise NodeFailures(title, errors, [node.name for node in staged])
    if not staged:
        raise ClusterError(
            f"no node of {session.spec.name!r} responds. To repair it: fab up {session.spec.name}"
        )
    return staged


def prune_releases(session: Session) -> None:
    """Delete the releases and secrets that the specification does not name, everywhere.

    The command has its result by now, so a failure is only a warning.
    """
    try:
        nodes = publish_manifest(session)
        archives.prune(session)
        _run_on_nodes(session, nodes, manifest.sync_script(prunes=not session.turn.others))
    except ClusterError as error:
        session.report.warn(f"old releases and secrets stay on the machines for now: {error}")


def run_migration(
    session: Session,
    nodes: Sequence[Node],
    service: Service,
    deployment: str,
    unsaved: secrets.Unsaved | None = None,
) -> None:
    """Run a service's migration on one of the nodes that have staged it, once for each `deployment`.

    Raises ClusterError with its output.
    """
    holders = volumes.disk_nodes(session, service)
    allowed = [node for node in nodes if may_run(session.spec, service, node.index)]
    node = max(allowed, key=lambda node: node.name in holders, default=None)
    if node is None:
        name = session.spec.name
        raise ClusterError(f"no node that may run {service.id} is online. To repair: fab up {name}")
    request: Migration = {
        "service": service.id,
        "parameters": {**agent_parameters(service), "CRM_meta_on_node": node.name},
        "script": service.migrate,
        "deployment": deployment,
        "defaults": _WATCHED_CLIENT if service.database else {},
    }
    with session.report.step(f"migrate {service.id} on {node.name}"):
        stdin = json.dumps(request).encode()
        with _ending_with_command(session, node, service):
            result = session.remote.sudo(
                node, manifest.migrate_script(), stdin=stdin, check=False, timeout=_SILENCE
            )
        output = secrets.masked(session, result.out.strip() or result.err.strip(), [service], unsaved)
        if not result.ok:
            lines = [f"  {line}" for line in output.splitlines()]
            raise ClusterError(
                "\n".join([f"the migration of {service.id} {result.ending} on {node.name}", *lines])
            )
        for line in output.splitlines():
            session.report.note(f"  {node.name}: {line}")


@contextmanager
def _ending_with_command(session: Session, node: Node, service: Service) -> Iterator[None]:
    """Stop a migration at Ctrl-C, since it may hold locks or wait for them.  Say so if it may run on."""
    stop = manifest.stop_migration_command(service)
    name = session.spec.name
    remedy = f"To end it: fab cluster.nodes.run {name} 'sudo {stop}' --on={node.index}"
    warning = f"the migration of {service.id} may still run on {node.name}. {remedy}"
    try:
        yield
    except NodeError as error:
        raise ClusterError(
            f"{error}\nThe migration of {service.id} may be incomplete. What it has committed stays, and no"
            f" service has changed. See whether {node.name} still runs: fab cluster.status {name}\n"
            f"If it is off, run the same command again, and another node starts the migration from the"
            f" beginning.\nIf it runs, so may the migration. {remedy}"
        ) from error
    except KeyboardInterrupt:
        try:
            session.remote.sudo(node, stop, check=False, timeout=_SILENCE)
            warning = f"the migration of {service.id} was stopped on {node.name}; what it has committed stays"
        except NodeError:
            pass
        finally:
            session.report.warn(warning)
        raise


def deployment_name(release: Release) -> str:
    """Tells a deployment from every other one, also of an earlier service with the same id."""
    return f"{release.number} {release.time}"
