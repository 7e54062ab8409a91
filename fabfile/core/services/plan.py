"""The plan for every change of services: what to stage, migrate, configure, switch and remove."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace

from ..errors import Problem, UsageError
from ..preview import Step
from ..releases import history
from ..spec import streams
from ..spec.agents import visible
from ..spec.cluster import ClusterSpec
from ..spec.images import is_path
from ..spec.relations import in_start_order, needed_by
from ..spec.release import Content, Release
from ..spec.routes import routes_of
from ..spec.service import Service, is_single, release_owner, restarts_with
from . import difference, handover, inherited, interim, ports
from .difference import Changed, described, differing
from .rolling import is_switched, restarts_in_two_turns
from .steps import (
    Activate,
    Add,
    Change,
    GiveUp,
    Migrate,
    Remove,
    Reroute,
    Restore,
    Save,
    SaveSecret,
    Stage,
    Switch,
)
from .transition import Transition

# A change of one of these fields makes a new release.  Secrets change without a deployment.
_RELEASED = frozenset(history.SETTINGS) - {
    "source",
    "image",
    "configs",
    "registry_login",
    "require_current_image",
    "secrets_version",
    "peers",
}


@dataclass(frozen=True, kw_only=True)
class Goal:
    """The services that a command wants, with the ids of their releases and the versions of their secrets.

    contents       the files of those whose source was read, by id
    secrets        new values, by name
    without_user   the ids of the programs for which the command has named no user
    rollbacks      the earlier releases that they return to; no migration runs for these
    removed        the ids of the services that are removed by name
    remove_others  whether the other services of the specification are removed
    remove_strays  whether also those are removed that only Pacemaker has
    untouched      the ids of the other services that stay all the same
    start_stopped  whether those that a command has stopped are started
    add_missing    whether those that Pacemaker lacks are added; else they are only saved
    """

    services: Sequence[Service]
    contents: Mapping[str, Content] = field(default_factory=dict)
    secrets: Mapping[str, str] = field(default_factory=dict, repr=False)
    without_user: Collection[str] = ()
    rollbacks: Sequence[Release] = ()
    removed: Sequence[str] = ()
    remove_others: bool = False
    remove_strays: bool = False
    untouched: Collection[str] = ()
    start_stopped: bool = False
    add_missing: bool = True

    @property
    def awaits_images(self) -> bool:
        """Whether its steps are only a forecast, since a node has yet to pull or build an image."""
        return any(content.is_awaited for content in self.contents.values())


@dataclass(frozen=True, kw_only=True)
class Facts:
    """The services in Pacemaker's configuration, and what the home has of them.

    present     the services, by id
    halted      the ids of those that a command has stopped
    unfinished  the ids of those whose switch was interrupted, so that their copies may differ
    on_trial    the ids of those whose handover was interrupted, each with the id that it was to replace
    running     the ids of those that run
    lost        the ids of those whose current release lacks an archive in the home
    stale       the ids of those whose saved version of secrets is not that of the stored values
    deploying   the applications whose deployments other commands are running
    secrets     the stored values of the goal's secrets, by name
    """

    present: Mapping[str, Service] = field(default_factory=dict)
    halted: Collection[str] = ()
    unfinished: Collection[str] = ()
    on_trial: Mapping[str, str] = field(default_factory=dict)
    running: Collection[str] = ()
    lost: Collection[str] = ()
    stale: Collection[str] = ()
    deploying: Collection[str] = ()
    secrets: Mapping[str, str] = field(default_factory=dict, repr=False)


def plan(spec: ClusterSpec, goal: Goal, facts: Facts) -> list[Step]:
    """The steps to the goal.  Raises UsageError with the changes that have no safe order."""
    removals = _removal_steps(spec, goal, facts)
    removed = {step.subject for step in removals}
    goal = replace(goal, services=[service for service in goal.services if service.id not in removed])
    if problems := _irreversible_deployments(goal, facts):
        raise UsageError(problems)

    saved = {service.id: service for service in spec.services}
    kept = {service_id: service for service_id, service in saved.items() if service_id not in removed}
    after = kept | {service.id: service for service in goal.services}
    transition = Transition(spec=spec, before=saved, after=after, running=facts.running)

    deliveries: list[Step] = []
    changes: list[Step] = []
    for service in _run_once_first(goal.services):
        deliveries += _delivery_steps(spec, goal, facts, service)
        changes += _change_steps(transition, goal, facts, service)
    # Those that are not running are in nobody's way, and a failure of theirs undoes nothing.
    changes.sort(key=lambda step: (isinstance(step, Switch), isinstance(step, Switch) and not step.may_undo))
    changes = handover.with_handovers(transition, changes)
    changes = ports.in_order(transition, changes)
    changes = interim.with_valid_saves(transition, changes)
    if problems := ports.problems(transition, changes):
        raise UsageError(problems)

    steps = [*_secret_steps(goal, facts), *_cancellation_steps(spec, goal, facts, deliveries), *deliveries]
    steps += _route_steps(transition, goal, facts)
    steps += inherited.without_repetitions(changes, after)
    steps += _dependent_restarts(transition, changes)
    for release in goal.rollbacks:
        action = f"make release {release.number} the current one"
        steps.append(Activate(release.service.id, action, release=release))
    return steps + removals


def _run_once_first(services: Sequence[Service]) -> list[Service]:
    """Order the services so that those that run once can prepare for the new releases of the others."""
    first = [service for service in in_start_order(services) if service.run_once]
    return first + [service for service in services if not service.run_once]


def _removal_steps(spec: ClusterSpec, goal: Goal, facts: Facts) -> list[Step]:
    """The services that are no longer wanted, and those that an interrupted handover has left."""
    steps: dict[str, Step] = {}
    for service in differences(spec, goal, facts).removed:
        action = f"stop and remove: {service.image or visible(service.command)}"
        is_configured = service.id in facts.present
        step = Remove(service.id, action, (), "delete", service=service, is_configured=is_configured)
        steps[service.id] = step

    wanted = {service.id for service in goal.services}
    for new_id, old_id in facts.on_trial.items():
        is_saved = spec.service(new_id) is not None
        if not is_saved and new_id not in wanted:
            action = "stop and remove it, since its start was interrupted"
            steps[new_id] = Remove(new_id, action, service=facts.present[new_id], is_configured=True)
        elif is_saved and old_id and new_id in wanted and not goal.remove_others:
            action = f"stop and remove it, since {new_id} has replaced it"
            steps[old_id] = Remove(old_id, action, service=facts.present[old_id], is_configured=True)

    for service_id in goal.removed:
        present = facts.present.get(service_id)
        known = present or spec.service(service_id)
        assert known is not None
        action = "stop it, remove it from the cluster and delete its definition"
        steps[service_id] = Remove(
            service_id, action, service=known, is_configured=present is not None, is_saved_first=True
        )
    return list(steps.values())


def differences(spec: ClusterSpec, goal: Goal, facts: Facts) -> difference.Plan:
    """How the goal differs from Pacemaker's configuration."""
    halted = set(facts.halted).difference(spec.held_services) if goal.start_stopped else ()
    known = dict(facts.present) if goal.remove_strays else {}
    known |= {service.id: service for service in spec.services}
    removable = [service for service in known.values() if service.id not in goal.untouched]
    return difference.plan(
        goal.services, facts.present, removable, halted=halted, keep_others=not goal.remove_others
    )


