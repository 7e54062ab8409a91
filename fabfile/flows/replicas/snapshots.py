"""The snapshots in a repository of restic: of a volume, of a Redis, or of the secrets."""

from collections.abc import Sequence
from datetime import datetime
from typing import Any

from ...core.backups.places import Entry
from ...core.errors import Problem, UsageError
from ...core.volumes import backups
from ...core.volumes.backups import VolumeBackup
from ...node.shared.backups import Repository
from ..facts import pacemaker, places
from ..session import Session
from .actions import BACKUPS


def call(session: Session, action: str, repository: Repository, **arguments: object) -> Any:
    """The result of an action of the nodes' backups/admin.py, on any node.  Raises ClusterError."""
    node = pacemaker.responsive(session)[0]
    return BACKUPS.call(session, node.name, action, repository=repository, **arguments)


def listing(session: Session, repository: Repository) -> list[VolumeBackup]:
    """Oldest first."""
    return backups.parse(call(session, "snapshots", repository))


def choose(listed: Sequence[VolumeBackup], moment: datetime | None, subject: str, place: str) -> VolumeBackup:
    """The last snapshot up to a moment.  Raises UsageError if there is none."""
    backup = backups.choose(listed, moment)
    if backup is None:
        text = f"{place} has no backup of it"
        if listed:
            text += f" from that time. Its first one is from {listed[0].time}"
        raise UsageError(Problem(subject, "", text))
    return backup


def writer(session: Session, entry: Entry, moment: datetime | None = None) -> str | None:
    """The id of the cluster that writes the backups of an entry; None if there are none.

    Raises UsageError if they begin after that moment.
    """
    repository = places.repository(session, entry.place, entry.repository)
    listed = listing(session, repository)
    if not listed:
        return None
    if moment:
        choose(listed, moment, entry.subject, entry.place)
    successor: str = call(session, "successor", repository)
    return successor or listed[-1].cluster
