"""A phase of `up`: how one domain compares a cluster with its specification, and removes the differences."""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import KW_ONLY, dataclass
from typing import Any

from ..core.backups import folders
from ..core.look import Question
from ..core.preview import Step
from ..core.releases import manifest
from ..core.spec.cluster import ClusterSpec
from ..core.spec.node import Node
from .session import Session


def _nothing(*_: object) -> tuple[()]:
    return ()


@dataclass(frozen=True)
class Operation:
    """Steps, and the action that takes them together.  Without steps it is left out, unless it `repeats`.

    run       the action; it may be interrupted and repeated
    rehearse  replaces it in a dry run: raises its refusals, or ends the dry run by `changes.begin()` if later
              phases cannot be planned yet
    predict   pure: the specification after it, as far as later forecasts need that
    repeats   for a command: when it is repeated, it has no steps, and still finishes or repairs its work
    """

    steps: Sequence[Step]
    run: Callable[[Session], object]
    _: KW_ONLY
    rehearse: Callable[[Session], object] = _nothing
    predict: Callable[[ClusterSpec], ClusterSpec] = lambda spec: spec
    repeats: bool = False

    @property
    def is_due(self) -> bool:
        return bool(self.steps) or self.repeats


def steps_of(operations: Iterable[Operation]) -> list[Step]:
    return [step for operation in operations for step in operation.steps]


@dataclass(frozen=True, kw_only=True, eq=False)
class Phase[Facts]:
    """The functions of a phase.  `Facts` is the type of the values that its plan needs.

    questions        those that `gather` asks a machine, which may be the Puppet master; the questions of all
                     phases are sent in one SSH command
    gather           reads the facts from the answers, the store and the provider; changes nothing
    plan             pure: the operations for all differences; steps that remain after them make `up` fail
    warnings         pure: risks and advice, which do not make `up` fail
    shortfalls       pure: what is wanted, but no step can achieve; `up` does the rest, and then fails
    forecast         if it applies a part of what the user wants: its operations before any phase has run, for
                     the plan and the question; machines may be missing
    precedes_puppet  whether new local nodes can take it beside their first Puppet run
    runs_once        whether `up` leaves it out when it passes over the phases again
    """

    questions: Callable[[Session, Node], Sequence[Question[Any]]] = _nothing
    gather: Callable[[Session], Facts]
    plan: Callable[[ClusterSpec, Facts], list[Operation]]
    warnings: Callable[[ClusterSpec, Facts], Sequence[str]] = _nothing
    shortfalls: Callable[[ClusterSpec, Facts], Sequence[str]] = _nothing
    forecast: Callable[[Session], list[Operation]] | None = None
    precedes_puppet: Callable[[Session], bool] = lambda session: False
    runs_once: bool = False

    def operations(self, session: Session) -> list[Operation]:
        """The plan for the cluster as it is now.  Raises ClusterError if the facts cannot be read."""
        return self.plan(session.spec, self.gather(session))


# For a part of the specification that the user has not stated.
UNSTATED: Phase[None] = Phase(gather=lambda session: None, plan=lambda spec, facts: [])


def edit(plan: Callable[[ClusterSpec], list[Operation]]) -> Phase[None]:
    """A phase that needs no facts: its steps lead from the saved specification to a wanted part."""
    return Phase(
        gather=lambda session: None,
        plan=lambda spec, facts: plan(spec),
        forecast=lambda session: plan(session.spec),
    )


def always(run: Callable[[Session], object], rehearse: Callable[[Session], object] = _nothing) -> Phase[None]:
    """A phase of a command that gives the machines what another phase saves.  It has no steps of its own."""
    return edit(lambda spec: [Operation([], run, rehearse=rehearse, repeats=True)])


def needs_no_puppet(session: Session) -> bool:
    """Whether the image of local nodes has all that the saved services need."""
    spec = session.spec
    has_proxy = any(service.domains or service.publish for service in spec.services)
    has_state = spec.databases or spec.holders or folders.backed_up(spec)
    return not (spec.types or has_state or spec.software or has_proxy or manifest.is_needed(spec))
