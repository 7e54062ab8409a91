"""Roll out a version of Sirikata: every node downloads it, then the services restart with it."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from ...core.errors import ClusterError, NodeError, NodeFailures
from ...core.preview import Step
from ...core.releases import manifest
from ...core.sirikata import release as releases
from ...core.sirikata.release import Release
from ...core.spec.node import Node
from ...core.spec.relations import in_start_order
from ...core.spec.service import Service
from ...effects import changes
from ..facts import pacemaker
from ..nodes import commands
from ..pacemaker import configuration, settling
from ..puppet import archives, host
from ..releases import staging
from ..services import move, views
from ..session import Session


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
        return [Step(service_id, "restart, once those before it run again") for service_id in ids]

    install_steps = (Step(name, f"install Sirikata {release.short}") for name in outdated_nodes)
    changes.begin(*install_steps, restart_steps)
    archives.supply(wanted, master)
    wanted = wanted.save_spec(wanted.spec)
    if release != now or outdated_nodes:
        _distribute(session, wanted, nodes, release)
    archives.prune(wanted, master)
    restarted = _restart_outdated(wanted, release)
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


def _distribute(before: Session, session: Session, nodes: Sequence[Node], release: Release) -> None:
    """Install it on every node.  If no node succeeds, the specification is restored."""
    try:
        staging.stage(session, f"Sirikata {release.short}", [manifest.SIRIKATA])
    except NodeFailures as error:
        updated = [name for name, version in _versions(session, nodes).items() if version == release.sha256]
        if not updated:
            spec = before.spec
            if releases.current(spec).sha256 == release.sha256:  # by a roll-out that was interrupted
                spec = releases.with_releases(spec, releases.before(spec), Release())
            staging.publish(session.save_spec(spec))
            kept = releases.current(spec).short
            raise ClusterError(f"{error}\nNothing changed: every node keeps Sirikata {kept}") from error
        session.report.warn(
            f"Sirikata {release.short} is installed on {', '.join(updated)}, for services that start there"
            " from now on; no service was restarted. Repair the other nodes and run this command again, or"
            f" roll back: fab sirikata.rollback {session.spec.name}"
        )
        raise


def _restart_outdated(session: Session, release: Release) -> tuple[str, ...]:
    """Restart services that run from an earlier version, node by node; returns their ids.

    Failed services come first.  A service restarts those that depend on it, so it comes before them, and they
    are not restarted twice.  Raises ClusterError if a service does not run again, which ends the work.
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
    """Restart a service, and wait until all services that ran before run again."""
    states = _states(session)
    running = [service for service in present if states.get(service.id) == "running"]
    move.restart(session, service_id)
    _wait_running(session, running)


def _wait_running(session: Session, services: Sequence[Service]) -> None:
    """Wait until all of those run, or the cluster has given up on one.

    Raises ClusterError with the reasons.
    """
    states = _states(session)
    missing = [service for service in services if states.get(service.id) != "running"]
    if not missing:
        return
    ids = [service.id for service in missing]
    configuration.until(session, running=ids, seconds=settling.seconds_for(missing))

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
