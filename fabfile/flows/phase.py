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


@dataclass(frozen=True, kw_only=True)
class Phase(Generic[Facts]):
    """The functions of a phase.  `Facts` is the type of the values that its plan needs.

    questions  the questions that `gather` asks a machine, which may be the Puppet master; those of all phases
               are sent in one SSH command
    gather     reads the facts from the answers, the store and the provider; changes nothing
    plan       pure: a step for each difference; steps that remain after `apply` make `up` fail
    apply      takes the steps, and returns a sentence for each change; may be interrupted and repeated
    rehearse   replaces `apply` in a dry run: raises its refusals, or ends the dry run by `changes.begin()`
               if later phases cannot be planned yet
    warnings   pure: shortcomings that no step can remove, and that do not make `up` fail
    """

    questions: Callable[[Session, Node], Sequence[Question[Any]]] = _nothing
    gather: Callable[[Session], Facts]
    plan: Callable[[ClusterSpec, Facts], list[Step]]
    apply: Callable[[Session, Sequence[Step]], list[str]]
    rehearse: Callable[[Session, Sequence[Step]], object] = _nothing
    warnings: Callable[[ClusterSpec, Facts], Sequence[str]] | None = None

    def steps(self, session: Session) -> list[Step]:
        """The plan for the cluster as it is now.  Raises ClusterError if the facts cannot be read."""
        return self.plan(session.spec, self.gather(session))

    def run(self, session: Session) -> list[str]:
        """Plan and apply this phase alone, once, after `changes.begin()`.  Returns the changes."""
        steps = self.steps(session)
        return self.apply(session, steps) if steps else []

    def warn(self, session: Session) -> None:
        """Report the warnings of this phase."""
        if self.warnings is None:
            return
        for text in self.warnings(session.spec, self.gather(session)):
            session.report.warn(text)