def _irreversible_deployments(goal: Goal, facts: Facts) -> list[Problem]:
    """The deployments whose resources would be replaced at the same time."""
    problems = []
    for service in goal.services:
        present = facts.present.get(service.id)
        if present is None or release_owner(service) not in goal.contents:
            continue
        if present.release not in ("", service.release) and not is_switched(present, service):
            text = (
                "its release changes together with its copies, address or data, so a failure could not be"
                " undone. First deploy the source (fab service.deploy), then apply the rest"
            )
            problems.append(Problem(service.id, "source", text))
    return problems


def _route_steps(transition: Transition, goal: Goal, facts: Facts) -> list[Step]:
    """A step for each service whose domains change, and one for a proxy that comes or goes with them."""
    spec = transition.spec
    before = {service.id: routes_of([service]) for service in transition.before.values()}
    after = {service.id: routes_of([service]) for service in transition.after.values()}
    # The proxy may have switched to a service whose handover was interrupted.
    before |= {service_id: routes_of([facts.present[service_id]]) for service_id in facts.on_trial}

    steps: list[Step] = []
    if any(after.values()) and not any(before.values()):
        steps.append(Step(spec.name, "run the proxy on every node, on ports 80 and 443"))
    for service_id in before | after:
        routes = after.get(service_id, [])
        if routes != before.get(service_id, []) or (routes and service_id in facts.on_trial):
            urls = ", ".join(f"https://{route}" for route in routes)
            action = f"serve it by name: {urls}" if urls else "stop serving its domains"
            steps.append(Reroute(service_id, action, is_late=service_id in goal.removed))
    if any(before.values()) and not any(after.values()) and not streams.of(transition.after.values()):
        steps.append(Step(spec.name, "remove the proxy"))
    return steps


