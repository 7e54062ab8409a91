"""volumes.disk: prepares the disk of this node's replica, before each start of its server.

GlusterFS acknowledges changes that are only in memory, and ignores fsync(2) of a folder.  A replica that
loses them in a power cut does not know that it is behind.  So the kernel must write each change at once.
"""

import fcntl
import os
import struct
from contextlib import suppress

from .. import files
from ..commands import run
from ..shared.messages import NEVER_BEHIND, storage_weakness
from ..shared.volumes import layout
from . import generation, settings
from .brick import forget_abandoned_changes
from .recovery import recover

# ioctl_iflags(2).  New files and folders inherit the flag, which chattr(1) calls S.
_GET_FLAGS = 0x80006601 | struct.calcsize("l") << 16
_SET_FLAGS = 0x40006602 | struct.calcsize("l") << 16
_SYNC = 0x08
# The handles and the index.  A change there is followed by a change of its file, which commits both.
_INTERNAL = ".glusterfs"


def is_synchronous(path: str) -> bool:
    descriptor = os.open(path, os.O_RDONLY)
    try:
        return bool(_flags(descriptor) & _SYNC)
    except OSError:
        return False
    finally:
        os.close(descriptor)


def make_synchronous(brick: str) -> None:
    """Flag all files and folders of a stopped replica.  The top comes last, and so says that all have it."""
    folders = [brick]
    while folders:
        with os.scandir(folders.pop()) as entries:
            for entry in entries:
                if entry.is_file(follow_symlinks=False):
                    _drop_names(entry.path)
                    _flag(entry.path)
                elif entry.is_dir(follow_symlinks=False) and entry.path != f"{brick}/{_INTERNAL}":
                    folders.append(entry.path)
                    _flag(entry.path)
    run("sync", "--file-system", "--", brick)
    _flag(brick)


def _flags(descriptor: int) -> int:
    return int(struct.unpack("i", fcntl.ioctl(descriptor, _GET_FLAGS, bytes(4)))[0])


def _flag(path: str) -> None:
    descriptor = os.open(path, os.O_RDONLY | os.O_NOFOLLOW)
    try:
        flags = _flags(descriptor)
        if not flags & _SYNC:
            fcntl.ioctl(descriptor, _SET_FLAGS, struct.pack("i", flags | _SYNC))
    finally:
        os.close(descriptor)


def _drop_names(path: str) -> None:
    """With `gfid2path`, each hard link has taken some of the room that the marks of healing need."""
    for name in os.listxattr(path):
        if name.startswith("trusted.gfid2path."):
            os.removexattr(path, name)


def weakness(brick: str) -> str:
    """Why a power cut can undo changes of a replica, and the remedy; empty if it cannot."""
    mounts = run("findmnt", "--noheadings", "--output=FSTYPE,OPTIONS", f"--target={brick}").out
    if text := storage_weakness(mounts):
        return text
    if mounts.split()[-2] not in NEVER_BEHIND and not is_synchronous(brick):
        return "it does not write them at once. To repair that, run `up`"
    return ""


def free(brick: str, reserve: int) -> int:
    """The bytes that volumes can still use, if they leave that percent of the disk to other users."""
    usage = os.statvfs(brick)
    return max(usage.f_bavail - usage.f_blocks * reserve // 100, 0) * usage.f_frsize


def allocate(path: str, *, most: int) -> None:
    """Give a sparse file its blocks, unless it lacks more than `most` bytes.  Raises OSError."""
    status = os.stat(path)
    missing = status.st_size - status.st_blocks * 512
    if 0 < missing <= most:
        # With this option, fallocate(1) neither creates a file nor writes to it.
        run("fallocate", "--keep-size", f"--length={status.st_size}", "--", path)


def gross_reserve(brick: str, reserve: int) -> float:
    """That percent for GlusterFS, which counts the blocks that only root may use as free."""
    usage = os.statvfs(brick)
    return reserve + 100 * (usage.f_bfree - usage.f_bavail) / usage.f_blocks


def main(_arguments: list[str]) -> int:
    known = settings.read()
    if known is None:
        return 1
    # A file system without the flag must serve all the same.  The status names its weakness.
    with suppress(OSError):
        if not is_synchronous(layout.BRICK):
            make_synchronous(layout.BRICK)
    recover()
    forget_abandoned_changes()

    if not generation.admit(known):
        return 1

    os.makedirs(layout.RUNTIME, exist_ok=True)
    reserve = gross_reserve(layout.BRICK, known["reserve"])
    files.replace(f"{layout.RUNTIME}/brick.env", f"RESERVE={reserve:.2f}%\n".encode())
    return 0
