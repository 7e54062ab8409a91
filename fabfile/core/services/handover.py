"""Requests that pass from one service to another.

The service that gets the requests starts on trial: Pacemaker runs it, but nothing is saved or removed, and
the proxy keeps its routes.  Only when it is ready do the routes switch.
"""

from collections.abc import Collection, Sequence
from dataclasses import replace

from ..pacemaker.addresses import endpoint
from ..preview import Step, of_kind
from ..report import listed
from ..spec import references
from ..spec.capabilities import may_run
from ..spec.cluster import ClusterSpec
from ..spec.relations import set_problems
from ..spec.routes import Route, during_change, routes_of
from ..spec.service import Service, ip_of, release_owner
from .steps import Add, Handover, Save, Switch, starts_process
from .transition import Transition


def routes_meanwhile(saved: Sequence[Service], steps: Sequence[Step], *, are_passed: bool) -> list[Route]:
    """The routes while the steps are taken, before or after their handovers.

    The proxy knows both services all the time, since its nodes do not switch at the same moment.  Of two
    routes with the same name and path, the first counts.
    """
    wanted = {step.subject: step.service for step in of_kind(steps, Save)}
    former = [step.former for step in of_kind(steps, Handover)]
    later = [step.route for step in of_kind(steps, Handover)]
    passing = [*later, *former] if are_passed else [*former, *later]
    return list(dict.fromkeys([*passing, *during_change(saved, list(wanted.values()))]))


def with_handovers(transition: Transition, changes: Sequence[Step]) -> list[Step]:
    """The steps that change services, after one for each route that passes from a running service."""
    handovers = _handovers(transition)
    takers = {step.subject for step in handovers}
    unready = {step.subject for step in changes if step.subject in takers and starts_process(step)}
    givers = {step.former.service for step in handovers}
    tried = _tried(transition, changes, unready)

    if obstacle := _obstacle(transition, tried, takers, givers):
        handovers = [_interrupting(step, obstacle) if step.subject in unready else step for step in handovers]
        return [*handovers, *changes]
    return [*handovers, *(_on_trial(transition, step, tried, givers) for step in changes)]


def _handovers(transition: Transition) -> list[Handover]:
    saved = routes_of(transition.spec.services)
    wanted = routes_of(transition.after.values())
    steps = []
    for place in {str(route): route for route in (*saved, *wanted)}.values():
        former = _serving(saved, place)
        route = _serving(wanted, place)
        if former and route and former.service != route.service and former.service in transition.running:
            action = f"take over from {former.service} when it is ready: https://{place}"
            steps.append(Handover(route.service, action, former=former, route=route))
    return steps


def _serving(routes: Sequence[Route], place: Route) -> Route | None:
    """The route that gets the requests for the name and path of `place`, narrowed to those."""
    wildcard = f"*.{place.name.partition('.')[2]}"
    matching = [
        route
        for route in routes
        if route.name in (place.name, wildcard) and f"{place.prefix}/".startswith(f"{route.prefix}/")
    ]
    if not matching:
        return None
    best = max(matching, key=lambda route: (route.name == place.name, len(route.prefix)))
    return replace(best, name=place.name, prefix=place.prefix)


def _tried(transition: Transition, changes: Sequence[Step], unready: Collection[str]) -> set[str]:
    """The ids that start on trial: the `unready` ones, the new ones that they need, and their families."""
    added = {step.subject for step in of_kind(changes, Add)}
    switched = [
        step.service for step in of_kind(changes, Switch) if not _loses_port(transition, step.subject)
    ]
    tried: set[str] = set()
    waiting = list(unready)
    while waiting:
        service = transition.after[waiting.pop()]
        if service.id in tried:
            continue
        tried.add(service.id)
        needed = [*service.after, *service.depends_on, *service.beside, *service.apart_from, service.extends]
        waiting += added.intersection([*needed, *references.addressed(service.env_from)])
        # All return to their former release if one of them fails.
        waiting += [other.id for other in switched if release_owner(other) == release_owner(service)]
    return tried


def _loses_port(transition: Transition, service_id: str) -> bool:
    return bool(transition.before[service_id].port) and not transition.after[service_id].port


def _obstacle(
    transition: Transition, tried: Collection[str], takers: Collection[str], givers: Collection[str]
) -> str:
    """Why those services cannot run beside the present ones, as a clause; empty if they can."""
    if not tried:
        return ""
    leaving = sorted(transition.before.keys() - transition.after.keys() - set(givers))
    for service_id in sorted(tried):
        # It may be one of those under another name, with the same files and ports.
        if leaving and service_id not in takers and service_id not in transition.before:
            return f"{service_id} starts after {listed(leaving)} has stopped"
        if clash := _clash(transition, transition.after[service_id], givers):
            return clash

    together = {**transition.before, **{service_id: transition.after[service_id] for service_id in tried}}
    if set_problems(list(together.values()), transition.spec.indexes, databases=transition.databases):
        return "the new relations conflict with the present ones"
    return ""


def _clash(transition: Transition, service: Service, givers: Collection[str]) -> str:
    """What a service needs that another one is about to give up, as a clause; empty if there is nothing."""
    for other in transition.before.values():
        kept = transition.after.get(other.id, Service(other.id, ""))
        if other.id == service.id:
            continue
        if service.address and ip_of(service.address) == ip_of(other.address) != ip_of(kept.address):
            return f"{other.id} has its address"
        for field in ("data", "pidfile"):
            value = getattr(service, field)
            if value and value == getattr(other, field) != getattr(kept, field):
                return f"{other.id} has its {field}"
        is_replaced = other.id == _replaced(transition, service, givers)
        if _port(service) and _port(service) == _port(other) != _port(kept) and not is_replaced:
            return f"{other.id} has its port {_port(service)}"
    return ""


def _port(service: Service) -> str:
    """The port of a service, as far as its options tell."""
    return "" if service.image else endpoint(service)[1]


def _replaced(transition: Transition, service: Service, givers: Collection[str]) -> str:
    """The id of the leaving service whose copies make way for those of a new one; empty if there is none."""
    if service.id in transition.before or not _runs_everywhere(transition.spec, service):
        return ""
    leaving = [transition.before[giver] for giver in sorted(givers) if giver not in transition.after]
    able = [other for other in leaving if _runs_everywhere(transition.spec, other)]
    able.sort(key=lambda other: _port(other) != _port(service))
    return able[0].id if able else ""


def _runs_everywhere(spec: ClusterSpec, service: Service) -> bool:
    """Whether it has copies on several nodes, and on all of them."""
    if spec.size < 2 or service.copies != "all" or service.beside:
        return False
    return all(may_run(spec, service, index) for index in spec.indexes)


def _interrupting(step: Handover, obstacle: str) -> Handover:
    action = f"take over from {step.former.service}, with an outage: https://{step.route}"
    details = (f"requests fail until it is ready, since {obstacle}",)
    return replace(step, action=action, details=details, effect="restart", interrupts=True)


def _on_trial(transition: Transition, step: Step, tried: Collection[str], givers: Collection[str]) -> Step:
    if step.subject not in tried or not isinstance(step, Save):
        return step
    wanted = transition.after[step.subject]
    if isinstance(step, Add):
        return replace(step, on_trial=True, is_late=False, replaces=_replaced(transition, wanted, givers))
    if step.service == wanted:
        return replace(step, on_trial=True)
    # Its switch gives it its place, too.
    return Save(step.subject, step.action, step.details, step.effect, service=wanted)
