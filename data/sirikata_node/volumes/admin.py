"""volumes.admin ACTION: what the operator's commands do to volumes on this node: see actions.py."""

import glob
import os
import pwd
import tempfile
from collections.abc import Mapping, Sequence
from typing import Any

from .. import actions, files
from ..actions import Failure, must, remove_folder
from ..backups import restic
from ..backups.settings import Repository
from ..commands import run
from . import backups, brick, compare, contents, layout, mount, settings, verdict

# GF_CLIENT_PID_ADD_REPLICA_MOUNT: by it glusterd announces an empty replica.  It needs no quorum.
_ANNOUNCER = -12
_MOUNT_TIMEOUT = 30  # seconds


def configure(wanted: Mapping[str, Sequence[Any]], stop: Sequence[str], start: Sequence[str]) -> None:
    """Write files between the stop and the start of units, so that none runs with outdated ones."""
    os.makedirs(layout.ROOT, exist_ok=True)
    os.chmod(layout.ROOT, 0o700)
    if running := actions.active_units(stop) if stop else []:
        must("systemctl", "stop", "--", *running)
    # stat(2) fails for a mount without quorum.
    for name in {"brick", "mount", "direct"}.difference(os.listdir(layout.ROOT)):
        os.mkdir(f"{layout.ROOT}/{name}")
    actions.install(wanted)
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
    must("systemctl", "start", "--", layout.BRICK_UNIT)


def compare_replicas(volume: str = "") -> None:
    """Repair the replicas from their majority.  For one volume, raises Failure if there is none."""
    _require_mount()
    compare.call(*(["--volume", volume] if volume else []))


def renumber(user: str, uid: int) -> None:
    """Give a user who runs nothing the id that the files of its volumes have.  Its home follows."""
    must("usermod", f"--uid={uid}", "--", user)


def create(volume: str) -> None:
    _require_mount()
    os.makedirs(layout.files_of(volume), mode=0o755, exist_ok=True)


def delete(volume: str) -> None:
    _require_mount()
    _discard(volume, layout.files_of(volume))
    for folder in glob.glob(f"{layout.ASIDE}/*/{volume}"):
        remove_folder(folder)
    remove_folder(layout.home(volume))


def uninstall() -> None:
    """Stop everything, and delete this node's replica.  The packages stay."""
    # One absent unit would keep systemctl from stopping the others.
    units = [unit for unit in layout.UNITS if os.path.exists(f"/etc/systemd/system/{unit}")]
    run("systemctl", "disable", "--quiet", "--now", "--", *units)
    if roots := mount.mounted():
        raise Failure(f"{roots[0]} is still mounted")
    # The folder itself may be the mount point of a disk.
    for name in ("brick", "mount", "direct", "cache"):
        remove_folder(f"{layout.ROOT}/{name}")
    files.remove(verdict.FILE)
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


def snapshots(repository: Repository) -> list[restic.Snapshot]:
    return restic.snapshots(repository)


def back_up(volume: str, repository: Repository, tag: str = "") -> None:
    _require_mount()
    backups.back_up(volume, repository, tag=tag)


def clear_incoming(volume: str) -> str:
    """An empty folder beside a volume, in which its next files are to be put as `files`."""
    _require_mount()
    folder = _incoming(volume)
    remove_folder(folder)
    os.makedirs(folder)
    return folder


def fetch(volume: str, repository: Repository, snapshot: str, path: str) -> bool:
    """Restore a snapshot, or one path of it, beside a volume.  Returns whether the snapshot has that path."""
    folder = clear_incoming(volume)
    restic.restore(repository, snapshot, folder, path)
    return os.path.lexists(f"{folder}/files/{path}")


def is_occupied(volume: str, path: str) -> bool:
    """Whether commit() would replace something."""
    _require_mount()
    target = f"{layout.files_of(volume)}/{path}"
    return os.path.lexists(target) if path else os.path.isdir(target) and not contents.is_empty(target)


def commit(volume: str, user: str, path: str = "") -> None:
    """Let the incoming files replace those of a volume, or those at one path.  `user` gets them."""
    _require_mount()
    incoming = f"{_incoming(volume)}/files"
    if user:
        contents.give(incoming, _account(user))
    contents.sync(incoming)

    path = _topmost_missing(layout.files_of(volume), path)
    target = os.path.normpath(f"{layout.files_of(volume)}/{path}")
    if not path:
        files.remove(f"{layout.home(volume)}/owner")
    _discard(volume, target)
    os.rename(os.path.normpath(f"{incoming}/{path}"), target)


def clean(volume: str) -> None:
    """Delete what a restore has left beside a volume."""
    remove_folder(_incoming(volume))
    remove_folder(_outgoing(volume))


def _account(user: str) -> pwd.struct_passwd:
    try:
        return pwd.getpwuid(int(user)) if user.isdecimal() else pwd.getpwnam(user)
    except KeyError:
        raise Failure(f"this node has no user {user}") from None


def _topmost_missing(folder: str, path: str) -> str:
    """A path, up to its first part that is no folder.  A service's link must not lead root elsewhere."""
    parts = path.split("/")
    for count in range(1, len(parts)):
        parent = "/".join(parts[:count])
        if os.path.islink(f"{folder}/{parent}") or not os.path.isdir(f"{folder}/{parent}"):
            return parent
    return path


def _discard(volume: str, path: str) -> None:
    """Move files out of sight at once; deleting them takes long."""
    if os.path.lexists(path):
        os.makedirs(_outgoing(volume), exist_ok=True)
        os.rename(path, f"{_outgoing(volume)}/{os.urandom(4).hex()}")


def _incoming(volume: str) -> str:
    return f"{layout.home(volume)}/incoming"


def _outgoing(volume: str) -> str:
    return f"{layout.home(volume)}/outgoing"


def _require_mount() -> None:
    if not mount.await_working(_MOUNT_TIMEOUT):
        raise Failure("it reaches no majority of the volumes' replicas")


def main(arguments: list[str]) -> int:
    os.umask(0o022)
    replicas = (configure, announce_empty, blames_for_everything, format_replica, renumber, uninstall)
    volumes = (create, delete, clear_incoming, is_occupied, commit, clean, compare_replicas)
    return actions.dispatch((*replicas, *volumes, open_repository, snapshots, back_up, fetch), arguments)
