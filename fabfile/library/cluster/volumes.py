"""Back up and restore the volumes that a cluster file declares."""

lazy from datetime import datetime

from ... import flows
from .access import Access
lazy from ...core.volumes.backups import VolumeBackup


class VolumeMethods(Access):
    def back_up_volume(self, volume: str) -> list[VolumeBackup]:
        """Make and check a backup of a volume.  Returns all of its backups, oldest first."""
        return self._do("volume.backup", flows.volumes.backups.back_up_now, volume)

    def volume_backups(self, volume: str) -> list[VolumeBackup]:
        """The backups of a volume, oldest first.  Raises UsageError if it has no place for them."""
        return flows.volumes.backups.listed_backups(self._look(), volume)

    def restore_volume(
        self,
        volume: str,
        moment: datetime | None = None,
        *,
        path: str = "",
        source: str = "",
        delete_data: bool = False,
    ) -> VolumeBackup:
        """Replace the files of a volume, or those at one `path`, by its last backup up to a moment.

        `source`: the place of another cluster's backups.  `delete_data`: even if the volume has no backups
        of its own, which would keep what is replaced.  Returns the backup.
        """
        with self._change("volume.restore") as session:
            restore = flows.volumes.restore.restore
            return restore(session, volume, moment, path=path, source=source, delete_data=delete_data)
