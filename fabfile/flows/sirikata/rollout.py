"""Roll out a version of Sirikata: every node downloads it, then the services restart with it."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from ...core.errors import ClusterError, NodeError, NodeFailures
from ...core.pacemaker.formation import restart_script
from ...core.pacemaker.reasons import ENDED
from ...core.pacemaker.status import ClusterStatus
from ...core.preview import Step
from ...core.releases import manifest
from ...core.services.attempts import nodes_running
from ...core.sirikata import release as releases
from ...core.sirikata.release import Release
from ...core.sirikata.trial import Trial
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...core.spec.relations import in_start_order
from ...core.spec.service import Service
from ...effects import changes
from ..facts import pacemaker
from ..nodes import commands
from ..pacemaker import configuration, member, quorum, settling
from ..puppet import archives, host
from ..releases import staging
from ..services import failures, move, switch, views
from ..session import Session

_POLL = 0.5  # seconds


@dataclass(frozen=True, kw_only=True)
class RolledOut:
    """The installed version, the previous one, and the restarted services.

    absent  why each node that should run does not, by name: it installs the version when it is back
    """

    now: Release
    before: Release
    nodes: tuple[str, ...]
    restarted: tuple[str, ...]
    absent: Mapping[str, ClusterError] = field(default_factory=dict)


class _Broken(ClusterError):
    """A service does not work with the new version.  `ran`: the services that ran before its restart."""

    def __init__(self, lines: Sequence[str], ran: Iterable[Service]) -> None:
        super().__init__("\n".join(lines))
        self.ran = list(ran)


def roll_out(session: Session, release: Release) -> RolledOut:
    """Install a version on every running node, and restart services of earlier versions.

    Raises the same errors as `packages.sync`.
    """
    now = releases.current(session.spec)
    master = host.find(session)
    # A version is identified by its content: the same content from another URL is not another version.
    before = releases.before(session.spec) if release.sha256 == now.sha256 else now
    wanted = replace(session, spec=releases.with_releases(session.spec, release, before))
    chosen = commands.choose(wanted)
    nodes = chosen.nodes
    outdated_nodes = [name for name, version in _versions(wanted, nodes).items() if version != release.sha256]

    def restart_steps() -> list[Step]:
        services = _sirikata_services(pacemaker.services(wanted, wanted.running()).values())
        if release != now or outdated_nodes:
            states = _states(wanted)
            ids = [service.id for service in services if states.get(service.id) == "running"]
        else:
            ids = list(_outdated(wanted, services))
        return [
            Step(service_id, "restart, once the services that it depends on run again") for service_id in ids
        ]

    install_steps = (Step(name, f"install Sirikata {release.short}") for name in outdated_nodes)
    changes.begin(*install_steps, restart_steps)
    archives.supply(wanted, master)
    fallback = _without(session.spec, release)
    session.save_spec(wanted.spec)
    if release != now or outdated_nodes:
        _distribute(session, nodes, release, fallback)
    try:
        restarted = _restart_outdated(session, release)
    except _Broken as error:
        raise ClusterError(f"{error}\n{_revert(session, release, fallback, error.ran)}") from error
    archives.prune(session, master)
    names = tuple(node.name for node in nodes)
    return RolledOut(now=release, before=before, nodes=names, restarted=restarted, absent=chosen.absent)


def _versions(session: Session, nodes: Sequence[Node]) -> dict[str, str]:
    """The checksum of the installed version on each node; empty for none, and for a silent node."""

    def ask(node: Node) -> str:
        try:
            return session.remote.run(node, releases.version_script()).out.strip()
        except NodeError:
            return ""

    return session.remote.fan_out(nodes, "check the installed version", ask)


def _distribute(session: Session, nodes: Sequence[Node], release: Release, fallback: ClusterSpec) -> None:
    """Install it on every node.  If no node succeeds, the `fallback` is saved."""
    try:
        staging.stage_releases(session, f"Sirikata {release.short}", [manifest.SIRIKATA])
    except NodeFailures as error:
        updated = [name for name, version in _versions(session, nodes).items() if version == release.sha256]
        if not updated:
            session.save_spec(fallback)
            staging.publish_manifest(session)
            kept = releases.current(fallback).short
            raise ClusterError(f"{error}\nNothing changed: every node keeps Sirikata {kept}") from error
        session.report.warn(
            f"Sirikata {release.short} is installed on {', '.join(updated)}, for services that start there"
            " from now on; no service was restarted. Repair the other nodes and run this command again, or"
            f" roll back: fab sirikata.rollback {session.spec.name}"
        )
        raise


def _without(spec: ClusterSpec, release: Release) -> ClusterSpec:
    """The specification from before the roll-out of a version, which may have been interrupted."""
    if releases.current(spec).sha256 == release.sha256:
        return releases.with_releases(spec, releases.before(spec), Release())
    return spec


def _revert(session: Session, broken: Release, spec: ClusterSpec, ran: Sequence[Service]) -> str:
    """Return all nodes and services to the version of `spec`.  Returns the outcome as a sentence."""
    former = releases.current(spec)
    if not former.sha256:
        return f"Sirikata {broken.short} stays installed, since the cluster has no other version"

    session.report.warn(f"Sirikata {broken.short} does not work. Returning to {former.short}")
    # A rollback that follows has nothing left to do, and must not go back further.
    session.store.update_state(rolling_back_to=former.sha256)
    session.save_spec(spec)
    try:
        staging.stage_releases(session, f"Sirikata {former.short}", [manifest.SIRIKATA])
        _restart_reverted(session, ran)
    except ClusterError as error:
        return (
            f"The return to Sirikata {former.short} has failed, too: {error}\n"
            f"To complete it: fab sirikata.rollback {spec.name}"
        )
    archives.prune(session, host.find(session))
    return f"Sirikata {broken.short} is not in use: the services run with {former.short} again"


def _restart_reverted(session: Session, ran: Sequence[Service]) -> None:
    """Restart the services that have met the broken version, and wait until all of those that ran run."""
    services = _sirikata_services(ran)
    for service in services:
        # A failure keeps it off a node, even if it runs on another one by now.
        has_failed = any(count.resource == service.id for count in quorum.require(session).fail_counts)
        if has_failed or service.id in _outdated(session, services):
            move.restart(session, service.id)
    _wait_running(session, ran)


def _restart_outdated(session: Session, release: Release) -> tuple[str, ...]:
    """Restart services that run from an earlier version, node by node; returns their ids.

    Failed services come first.  A service restarts those that depend on it, so it comes before them, and they
    are not restarted twice.  Raises _Broken if a service that ran does not run again; else ClusterError.
    """
    cib = pacemaker.cib(session, session.running())
    present = pacemaker.parsed(session, cib, session.members()).values()
    services = _sirikata_services(present)
    restarted: list[str] = []
    outdated_at_first = _outdated(session, services)
    try:
        states = _states(session)
        for service in services:
            if states.get(service.id) in ("failed", "blocked"):
                move.cleanup(session, service.id)
                restarted.append(service.id)
        while outdated := _outdated(session, services):
            node = next(iter(outdated.values()))
            ids = [service_id for service_id, where in outdated.items() if where == node]
            if stuck := [service_id for service_id in ids if service_id in restarted]:
                raise ClusterError(
                    f"after a restart on {node}, these still use an earlier version: {', '.join(stuck)}"
                )
            with session.report.step(f"restart on {node}: {', '.join(ids)}"):
                for service_id in ids:
                    # Otherwise it was restarted with a service that it depends on.
                    if service_id in _outdated(session, services):
                        _restart(session, service_id, present)
                    restarted.append(service_id)
    except _Broken:
        raise
    except ClusterError as error:
        so_far = "no service was restarted"
        if restarted:
            so_far = f"{', '.join(restarted)} run with the new version"
        raise ClusterError(
            f"{error}\nThe roll-out of Sirikata {release.short} stopped there: {so_far}; the other services"
            " keep running, and use the new version from their next start. Repair the service and run this"
            f" command again, or roll back: fab sirikata.rollback {session.spec.name}"
        ) from error
    return tuple(dict.fromkeys([*restarted, *outdated_at_first]))


def _restart(session: Session, service_id: str, present: Iterable[Service]) -> None:
    """Restart a service, and wait until all services that ran before run again.  Raises _Broken."""
    states = _states(session)
    running = {service.id: service for service in present if states.get(service.id) == "running"}
    tried = [service.id for service in _sirikata_services(running.values())]
    status = quorum.require(session)
    trial = Trial(tried, status.failures)

    if service_id in running and not running[service_id].copies:
        # Without the waiting of move.restart(), which outlasts every failure.
        seconds = settling.seconds_for(session.spec.services)
        settling.require_free(session, status, [service_id])
        member.run(session, session.running(), restart_script(service_id, seconds=seconds), seconds=seconds)
    else:
        move.restart(session, service_id)
    status = _await_verdict(session, trial, list(running.values()))

    if failure := trial.verdict(status):
        reason = "it exited" if failure.operation == ENDED else failure.reason
        failed = running[failure.resource]
        lines = failures.explain(session, failed, switch.DidNotStayUp(failed, failure.node, reason))
        raise _Broken(lines, running.values())
    if lacking := [tried_id for tried_id in tried if not nodes_running(status, tried_id)]:
        raise _Broken(views.explained(session, lacking), running.values())
    _wait_running(session, list(running.values()))


def _await_verdict(session: Session, trial: Trial, services: Sequence[Service]) -> ClusterStatus:
    """The status once the services have run for their `min-uptime`, or have failed the trial."""
    ids = [service.id for service in services]
    uptime = max((service.min_uptime for service in _sirikata_services(services)), default=0)
    while True:
        status = configuration.wait_for_services(
            session,
            running=ids,
            seconds=settling.seconds_for(services),
            watch=lambda status: trial.verdict(status) is not None,
        )
        if trial.verdict(status):
            return status
        has_news = partial(_has_news, session, trial, len(trial.crashes))
        if not session.wait_until(has_news, timeout=uptime, poll=_POLL):
            return quorum.require(session)


def _has_news(session: Session, trial: Trial, known_crashes: int) -> bool:
    return trial.verdict(quorum.require(session)) is not None or len(trial.crashes) > known_crashes


def _wait_running(session: Session, services: Sequence[Service]) -> None:
    """Wait until all of those run, or the cluster has given up on one.

    Raises ClusterError with the reasons.
    """
    states = _states(session)
    missing = [service for service in services if states.get(service.id) != "running"]
    if not missing:
        return
    ids = [service.id for service in missing]
    configuration.wait_for_services(session, running=ids, seconds=settling.seconds_for(missing))

    states = _states(session)
    failed = [service.id for service in services if states.get(service.id) != "running"]
    if reasons := views.explained(session, failed):
        raise ClusterError("\n".join(reasons))


def _sirikata_services(present: Iterable[Service]) -> list[Service]:
    """The services that run from an archive of any version, in the order of their start."""
    return in_start_order([service for service in present if releases.runs_from(service)])


def _states(session: Session) -> dict[str, str]:
    return {view.id: view.state for view in views.overview(session)}


def _outdated(session: Session, services: Sequence[Service]) -> dict[str, str]:
    """The services that run from an earlier version, in the order of their start, and the node of each."""
    locations = {view.id: view.node for view in views.overview(session) if view.running}

    def ids_on(node: Node) -> list[str]:
        return [service.id for service in services if locations.get(service.id) == node.name]

    def ask(node: Node) -> list[str]:
        return session.remote.sudo(node, releases.outdated_script(ids_on(node))).out.split()

    nodes = [node for node in session.running() if ids_on(node)]
    answers = session.remote.fan_out(nodes, "check for services of an earlier version", ask)

    outdated = {}
    for service in services:
        for name, ids in answers.items():
            if service.id in ids:
                outdated[service.id] = name
    return outdated
