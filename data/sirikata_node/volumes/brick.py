"""This node's replica, as it is on the disk.  GlusterFS's manual, "Automatic File Replication".

A replica that has a change which another one lacks blames that one, by an extended attribute of the file,
and lists the file in its index.  The healer works that index off.
"""

import os
import uuid
from collections.abc import Sequence
from contextlib import suppress

from .layout import BRICK

_VOLUME_ID = "trusted.glusterfs.volume-id"
_INDEX = f"{BRICK}/.glusterfs/indices/xattrop"
ROOT_GFID = "00000000-0000-0000-0000-000000000001"


def is_formatted() -> bool:
    """Whether the disk has a replica, however outdated."""
    try:
        return bool(os.getxattr(BRICK, _VOLUME_ID))
    except OSError:
        return False


def has_data() -> bool:
    return is_formatted() and os.path.isdir(f"{BRICK}/volumes")


def format_empty(volume_id: str) -> None:
    """Make an empty folder a replica."""
    os.makedirs(os.path.dirname(_INDEX), exist_ok=True)
    os.chmod(f"{BRICK}/.glusterfs", 0o600)
    os.setxattr(BRICK, _VOLUME_ID, uuid.UUID(volume_id).bytes)
    os.sync()


def pending() -> list[str]:
    """The ids of the files and folders that another replica lacks, in whole or in part."""
    try:
        return [name for name in os.listdir(_INDEX) if not name.startswith("xattrop")]
    except FileNotFoundError:
        return []


def blames(gfid: str, replica: int) -> bool:
    """Whether the replica of that number lacks a change of a file."""
    path = _handle(gfid)
    try:
        # The handle of a folder is a link to it; that of anything else is the file itself.
        is_folder = os.path.islink(path) and os.lstat(path).st_nlink == 1
        return any(os.getxattr(path, f"trusted.afr.replica-{replica}", follow_symlinks=is_folder))
    except OSError:
        return False


def blamed(gfids: Sequence[str], count: int) -> list[int]:
    """The numbers of the replicas, of that many, that lack a change of those files."""
    return [replica for replica in range(count) if any(blames(gfid, replica) for gfid in gfids)]


def path_of(gfid: str) -> str:
    """A path of a file or a folder, below the top of the file system; empty if it is gone."""
    handle = _handle(gfid)
    if os.path.isdir(handle):
        return os.path.relpath(os.path.realpath(handle), os.path.realpath(BRICK))
    with suppress(OSError):
        for name in os.listxattr(handle, follow_symlinks=False):
            if name.startswith("trusted.gfid2path."):
                parent, _, basename = os.fsdecode(os.getxattr(handle, name, follow_symlinks=False)).partition(
                    "/"
                )
                return f"{path_of(parent)}/{basename}"
    return ""


def _handle(gfid: str) -> str:
    return f"{BRICK}/.glusterfs/{gfid[:2]}/{gfid[2:4]}/{gfid}"
