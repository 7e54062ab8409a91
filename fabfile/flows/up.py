"""Create or repair a whole cluster: apply its phases in order, until none of them has a step left."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

from ..core.errors import ClusterError
from ..core.preview import Preview, Step
from ..core.releases import manifest
from ..core.spec.cluster import ClusterSpec
from ..effects import changes
from ..effects.waiting import wait_until
from .alerts import phase as alerts
from .fencing import phase as fencing
from .machines import access, data_restore, names
from .machines import phase as machines
from .membership import phase as membership
from .membership import release, votes
from .metrics import phase as metrics
from .pacemaker import capabilities
from .phase import Phase
from .postgresql import phase as databases
from .puppet import phase as puppet
from .releases import phase as releases
from .services import network
from .services import phase as services
from .session import Session
from .team import operators

# A phase can disturb an earlier one, so a pass that had steps is followed by another.
_PASSES = 2
# Seconds for the last change to show in the facts: Pacemaker starts a fence device after it has accepted it.
_SETTLE_TIMEOUT = 15.0


def phases(
    spec: ClusterSpec, timeout: float | None = None, *, with_services: bool = True
) -> list[Phase[Any]]:
    """The phases, in order.  Each may rely on the results of those before it."""
    resources: list[Phase[Any]] = [
        capabilities.PHASE,
        network.PHASE,
        data_restore.PHASE,
        release.PHASE,
        databases.PHASE,
    ]
    if with_services:
        resources += [releases.PHASE, services.PHASE]
    needs_puppet = spec.types or spec.databases or spec.software or manifest.is_needed(spec)
    return [
        machines.phase(timeout),
        operators.PHASE,
        access.PHASE,
        membership.phase(early=[] if needs_puppet else resources),
        names.PHASE,
        puppet.PHASE,
        votes.PHASE,
        fencing.PHASE,
        alerts.PHASE,
        *resources,
        metrics.PHASE,
    ]


@dataclass
class Outcome:
    """The cluster after `up`, and the changes, one sentence each."""

    session: Session
    changes: list[str]


def bring_up(session: Session, first: Phase[Any] | None = None, *, timeout: float | None = None) -> Outcome:
    """Apply the specification to the cluster.  Raises ClusterError with the differences that remain.

    `first`: a phase that edits the specification, and runs once.  `timeout`: seconds for machines to respond.
    """
    outcome = Outcome(session, [])
    if first:
        _apply([first], outcome)
    return finish(outcome, timeout)


def finish(outcome: Outcome, timeout: float | None = None) -> Outcome:
    """Apply all phases after the changes of an outcome, and report the result."""
    ordered = phases(outcome.session.spec, timeout)
    converge(ordered, outcome)

    session = outcome.session
    for phase in ordered:
        phase.warn(session)
    session.report.note(f"{session.spec.name} is up: " + ("; ".join(outcome.changes) or "no changes"))
    return outcome


def converge(ordered: Sequence[Phase[Any]], outcome: Outcome) -> None:
    """Apply phases until none has a step left, and update the outcome.  A dry run ends here."""
    for _ in range(_PASSES):
        had_steps = _apply(ordered, outcome)
        changes.begin()
        if not had_steps:
            return
    _require_no_steps(batched(outcome.session, ordered), ordered)


def _apply(ordered: Sequence[Phase[Any]], outcome: Outcome) -> bool:
    """Plan and apply each phase once, and update the outcome.  Returns whether any phase had a step."""
    had_steps = False
    for phase in ordered:
        steps = phase.steps(batched(outcome.session, ordered))
        if not steps:
            continue
        had_steps = True
        if changes.active():
            changes.announce(*steps)
            phase.rehearse(outcome.session, steps)
        else:
            outcome.changes += phase.apply(outcome.session, steps)
        outcome.session = outcome.session.reload()
    return had_steps


def batched(session: Session, ordered: Sequence[Phase[Any]]) -> Session:
    """The session that asks the questions of all phases as soon as it has to ask one."""
    return replace(session, batch=[phase.questions for phase in ordered])


def _require_no_steps(session: Session, ordered: Sequence[Phase[Any]]) -> None:
    """Raise ClusterError with the steps that remain."""
    remaining: list[Step] = []

    def is_done() -> bool:
        if remaining:
            remaining.clear()
            session.clear_cache()
        try:
            for phase in ordered:
                remaining.extend(phase.steps(session))
        except ClusterError as error:
            remaining.append(Step(session.spec.name, f"check the rest, which failed: {error}"))
        return not remaining

    if wait_until(is_done, timeout=_SETTLE_TIMEOUT, longest=2.0):
        return
    name = session.spec.name
    lines = [f"{name} still differs from its specification. These steps remain:"]
    lines += [f"  {line}" for line in Preview(tuple(remaining)).lines()]
    lines.append(f"Check the warnings above and 'fab cluster.status {name}', then: fab up {name}")
    raise ClusterError("\n".join(lines))
