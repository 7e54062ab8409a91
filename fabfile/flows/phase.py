"""A phase of `up`: how one domain compares a cluster with its specification, and removes the differences."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, Generic, TypeVar

from ..core.look import Question
from ..core.preview import Step
from ..core.spec.cluster import ClusterSpec
from ..core.spec.node import Node
from .session import Session

Facts = TypeVar("Facts")


def _nothing(*_: object) -> tuple[()]:
    return ()


def _unchanged(spec: ClusterSpec, steps: Sequence[Step]) -> ClusterSpec:
    return spec


@dataclass(frozen=True, kw_only=True, eq=False)
class Phase(Generic[Facts]):
    """The functions of a phase.  `Facts` is the type of the values that its plan needs.

    questions  the questions that `gather` asks a machine, which may be the Puppet master; those of all phases
               are sent in one SSH command
    gather     reads the facts from the answers, the store and the provider; changes nothing
    plan       pure: a step for each difference; steps that remain after `apply` make `up` fail
    apply      takes the steps; may be interrupted and repeated
    rehearse   replaces `apply` in a dry run: raises its refusals, or ends the dry run by `changes.begin()`
               if later phases cannot be planned yet
    warnings   pure: shortcomings that no step can remove, and that do not make `up` fail

    A phase that applies a part of what the user wants has two more:

    forecast   its steps before any phase has run, for the plan and the question; machines may be missing
    predict    pure: the specification after those steps, as far as later forecasts need it
    """

    questions: Callable[[Session, Node], Sequence[Question[Any]]] = _nothing
    gather: Callable[[Session], Facts]
    plan: Callable[[ClusterSpec, Facts], list[Step]]
    apply: Callable[[Session, Sequence[Step]], object]
    rehearse: Callable[[Session, Sequence[Step]], object] = _nothing
    warnings: Callable[[ClusterSpec, Facts], Sequence[str]] | None = None
    forecast: Callable[[Session], list[Step]] | None = None
    predict: Callable[[ClusterSpec, Sequence[Step]], ClusterSpec] = _unchanged

    def steps(self, session: Session) -> list[Step]:
        """The plan for the cluster as it is now.  Raises ClusterError if the facts cannot be read."""
        return self.plan(session.spec, self.gather(session))

    def run(self, session: Session) -> list[Step]:
        """Plan and apply this phase alone, once, after `changes.begin()`.  Returns the steps."""
        steps = self.steps(session)
        if steps:
            self.apply(session, steps)
        return steps

    def warn(self, session: Session) -> None:
        """Report the warnings of this phase."""
        if self.warnings is None:
            return
        for text in self.warnings(session.spec, self.gather(session)):
            session.report.warn(text)


def edit(
    plan: Callable[[ClusterSpec], list[Step]],
    apply: Callable[[Session, Sequence[Step]], object],
    predict: Callable[[ClusterSpec, Sequence[Step]], ClusterSpec] = _unchanged,
) -> Phase[None]:
    """A phase that needs no facts: its steps lead from the saved specification to a wanted part."""
    return Phase(
        gather=lambda session: None,
        plan=lambda spec, facts: plan(spec),
        apply=apply,
        forecast=lambda session: plan(session.spec),
        predict=predict,
    )
