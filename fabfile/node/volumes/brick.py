"""This node's replica, as it is on the disk.  GlusterFS's manual, "Automatic File Replication".

A replica that has a change which another one lacks blames that one, by an extended attribute of the file,
and lists the file in its index.  The healer works that index off.
"""

import glob
import os
import time
import uuid
from collections.abc import Sequence
from contextlib import suppress

from .. import files
from ..shared.volumes.layout import BRICK, GENERATION, INCOMING, INCOMPLETE, image

_VOLUME_ID = "trusted.glusterfs.volume-id"
_INDEX = f"{BRICK}/.glusterfs/indices/xattrop"
_OUTDATED = f"{BRICK}/.glusterfs/outdated"
_DIRTY_INDEX = f"{BRICK}/.glusterfs/indices/dirty"
# Three counters of changes that have begun and not ended: of data, of metadata and of entries.
_DIRTY = "trusted.afr.dirty"
# Seconds in which a change that is under way touches its folder again.
_UNDER_WAY = 0.5
_LOOKS = 25
ROOT_GFID = "00000000-0000-0000-0000-000000000001"


def is_formatted() -> bool:
    """Whether the disk has a replica, however outdated."""
    try:
        return bool(os.getxattr(BRICK, _VOLUME_ID))
    except OSError:
        return False


def has_data() -> bool:
    return is_formatted() and os.path.isdir(f"{BRICK}/volumes")


def format_empty(volume_id: str, *, is_alone: bool) -> None:
    """Make an empty folder a replica.  One that has peers is incomplete until it has been compared."""
    os.makedirs(os.path.dirname(_INDEX), exist_ok=True)
    os.chmod(f"{BRICK}/.glusterfs", 0o600)
    files.replace(GENERATION, b"")
    if not is_alone:
        os.setxattr(BRICK, INCOMPLETE, b"1")
    os.setxattr(BRICK, _VOLUME_ID, uuid.UUID(volume_id).bytes)
    os.sync()


def is_incomplete() -> bool:
    return INCOMPLETE in os.listxattr(BRICK)


def retire() -> None:
    """Keep an outdated replica from starting, like an empty disk.  Its files stay until `up` replaces it."""
    files.replace(_OUTDATED, b"")
    with suppress(OSError):
        os.removexattr(BRICK, _VOLUME_ID)
    files.sync_parent(f"{BRICK}/.glusterfs")


def is_outdated() -> bool:
    return os.path.exists(_OUTDATED)


def pending() -> list[str]:
    """The ids of the files and folders that another replica lacks, in whole or in part."""
    try:
        return [name for name in os.listdir(_INDEX) if not name.startswith("xattrop")]
    except FileNotFoundError:
        return []


def blames(gfid: str, replica: int) -> bool:
    """Whether the replica of that number lacks a change of a file."""
    path = handle_of(gfid)
    try:
        return any(os.getxattr(path, f"trusted.afr.replica-{replica}", follow_symlinks=_is_folder(path)))
    except OSError:
        return False


def blamed(gfids: Sequence[str], count: int) -> list[int]:
    """The numbers of the replicas, of that many, that lack a change of those files."""
    return [replica for replica in range(count) if any(blames(gfid, replica) for gfid in gfids)]


def forget_abandoned_changes() -> None:
    """Clear the marks that a lost client has left on folders.

    For such a mark, GlusterFS merges the folder's replicas even if one is known to be right.  Deleted files
    would return, and a folder that was renamed would never heal.  The comparison finds the half-made change.
    """
    before = _dirty_folders()
    if not before:
        return
    time.sleep(_UNDER_WAY)
    for path, _ in before & _dirty_folders():
        with suppress(OSError):
            os.setxattr(path, _DIRTY, os.getxattr(path, _DIRTY)[:8] + bytes(4))


def _dirty_folders() -> set[tuple[str, int]]:
    """The handle of each folder with an unfinished change of its entries, and the time of its last change."""
    folders = set()
    for gfid in _dirty():
        path = handle_of(gfid)
        with suppress(OSError):
            if _is_folder(path) and any(os.getxattr(path, _DIRTY)[8:]):
                folders.add((path, os.stat(path).st_ctime_ns))
    return folders


def unfinished_writes() -> list[str]:
    """The ids of the files to which a client has begun a write, and has not ended it.

    The mark of a lost client stays, whereas a file that is being written is unmarked between two writes.
    The image of a disk is left to its next holder.
    """
    gfids = sorted(set(_dirty()).difference(images()))
    for _ in range(_LOOKS):
        gfids = [gfid for gfid in gfids if _has_dirty_content(handle_of(gfid))]
        if not gfids:
            break
        time.sleep(_UNDER_WAY / _LOOKS)
    return gfids


def images() -> dict[str, int]:
    """The bytes of each image of a disk, by its id."""
    sizes = {}
    for path in [*glob.glob(image("*", BRICK)), *glob.glob(image(f"*{INCOMING}", BRICK))]:
        with suppress(OSError):
            sizes[str(uuid.UUID(bytes=os.getxattr(path, "trusted.gfid")))] = os.path.getsize(path)
    return sizes


def _dirty() -> list[str]:
    return os.listdir(_DIRTY_INDEX) if os.path.isdir(_DIRTY_INDEX) else []


def _has_dirty_content(handle: str) -> bool:
    try:
        return any(os.getxattr(handle, _DIRTY, follow_symlinks=False)[:4])
    except OSError:
        return False


def _is_folder(handle: str) -> bool:
    """The handle of a folder is a link to it; that of anything else is the file itself."""
    return os.path.islink(handle) and os.lstat(handle).st_nlink == 1


def paths_of(gfids: Sequence[str], seconds: float) -> list[str]:
    """A path of each file, below the top of the file system, as far as a search finds them in that time."""
    inodes = set()
    for gfid in gfids:
        with suppress(OSError):
            if not _is_folder(handle_of(gfid)):
                inodes.add(os.lstat(handle_of(gfid)).st_ino)

    deadline = time.monotonic() + seconds
    folders = [f"{BRICK}/volumes"]
    paths = []
    while inodes and folders and time.monotonic() < deadline:
        with suppress(OSError), os.scandir(folders.pop()) as entries:
            for entry in entries:
                if entry.is_dir(follow_symlinks=False):
                    folders.append(entry.path)
                elif entry.inode() in inodes:
                    inodes.remove(entry.inode())
                    paths.append(os.path.relpath(entry.path, BRICK))
    return sorted(paths)


def handle_of(gfid: str) -> str:
    return f"{BRICK}/.glusterfs/{gfid[:2]}/{gfid[2:4]}/{gfid}"
