"""volumes.admin ACTION: what the operator's commands do to volumes on this node: see actions.py."""

import os
import tempfile
from collections.abc import Mapping, Sequence
from typing import Any

from .. import actions, files
from ..actions import Failure, must, remove_folder
from ..backups import restic
from ..commands import run
from ..shared.backups import Repository
from ..shared.contract import BRICK_UNIT
from ..shared.volumes import layout
from . import backups, brick, changes, compare, mount, settings, users, verdict

# GF_CLIENT_PID_ADD_REPLICA_MOUNT: by it glusterd announces an empty replica.  It needs no quorum.
_ANNOUNCER = -12


def configure(wanted: Mapping[str, Sequence[Any]], stop: Sequence[str], start: Sequence[str]) -> None:
    """Write files between the stop and the start of units, so that none runs with outdated ones."""
    os.makedirs(layout.ROOT, exist_ok=True)
    os.chmod(layout.ROOT, 0o700)
    if running := actions.active_units(stop) if stop else []:
        must("systemctl", "stop", "--", *running)
    # stat(2) fails for a mount without quorum.
    for name in {"brick", "mount"}.difference(os.listdir(layout.ROOT)):
        os.mkdir(f"{layout.ROOT}/{name}")
    actions.install(wanted)
    if not mount.is_cached():
        files.remove(f"/etc/systemd/system/{layout.DIRECT_UNIT}")
    must("systemctl", "daemon-reload")
    must("systemctl", "enable", "--quiet", "--no-reload", "--now", "--", *start)


def announce_empty(replicas: Sequence[int]) -> None:
    """Let the other replicas blame these for everything, as `gluster volume replace-brick` does."""
    folder = tempfile.mkdtemp(dir=layout.ROOT)
    options = ["--secure-mgmt", "--log-file=/dev/null", f"--client-pid={_ANNOUNCER}"]
    try:
        must("glusterfs", *options, f"--volfile={layout.MOUNT_VOLFILE}", folder)
        for replica in replicas:
            os.setxattr(folder, "trusted.replace-brick", f"replica-{replica}".encode())
    finally:
        run("umount", "--lazy", "--no-canonicalize", "--", folder)
        os.rmdir(folder)


def blames_for_everything(replicas: Sequence[int]) -> bool:
    """Whether this node's replica has got that announcement, and has it on its disk."""
    os.sync()
    return all(brick.blames(brick.ROOT_GFID, replica) for replica in replicas)


def format_replica(volume_id: str) -> None:
    """Start this node's replica, empty.  What a damaged one has left is deleted."""
    if not brick.is_formatted():
        for name in (".glusterfs", "volumes", "aside"):
            remove_folder(f"{layout.BRICK}/{name}")
        known = settings.read()
        brick.format_empty(volume_id, is_alone=known is None or len(known["holders"]) == 1)
    must("systemctl", "start", "--", BRICK_UNIT)


def compare_replicas(volume: str = "") -> None:
    """Repair the replicas from their majority.  For one volume, raises Failure if there is none."""
    mount.require_working()
    compare.call(*(["--volume", volume] if volume else []))


def renumber(user: str, uid: int) -> None:
    """Give a user who runs nothing the id that the files of its volumes have.  Its home follows."""
    must("usermod", f"--uid={uid}", "--", user)


def uninstall() -> None:
    """Stop everything, and delete this node's replica.  The packages stay."""
    # One absent unit would keep systemctl from stopping the others.
    units = [unit for unit in layout.UNITS if os.path.exists(f"/etc/systemd/system/{unit}")]
    run("systemctl", "stop", "--", layout.disk_unit("*"))
    run("systemctl", "disable", "--quiet", "--now", "--", *units)
    if roots := mount.mounted():
        raise Failure(f"{roots[0]} is still mounted")
    # The folder itself may be the mount point of a disk.
    for name in ("brick", "mount", "direct", "disks", "cache"):
        remove_folder(f"{layout.ROOT}/{name}")
    files.remove(verdict.FILE)
    files.remove(layout.DISK_UNIT_FILE)
    remove_folder(layout.DISK_RUNTIME)
    remove_folder(layout.RUNTIME)
    for unit in layout.UNITS:
        files.remove(f"/etc/systemd/system/{unit}")
    must("systemctl", "daemon-reload")
    remove_folder(layout.ETC)


def open_repository(repository: Repository, *, may_create: bool = False) -> str:
    """The id of a repository; empty if there is none."""
    if may_create:
        restic.create(repository)
    return restic.identity(repository)


def back_up(volume: str, repository: Repository, tag: str = "") -> None:
    mount.require_working()
    backups.back_up(volume, repository, tag=tag)


def main(arguments: list[str]) -> int:
    os.umask(0o022)
    replicas = (configure, announce_empty, blames_for_everything, format_replica, renumber, uninstall)
    volumes = (
        changes.create,
        changes.delete,
        changes.clear_incoming,
        changes.is_occupied,
        changes.commit,
        changes.first_database,
        changes.begin_copy,
        changes.copy,
        changes.finish_copy,
        changes.clean,
        compare_replicas,
    )
    repositories = (open_repository, back_up, changes.fetch)
    return actions.dispatch((*replicas, *volumes, *repositories, users.await_unused), arguments)
