"""Ports that pass from one service to another, while both services stay."""

from collections.abc import Sequence
from dataclasses import replace

from ..errors import Problem, named
from ..preview import Step, of_kind
from ..spec.capabilities import may_run
from ..spec.cluster import ClusterSpec
from ..spec.relations import needed_by
from ..spec.service import Service, node_port
from .steps import Add, Save, Switch, starts_process
from .transition import Transition


def in_order(transition: Transition, changes: Sequence[Step]) -> list[Step]:
    """The steps so that a service which stays gives up its port before another one starts with it."""
    steps = list(changes)
    # A service that waits may hold the port of a third one.
    for _ in _passing_ports(transition, steps):
        for taker, giver in _passing_ports(transition, steps):
            if taker in steps and _is_too_early(steps, taker, giver):
                _postpone(transition, steps, taker, giver)
    return steps


def problems(transition: Transition, steps: Sequence[Step]) -> list[Problem]:
    """The services that would start while another one still has their port."""
    problems = []
    for taker, giver in _passing_ports(transition, steps):
        shares_a_node = not _can_avoid(transition.spec, taker.service, transition.before[giver.subject])
        # Within one change of the cluster, Pacemaker repeats a start that came too early.
        if shares_a_node and isinstance(giver, Switch) and _is_too_early(steps, taker, giver):
            text = (
                f"{named('port')} {taker.service.port} belongs to {giver.subject} until that has restarted."
                f" First give {giver.subject} an unused port, then apply the rest"
            )
            problems.append(Problem(taker.subject, "port", text))
    return problems


def _can_avoid(spec: ClusterSpec, taker: Service, holder: Service) -> bool:
    """Whether Pacemaker, which tries one node after another, finds one on which the port is free."""
    own = {index for index in spec.indexes if may_run(spec, taker, index)}
    held = {index for index in spec.indexes if may_run(spec, holder, index)}
    if taker.copies:
        return own.isdisjoint(held)
    return bool(own - held) or (len(own) > 1 and not holder.copies)


def _passing_ports(transition: Transition, steps: Sequence[Step]) -> list[tuple[Save, Save]]:
    """The step that starts a service with a new port, and the one that restarts the port's present holder."""
    starts = {step.subject: step for step in of_kind(steps, Save) if starts_process(step)}
    ports = {service.id: node_port(service) for service in transition.before.values()}
    moving = [step for step in starts.values() if node_port(step.service) != ports.get(step.subject, 0)]
    return [
        (taker, giver)
        for taker in moving
        for giver in moving
        if node_port(taker.service) and node_port(taker.service) == ports.get(giver.subject)
    ]


def _is_too_early(steps: Sequence[Step], taker: Save, giver: Save) -> bool:
    def moment(step: Save) -> tuple[int, int]:
        """When flows/services/reconcile.py takes a step."""
        if step.on_trial:
            return -1, steps.index(step)
        if isinstance(step, Switch):
            return (1 if step.may_undo else 2), steps.index(step)
        return (3 if isinstance(step, Add) and step.is_late else 0), 0

    return moment(taker) <= moment(giver)


def _postpone(transition: Transition, steps: list[Step], taker: Save, giver: Save) -> None:
    if isinstance(taker, Add) and not needed_by(taker.subject, list(transition.after.values())):
        steps[steps.index(taker)] = replace(taker, is_late=True)
    elif isinstance(taker, Switch):
        steps.remove(taker)
        steps.insert(steps.index(giver) + 1, taker)
