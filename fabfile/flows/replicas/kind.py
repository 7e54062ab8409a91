"""The questions that each kind of state answers: PostgreSQL, volumes, Redis and data folders."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ...core.backups.places import Entry
from ...core.clusterfile.wanted import Wanted
from ...core.errors import Problem
from ...core.look import Question
from ...core.postgresql.status import DatabaseView
from ...core.preview import Step
from ...core.spec.backup import Restore
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ..phase import Phase
from ..session import Session
from . import snapshots

# Receives a new database, and its passwords by role.
Added = Callable[[DatabaseView, Mapping[str, str]], None]


@dataclass(frozen=True)
class Condition:
    """A part of the status.  `views` has one for each entry."""

    views: Sequence[object] = ()
    problems: Sequence[str] = ()
    warnings: Sequence[str] = ()

    def views_of[View](self, view_type: type[View]) -> list[View]:
        return [view for view in self.views if isinstance(view, view_type)]


def unprotected(spec: ClusterSpec, names: Iterable[str]) -> list[str]:
    """A warning for each of those entries, if the cluster is too small for replicas."""
    if len(spec.holders) != 1:
        return []
    return [f"{name} is not protected: one node has its only replica" for name in names]


class Kind(ABC):
    """A kind of state.  Each method covers all entries of that kind; there may be none."""

    # The phases of `up`

    def before_software(self) -> list[Phase[Any]]:
        """The repairs that must not wait for the user's new packages and Puppet code."""
        return []

    @abstractmethod
    def before_services(self, wanted: Wanted, added: Added) -> list[Phase[Any]]:
        """The phases after which each wanted entry runs with its data: kept, restored or new."""

    @abstractmethod
    def after_services(self, wanted: Wanted) -> list[Phase[Any]]:
        """The phases that remove the other entries, and those for which no service must wait."""

    # The status

    def status_questions(self, spec: ClusterSpec) -> list[Question[Any]]:
        """The questions of condition() for every node, so that all kinds share one command."""
        return []

    def condition(self, session: Session) -> Condition:
        """What Pacemaker's status does not show.  At least one node runs."""
        return Condition()

    # A node leaves, or returns

    @abstractmethod
    def loss(self, session: Session, node: Node, *, for_good: bool) -> str:
        """Why data would be lost, or could not be written, without that node; empty if it may leave now."""

    def only_replica(self, session: Session, node: Node) -> str:
        """The name of data that no other node has; empty if there are none."""
        return ""

    def hand_over(self, session: Session, node: Node) -> None:
        """Move the primaries that Pacemaker does not move off a node."""

    def restart(self, session: Session, node: Node) -> None:
        """Restart the programs that keep running on a node in standby."""

    def wait(self, session: Session) -> None:
        """Wait until the replicas that also run in standby are current."""

    def wait_after_standby(self, session: Session) -> None:
        """Wait until the replicas that Pacemaker starts are current."""

    def warn_after_upgrade(self, session: Session) -> None:
        """Report installed versions that were not tested."""

    def before_joining(self, session: Session) -> list[Phase[Any]]:
        """The phases that a new node needs before services start on it."""
        return []

    def required_for_joining(self) -> list[Phase[Any]]:
        """The phases without which a node must not join, since its services would lack their data."""
        return []

    @abstractmethod
    def replace_replicas(self, session: Session) -> None:
        """Let the remaining nodes take over the part of a removed node."""

    # All nodes go

    @abstractmethod
    def saving_problems(self, session: Session) -> list[Problem]:
        """The entries whose data save() cannot keep."""

    @abstractmethod
    def saving_steps(self, session: Session) -> list[Step]:
        """The steps of save()."""

    def writers(self, session: Session) -> set[str]:
        """The ids of the services that must have stopped before save()."""
        return set()

    @abstractmethod
    def save(self, session: Session) -> None:
        """Keep all data, in backups or on this computer, so that `up` restores them."""

    def give_up(self, session: Session) -> None:
        """Let `up` create those entries empty whose data are kept nowhere."""

    # The machines change to another release of Debian

    def release_problems(self, session: Session, release: str) -> list[str]:
        """Why the data cannot be carried to that release."""
        return []

    def export_steps(self, session: Session) -> list[Step]:
        """The steps of export(); none if another release can read the result of save()."""
        return []

    def export(self, session: Session) -> None:
        """Keep all data in a form that another release can read.  It takes the place of save()."""

    def for_release(self, spec: ClusterSpec, release: str) -> ClusterSpec:
        """The specification with the versions of that release."""
        return spec

    # Backups

    @abstractmethod
    def entries(self, spec: ClusterSpec) -> list[Entry]:
        """Those of a specification, with or without backups."""

    def backup_writer(self, session: Session, entry: Entry, restore: Restore | None) -> str | None:
        """The id of the cluster that writes the backups of an entry; empty if unknown, None without backups.

        Raises ClusterError if they cannot be read, or do not allow that restore.
        """
        return snapshots.writer(session, entry, restore.moment if restore else None)
