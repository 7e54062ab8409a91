"""A command's turn at a cluster, as flows see it.  team/turns.py implements it with the locks."""

from collections.abc import Callable, Collection, Hashable, Iterator
from contextlib import contextmanager

from ..core.preview import Step


class Overtaken(Exception):
    """Another command has changed the cluster while this one stood aside, so this one starts again."""


class TakenOver(Exception):
    """A rollback has stopped this deployment.  No flow handles that: it ends them as Ctrl-C would."""


class Turn:
    """The turn of a command that never steps aside.

    others         the applications whose deployments stand aside now; their files must not be deleted
    is_current     whether the session still has the lock and the latest specification
    earlier_steps  those of the attempts that were overtaken
    """

    def __init__(self) -> None:
        self.others: Collection[str] = ()
        self.is_current = True
        self.earlier_steps: list[Step] = []

    def once[T](self, key: Hashable, work: Callable[[], T]) -> T:
        """Do the work, unless an earlier attempt of this command has: then repeat its result or its error."""
        return work()

    def aside[T](self, key: Hashable, work: Callable[[], T], stop: Callable[[], object]) -> T:
        """Like once(), for slow work, during which the commands of other applications may run.

        The work must change neither the specification nor the CIB.  `stop` ends it for a rollback, from
        another thread.  Raises Overtaken or TakenOver.
        """
        return work()

    def admit_rollback(self) -> None:
        """Step aside for a rollback of another application, if one waits.  Raises like aside()."""

    @contextmanager
    def deploying(self) -> Iterator[None]:
        """A block that a rollback of the same application may end by TakenOver."""
        yield

    def check(self) -> None:
        """Raise TakenOver if a rollback has asked for that."""
