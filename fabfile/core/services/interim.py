"""The specifications between two files.  Each is saved, and stays after an interruption, so each is valid.

A service keeps its saved settings until its switch has worked, while the others have their new ones already.
"""

from collections.abc import Collection, Sequence
from dataclasses import replace

from ..errors import Problem, UsageError
from ..preview import Step, of_kind
from ..releases import history
from ..spec import routes
from ..spec.relations import set_problems
from ..spec.service import Service, validate
from ..spec.service_options import FIELDS
from .steps import Add, Save, Switch
from .transition import Transition

# The fields that make its routes.
_ROUTING = [name for name, field in FIELDS.items() if field.meta and name not in history.SETTINGS]


def placed(saved: Service, wanted: Service, others: Collection[Service]) -> Service:
    """A service in its new place with its saved settings.  Its first and last domains go with its port."""
    service = history.with_settings(wanted, saved)
    if bool(saved.domains) == bool(wanted.domains):
        return service
    taken = {str(route) for route in routes.routes_of(others) if route.service != saved.id}
    if any(str(route) in taken for route in routes.routes_of([saved])):
        return service
    return replace(service, **{name: getattr(saved, name) for name in _ROUTING})


def leaving(removed: Sequence[Service], services: Sequence[Service]) -> list[Service]:
    """Removed services stay known until they stop, without their relations and the routes of others."""
    ids = {service.id for service in removed}
    others = [service for service in services if service.id not in ids]
    bases = {service.id for service in (*others, *removed) if not service.extends}
    untied = []
    for service in removed:
        service = replace(
            service, after=(), depends_on=(), beside=(), apart_from=(), env_from=(), peers=(), address=""
        )
        if service.extends not in bases:
            service = replace(service, extends="")
        if routes.problems([*others, service]):
            unrouted = {name: getattr(Service, name) for name in _ROUTING}
            service = replace(service, **unrouted, port=0, auto_port=False, drain_timeout=0, probe_host="")
        untied.append(service)
    return untied


def with_valid_saves(transition: Transition, steps: Sequence[Step]) -> list[Step]:
    """The steps, in which a switch is saved first if its saved settings conflict with the other changes.

    Raises UsageError if it would then depend on a release that may yet be undone.
    """
    steps = list(steps)
    if not _waiting(steps):
        return steps
    accepted = _problems(transition, list(transition.after.values()))

    def conflicts(candidate: Sequence[Step]) -> int:
        return sum(len(_problems(transition, state) - accepted) for state in _states(transition, candidate))

    while _waiting(steps) and conflicts(steps):
        candidates = [_saved_first(transition, steps, switch) for switch in _waiting(steps)]
        steps = min(candidates, key=conflicts)
    if problems := _unproven_releases(transition, steps):
        raise UsageError(problems)
    return steps


def _waiting(steps: Sequence[Step]) -> list[Switch]:
    """The switches whose services keep their saved settings beside the other changes."""
    return [step for step in of_kind(steps, Switch) if not (step.on_trial or step.is_saved_first)]


def _states(transition: Transition, steps: Sequence[Step]) -> list[list[Service]]:
    """The saved services before the switches, and after those that can be undone."""
    late = {step.subject for step in of_kind(steps, Add) if step.is_late}
    places = {step.subject: step.service for step in of_kind(steps, Save) if not isinstance(step, Switch)}
    saved = {service.id: service for service in transition.spec.services} | places

    states = []
    for switches in (_waiting(steps), [step for step in _waiting(steps) if not step.may_undo]):
        services = {**transition.after, **{step.subject: saved[step.subject] for step in switches}}
        states.append([service for service in services.values() if service.id not in late])
    return states


def _problems(transition: Transition, services: Sequence[Service]) -> set[tuple[str, str]]:
    """The subjects and fields of the problems of those services."""
    spec = transition.spec
    problems = set_problems(services, spec.indexes, databases=transition.databases)
    problems += routes.problems(services)
    for service in services:
        problems += validate(service, spec.indexes)
    return {(problem.subject, problem.field) for problem in problems}


def _saved_first(transition: Transition, steps: Sequence[Step], switch: Switch) -> list[Step]:
    """The steps with that switch saved first.  It then has no way back."""
    detail = "a failure is not undone: its present settings do not fit the other changes"
    changed: list[Step] = []
    for step in steps:
        if step is switch:
            details = (*switch.details, detail)
            step = replace(switch, details=details, may_undo=False, is_saved_first=True)
        elif step.subject == switch.subject and isinstance(step, Save):
            step = replace(step, service=transition.after[step.subject])
        changed.append(step)
    return changed


def _unproven_releases(transition: Transition, steps: Sequence[Step]) -> list[Problem]:
    saved = {service.id: service.release for service in transition.spec.services}
    deployed = {step.subject for step in _waiting(steps) if step.service.release != saved[step.subject]}
    problems = []
    for step in of_kind(steps, Switch):
        base = step.service.extends
        if step.is_saved_first and base in deployed:
            text = (
                f"it could not return to its present settings if the new release of {base} failed. First"
                " deploy that source (fab service.deploy), then apply the rest"
            )
            problems.append(Problem(step.subject, "extends", text))
    return problems
