"""Deploy a new release of a service, list its releases, and return to an earlier one."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from ...core.errors import ClusterError, NotFound, Problem, UsageError, named
from ...core.pacemaker.status import ClusterStatus
from ...core.pacemaker.views import ServiceView
from ...core.preview import Step
from ...core.releases import history, manifest
from ...core.services import change, node_ports, rolling
from ...core.services.plan import Goal, with_known_source
from ...core.spec import family
from ...core.spec.release import Release
from ...core.spec.service import Service, release_owner
from ...effects import changes, keys
from .. import applications
from ..facts import pacemaker
from ..pacemaker import quorum, settling
from ..releases import secrets, staging
from ..session import Session
from . import goals, hosts, planning, reconcile, running, views
from .checks import check


@dataclass(frozen=True, kw_only=True)
class Deployed:
    """A service after a deployment or a rollback.

    number   that of its current release
    changed  whether the command had anything to do
    """

    service: ServiceView
    number: int
    changed: bool


@dataclass(frozen=True, kw_only=True)
class ReleaseView:
    """A release of a service.

    id      its folder on the nodes, which the service finds in SIRIKATA_RELEASE
    status  current, pending, superseded, rolled back, failed or interrupted
    time    when its deployment began, in UTC
    live    when it last went live, also by a rollback; empty if it never ran
    commit  of its source in git, with `-dirty` for uncommitted changes; empty if that is unknown
    operator  who has deployed it, or has last returned to it; empty if that is unknown
    """

    number: int
    id: str
    status: str
    time: str
    source: str
    files: int
    bytes: int
    live: str = ""
    commit: str = ""
    operator: str = ""


def releases(session: Session, service_id: str) -> list[ReleaseView]:
    """The releases of a service, oldest first.  Raises NotFound."""
    saved = session.spec.service(service_id)
    found = history.of(session.spec, release_owner(saved) if saved else service_id)
    if not found:
        _saved_service(session, service_id)
    return [
        ReleaseView(
            number=release.number,
            id=release.service.release,
            status=release.status,
            time=release.time,
            source=release.service.source or release.service.image,
            files=release.content.files,
            bytes=release.content.bytes,
            live=release.live or (release.time if release.proven else ""),
            commit=release.content.commit,
            operator=release.operator,
        )
        for release in found
    ]


def with_changes(session: Session, service_id: str, source: str, settings: Mapping[str, Any]) -> Service:
    """A service with another source and other settings, checked.  Variables and secrets are added."""
    saved = _saved_base(session, service_id)
    if unknown := settings.keys() - set(history.SETTINGS):
        raise UsageError(f"a deployment cannot change {', '.join(sorted(unknown))}: use service.apply")
    if not source:
        raise UsageError(
            Problem("", "source", "the path of the source is empty; for the current folder, use '.'")
        )
    program: dict[str, Any] = {"image" if saved.image else "source": source}
    if "port" in settings:
        program["auto_port"] = False  # unless it is `auto` again
    [wanted] = node_ports.chosen(session.spec, [replace(saved, **(program | dict(settings)))])
    wanted = replace(
        wanted,
        env=dict(saved.env) | dict(wanted.env),
        env_from=dict(saved.env_from) | dict(wanted.env_from),
        build_env=dict(saved.build_env) | dict(wanted.build_env),
        secrets=tuple(dict.fromkeys((*saved.secrets, *wanted.secrets))),
    )
    check(session, wanted)
    return wanted


def deploy(session: Session, service_id: str, source: str, settings: Mapping[str, Any]) -> Deployed:
    """Stage a source everywhere, migrate, and switch to it; or return to the last good release.

    May be interrupted and repeated.  Raises UsageError before anything has switched, ClusterError after a
    return, with the reason and the log.
    """
    wanted = with_changes(session, service_id, source, settings)
    return update(session, goals.read_goal(session, [wanted]))


def update(session: Session, goal: Goal) -> Deployed:
    """Like deploy(), for a goal of one service and those that extend it."""
    wanted = goal.services[0]
    hosts.look(session, session.running(), [wanted])
    _require_switchable(session, wanted.id)

    # The same files from another place are no change.
    unmoved = with_known_source(session.spec, goal)
    return _deploy_goal(session, goal if planning.steps_to(session, unmoved) else unmoved)


def rollback(session: Session, service_id: str, number: int | None = None) -> Deployed:
    """Return to the previous good release with its settings, or to that of a number.  No migration runs.

    Otherwise like deploy().
    """
    saved = _saved_base(session, service_id)
    current = history.with_status(session.spec, service_id, "current")
    if current and number in (None, current.number) and _is_unfinished(session, service_id):
        _require_switchable(session, service_id)
        goal = Goal(services=[saved, *_followers(session, service_id)])
        return _deploy_goal(session, _with_unfinished(session, goal, session.spec.owner(service_id)))
    release = _rollback_target(session, service_id, number)
    if release == current:
        changes.begin()
        return _deployed(session, quorum.require(session), service_id, changed=False)
    goal = _goal_of_rollback(session, [release])
    return _deploy_goal(session, _with_unfinished(session, goal, session.spec.owner(service_id)))


def rollback_application(session: Session, name: str) -> list[Deployed]:
    """Like rollback(), for all services that the last deployment of an application has changed."""
    ids = applications.find(session.spec, name).ids
    unfinished = _with_unfinished(session, Goal(services=()), name)
    if unfinished.services:
        result = reconcile.reach_goal(session, unfinished)
        bases = [service.id for service in unfinished.services if not service.extends]
        return [_deployed(session, result.status, service_id, changed=True) for service_id in bases]

    earlier = history.before_last_deployment(session.spec, ids)
    if not earlier:
        raise UsageError(
            Problem(name, "", "no service of its last deployment has an earlier release that ran well")
        )
    result = reconcile.reach_goal(session, _goal_of_rollback(session, earlier))
    return [_deployed(session, result.status, release.service.id, changed=True) for release in earlier]


def _with_unfinished(session: Session, goal: Goal, application: str) -> Goal:
    """Add the saved state of the application's other services whose deployment was interrupted."""
    services = {service.id: service for service in goal.services}
    for service in session.spec.services:
        if session.spec.owner(service.id) == application and _is_unfinished(session, release_owner(service)):
            services.setdefault(service.id, service)
    return replace(goal, services=list(services.values()))


