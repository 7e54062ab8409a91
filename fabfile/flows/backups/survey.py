"""Find out whose backups a place has."""

from collections.abc import Collection

from ...core.backups.places import Entry
from ...core.errors import NodeError, Problem, UsageError
from ...core.spec.backup import Restore
from ...core.spec.cluster import ClusterSpec
from ..facts import places
from ..replicas import snapshots
from ..session import Session
from ..storage import KINDS, entries
from . import secrets


def has_data(spec: ClusterSpec) -> bool:
    """Whether a cluster has anything that a restore would replace, or come too late for."""
    return bool(spec.services) or any(entry.created for entry in entries(spec))


def writers(
    session: Session, final: ClusterSpec, at: Collection[str], restore: Restore | None = None
) -> dict[Entry, str]:
    """The entries of a file that have backups at those places, each with the id of their cluster.

    It only reads.  Raises UsageError if backups cannot be read, or do not allow that restore.
    """
    found = {}
    try:
        # First, since restic tells a wrong key most clearly.
        if final.backup.to in at:
            of_secrets = secrets.entry(final.backup.to)
            found[of_secrets] = snapshots.writer(session, of_secrets)
        for kind in KINDS:
            for entry in kind.entries(final):
                if entry.place in at and not _is_empty(session, entry):
                    found[entry] = kind.backup_writer(session, entry, restore)
    except NodeError as error:
        if not error.lasting:
            raise
        raise UsageError(Problem("", "backup", error.problem)) from error
    return {entry: writer for entry, writer in found.items() if writer is not None}


def _is_empty(session: Session, entry: Entry) -> bool:
    return bool(
        snapshots.call(session, "is_empty", places.repository(session, entry.place, entry.repository))
    )