def _secret_steps(goal: Goal, facts: Facts) -> list[Step]:
    return [
        secret_step(name, value, replaces=name in facts.secrets)
        for name, value in goal.secrets.items()
        if facts.secrets.get(name) != value
    ]


def secret_step(name: str, value: str, *, replaces: bool) -> SaveSecret:
    """The step that gives a secret its first value, or another one."""
    if replaces:
        return SaveSecret(
            name, "replace the value of this secret", consent="terminal", value=value, replaces=True
        )
    return SaveSecret(name, "save its value", value=value, replaces=False)


def _cancellation_steps(
    spec: ClusterSpec, goal: Goal, facts: Facts, deliveries: Sequence[Step]
) -> list[Step]:
    """The unfinished deployments that no new one resumes or replaces, except those of other services."""
    deployed = {step.subject for step in deliveries if isinstance(step, Stage) and step.content}
    others = {service.id for service in spec.services} - {service.id for service in goal.services}
    return [
        GiveUp(service_id, "cancel its unfinished deployment")
        for service_id in history.unsettled(spec)
        if service_id not in deployed | others and spec.owner(service_id) not in facts.deploying
    ]


def _is_new_release(spec: ClusterSpec, goal: Goal, facts: Facts, service: Service) -> bool:
    """Whether the history gets an entry for a service."""
    if service.id not in goal.contents:
        return False
    saved = spec.service(service.id)
    if saved is None or history.content_of(spec, saved) is None or service.id in facts.lost:
        return True
    return not _RELEASED.isdisjoint(differing(saved, service))


def _delivery_steps(spec: ClusterSpec, goal: Goal, facts: Facts, service: Service) -> list[Step]:
    """The steps that prepare the nodes and the database for a service."""
    saved = spec.service(service.id) or Service(service.id, "")
    is_new = _is_new_release(spec, goal, facts, service)
    is_migrated = (saved.release, saved.migrate) == (service.release, service.migrate)
    migrates = bool(service.migrate) and not is_migrated and (is_new or not service.release)
    # After an interruption between the save of a service and that of its secret, the nodes lack the secret.
    delivered_version = "" if service.id in facts.stale else saved.secrets_version
    if service.extends and service.release not in ("", saved.release):
        action = f"share the release of {service.extends}"
    elif is_new or service.release not in ("", saved.release):
        action = f"stage the release {service.release} on its nodes"
    elif service.secrets_version not in ("", delivered_version):
        action = "stage its secrets on its nodes"
    elif migrates:
        action = "prepare its nodes"
    else:
        return []

    content = goal.contents[service.id] if is_new else None
    runs = service.id in facts.running
    followers = tuple(other for other in goal.services if other.extends == service.id)
    stage = Stage(service.id, action, service=service, content=content, runs=runs, followers=followers)
    steps: list[Step] = [*_image_steps(saved, service, content), stage]
    if migrates:
        steps.append(Migrate(service.id, f"migrate: {service.migrate}", service=service))
    return steps


def _image_steps(saved: Service, service: Service, content: Content | None) -> list[Step]:
    if content is None or not content.is_awaited:
        return []
    if is_path(service.image):
        return [Step(service.id, f"make its image from {service.image}")]
    has_moved = saved.image == service.image and saved.release != service.release
    return [Step(service.id, f"pull {service.image}" + (", whose tag has moved" if has_moved else ""))]


def _change_steps(transition: Transition, goal: Goal, facts: Facts, service: Service) -> list[Step]:
    """The steps that bring a service into Pacemaker's configuration and into the specification."""
    spec = transition.spec
    saved = spec.service(service.id)
    present = None if service.id in facts.on_trial else facts.present.get(service.id)
    is_halted = service.id in facts.halted
    may_start = goal.start_stopped and service.id not in spec.held_services

    if present is None and goal.add_missing:
        is_late = _awaits_base(spec, goal, service)
        return [Add(service.id, "add", tuple(described(service)), service=service, is_late=is_late)]
    if present and saved and not is_halted and _needs_switch(saved, present, service, facts):
        placement = _placement_steps(transition, saved, present, service)
        return [*placement, _switch_step(spec, facts, saved, service)]
    if present and is_halted and not may_start and differing(present, service):
        change = Changed(before=present, after=service)
        action = "change it, and leave it stopped"
        details = tuple(change.lines())
        return [
            Change(service.id, action, details, service=service, configured=change.merged, stays_stopped=True)
        ]
    if present and (differing(present, service) or (is_halted and may_start)):
        return [_plain_change(Changed(before=present, after=service, halted=is_halted), service)]

    is_released = goal.rollbacks or _is_new_release(spec, goal, facts, service)
    if saved is None or differing(saved, service) or is_released:
        return [Save(service.id, "save its definition", service=service)]
    return []