def _goal_of_rollback(session: Session, earlier: Sequence[Release]) -> Goal:
    """Raises UsageError or ClusterError with the obstacles."""
    services = []
    for release in earlier:
        family_members = _as_released(session, _saved_service(session, release.service.id), release)
        needed = [name for service in family_members for name in service.secrets]
        if lacking := [name for name in needed if secrets.value(session, name) is None]:
            text = f"release {release.number} needs the secret {lacking[0]}. To set it: fab secrets.set"
            raise UsageError(Problem(release.service.id, "", f"{text} {session.spec.name} {lacking[0]}"))
        services += family_members
    check(session, *services)
    for release in earlier:
        _require_switchable(session, release.service.id)
    return goals.with_secret_versions(session, Goal(services=services, rollbacks=earlier))


def _as_released(session: Session, base: Service, release: Release) -> list[Service]:
    """A service, and those that extend it, in their places with the settings that they had in a release."""
    earlier = {service.id: service for service in (release.service, *release.followers)}
    wanted = [_with_settings(base, release.service)]
    for follower in _followers(session, base.id):
        if follower.id in earlier:
            wanted.append(_with_settings(follower, earlier[follower.id]))
    return [*wanted, *family.following(session.spec.services, wanted)]


def _with_settings(saved: Service, earlier: Service) -> Service:
    # The files that it has written since stay in sight.
    wanted = replace(history.with_settings(saved, earlier), volumes=saved.volumes)
    if bool(wanted.port) != bool(saved.port):  # it has got or lost its domain since
        return replace(wanted, port=saved.port, auto_port=saved.auto_port, drain_timeout=saved.drain_timeout)
    return wanted


def _followers(session: Session, service_id: str) -> list[Service]:
    return [service for service in session.spec.services if service.extends == service_id]


def _saved_base(session: Session, service_id: str) -> Service:
    """Like _saved_service().  Raises UsageError for a service that extends another one."""
    saved = _saved_service(session, service_id)
    if saved.extends:
        text = f"runs from the releases of {saved.extends}. Name that service: {service_id} moves with it"
        raise UsageError(Problem(service_id, "", text))
    return saved


def _deploy_goal(session: Session, goal: Goal) -> Deployed:
    wanted = goal.services[0]
    result = reconcile.reach_goal(session, goal)
    return _deployed(session, result.status, wanted.id, changed=bool(result.steps))


def _is_unfinished(session: Session, service_id: str) -> bool:
    """Whether a deployment of a service was interrupted."""
    mixed = rolling.unfinished(pacemaker.cib(session, session.running()))
    return service_id in mixed or history.with_status(session.spec, service_id, "pending") is not None


def migrate(session: Session, service_id: str) -> None:
    """Run the migration of a service's current release again.  Raises UsageError if it has none."""
    service = _saved_service(session, service_id)
    if not service.migrate:
        remedy = f"fab service.deploy {session.spec.name} {service_id} SOURCE --migrate=SCRIPT"
        raise UsageError(Problem(service_id, "", f"has no migration. To set one: {remedy}"))
    planning.require_suppliers(session, [service])
    changes.begin(Step(service_id, f"migrate: {service.migrate}"))
    nodes = staging.stage_releases(session, service_id, [manifest.subject(service)])
    run = partial(staging.run_migration, session, nodes, service, keys.mark())
    staging.aside(session, "migrate", run, [service])


def _saved_service(session: Session, service_id: str) -> Service:
    """The service in the specification.  Raises NotFound, or UsageError if only the cluster has it."""
    service = views.definition(session, service_id)
    if session.spec.service(service_id) is None:
        raise UsageError(
            f"{service_id} was added from another computer. To make it known here, apply the output of: fab"
            f" service.export {session.spec.name}"
        )
    return service


def _require_switchable(session: Session, service_id: str) -> None:
    """Raise ClusterError if Pacemaker would not restart a service."""
    name = session.spec.name
    settling.require_free(session, quorum.require(session), [service_id])
    if service_id not in planning.configured_services(session):
        raise ClusterError(f"the cluster does not know {service_id}. To add it again: fab up {name}")
    if service_id in change.halted(pacemaker.cib(session, session.running())):
        raise ClusterError(
            f"a command has stopped {service_id}. To start it: fab service.start {name} {service_id}"
        )


def _rollback_target(session: Session, service_id: str, number: int | None) -> Release:
    """The release to return to.  Raises UsageError if there is none."""
    listing = f"To list them: fab service.releases {session.spec.name} {service_id}"
    if number is None:
        if release := history.previous(session.spec, service_id):
            return release
        raise UsageError(Problem(service_id, "", f"has no earlier release that ran well. {listing}"))
    for release in history.of(session.spec, service_id):
        if release.number == number and release.status in ("current", *history.GOOD):
            return release
    raise NotFound(
        Problem(service_id, "to", f"{named('to')}: no release {number} that ran well is kept. {listing}")
    )


def _deployed(session: Session, status: ClusterStatus, service_id: str, *, changed: bool) -> Deployed:
    current = history.with_status(session.spec, service_id, "current")
    view = running.require_running(session, status, service_id)
    return Deployed(service=view, number=current.number if current else 0, changed=changed)
