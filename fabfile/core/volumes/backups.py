"""The backups of a volume, which restic makes: in a folder that all nodes have, or in a bucket of S3."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from ...node.shared.backups import Snapshot
from ..backups.times import iso_time

# The tag of the backup that a restore makes of the files that it replaces.
BEFORE_RESTORE: Final = "before-restore"


@dataclass(frozen=True, kw_only=True)
class VolumeBackup:
    """A snapshot of restic.

    time            when it began, in ISO 8601
    cluster         the id of the cluster that has made it
    before_restore  whether a restore has made it, of the files that it then replaced
    """

    id: str
    time: str
    cluster: str
    before_restore: bool = False


def parse(snapshots: Sequence[Snapshot]) -> list[VolumeBackup]:
    """The snapshots that a node lists, oldest first."""
    return [
        VolumeBackup(
            id=snapshot["id"],
            time=iso_time(snapshot["time"]),
            cluster=snapshot["cluster"],
            before_restore=BEFORE_RESTORE in snapshot["tags"],
        )
        for snapshot in sorted(snapshots, key=lambda snapshot: snapshot["time"])
    ]


def choose(backups: Sequence[VolumeBackup], moment: datetime | None) -> VolumeBackup | None:
    """The last one up to a moment.  Without one: the last that no restore has made, which can be repeated."""
    if moment is None:
        fitting = [backup for backup in backups if not backup.before_restore]
    else:
        fitting = [backup for backup in backups if datetime.fromisoformat(backup.time) <= moment]
    return fitting[-1] if fitting else None