def _awaits_base(spec: ClusterSpec, goal: Goal, service: Service) -> bool:
    """Whether a new service would run from a release that may yet be undone, and nothing needs it before."""
    base = spec.service(service.extends)
    if base is None or base.release in ("", service.release):
        return False
    return not needed_by(service.id, goal.services)


def _plain_change(change: Changed, saved: Service) -> Change:
    step = change.step()
    return Change(
        step.subject,
        step.action,
        step.details,
        step.effect,
        service=saved,
        configured=change.merged,
        starts=change.restarts or change.halted,
    )


def _restarts(before: Service, after: Service) -> bool:
    return bool(differing(before, after)) and Changed(before=before, after=after).restarts


def _needs_switch(saved: Service, present: Service, wanted: Service, facts: Facts) -> bool:
    if not (is_switched(saved, wanted) and is_switched(present, wanted)):
        return False
    # After an interruption, the cluster may have settings that were never saved.
    return wanted.id in facts.unfinished or _restarts(present, wanted) or _restarts(saved, wanted)


def _placement_steps(transition: Transition, saved: Service, present: Service, wanted: Service) -> list[Step]:
    """Plan a service's place and relations.  They precede its switch, since they may name new services."""
    placed = interim.placed(saved, wanted, transition.after.values())
    change = Changed(before=present, after=history.with_settings(placed, present))
    if differing(change.before, change.after):
        return [_plain_change(change, placed)]
    if differing(saved, placed):
        return [Save(wanted.id, "save its definition", service=placed)]
    return []


def _switch_step(spec: ClusterSpec, facts: Facts, saved: Service, wanted: Service) -> Step:
    if _RELEASED.union({"secrets_version"}).isdisjoint(differing(saved, wanted)):
        details = _setting_lines(facts.present[wanted.id], wanted)
        return Restore(wanted.id, "restore its release and settings", details, "restart", service=wanted)

    action = "change and restart" if is_single(wanted) else "change and restart its copies one at a time"
    if not is_single(wanted) and restarts_in_two_turns(wanted):
        action = "change and restart its copies on one node, then on the others"
    if wanted.schedule and saved.schedule:
        action = "change it from its next run on"
    may_undo = _has_worked(spec, facts, saved)
    return Switch(
        wanted.id, action, _setting_lines(saved, wanted), "restart", service=wanted, may_undo=may_undo
    )


def _setting_lines(before: Service, wanted: Service) -> tuple[str, ...]:
    return tuple(Changed(before=before, after=history.with_settings(before, wanted)).lines())


def _has_worked(spec: ClusterSpec, facts: Facts, saved: Service) -> bool:
    """Whether the saved state of a service has worked, and can be restored."""
    if saved.id in facts.stale or ((saved.source or saved.image) and not saved.release):
        return False
    if saved.id in facts.running:
        return True
    if saved.release:
        current = history.with_status(spec, saved.id, "current")
        return current is None or current.proven
    # Without a history, only a failure with these very settings speaks against them.
    return _restarts(saved, facts.present[saved.id])


def _dependent_restarts(transition: Transition, changes: Sequence[Step]) -> list[Step]:
    """List the services that Pacemaker restarts because they start after one that restarts."""
    restarted = {step.subject for step in changes if step.effect == "restart"}

    known = transition.after
    steps = []
    for service in in_start_order(list(known.values())):
        causes = [other for other in service.after if other in restarted]
        causes = [other for other in causes if other not in known or restarts_with(service, known[other])]
        if causes and service.id in transition.running and service.id not in restarted:
            restarted.add(service.id)
            steps.append(Step(service.id, f"restart, since it starts after {causes[0]}", effect="restart"))
    return steps


def with_known_source(spec: ClusterSpec, goal: Goal) -> Goal:
    """The goal in which the same files from another place, such as a colleague's checkout, are no change."""
    services = []
    for service in goal.services:
        saved = spec.service(service.id)
        if saved and saved.release and saved.release == service.release:
            service = replace(service, source=saved.source)
            if is_path(saved.image) and is_path(service.image):
                service = replace(service, image=saved.image)
        if saved and dict(saved.config_versions) == dict(service.config_versions):
            service = replace(service, configs=saved.configs)
        if saved and service.error_page and saved.error_page_version == service.error_page_version:
            service = replace(service, error_page=saved.error_page)
        services.append(service)
    return replace(goal, services=services)
