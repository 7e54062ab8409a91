"""Volumes: their backups.  The cluster file declares the volumes themselves."""

from typing import Any

from . import cluster_named, options, show, task
from .show.output import line

_VOLUME = {"volume": "the volume's name"}


@task(changes=True, help=_VOLUME)
def backup(c: Any, name: str, volume: str, json: bool = False) -> None:
    """Back up a volume now, verify the backup, and list all backups."""
    show.storage.backups(cluster_named(c, name).back_up_volume(volume), as_json=json)


@task(help=_VOLUME)
def backups(c: Any, name: str, volume: str, json: bool = False) -> None:
    """List the backups of a volume."""
    show.storage.backups(cluster_named(c, name).volume_backups(volume), as_json=json)


@task(
    changes=True,
    help={
        **_VOLUME,
        "time": "the last backup up to this moment: '2026-12-24 18:30' (default: the last one)",
        "path": "only this file or folder of the volume, while its services run",
        "source": "the backups of another cluster, as in the key 'backup' of its file",
        "delete_data": "replace files even if the volume has no backups of its own",
    },
)
def restore(
    c: Any,
    name: str,
    volume: str,
    time: str = "",
    path: str = "",
    source: str = "",
    delete_data: bool = False,
) -> None:
    """Restore the files of a volume from a backup.

    The current files are backed up first, so another restore can undo this restore.
    """
    typed = options.parse.Typed()
    cluster = cluster_named(c, name)
    moment = options.parse.moment(typed, time)
    typed.refuse(cluster.spec)
    restored = cluster.restore_volume(volume, moment, path=path, source=source, delete_data=delete_data)
    line(f"{path or volume} is as it was at {restored.time}")
