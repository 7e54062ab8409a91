"""The files that processes are writing on one disk."""

import os
import re
from collections.abc import Iterable
from contextlib import suppress

from ..files import read_text

# A look at a file of any other kind may hang with its server.  A container writes through an overlay.
_LOCAL_TYPES = ("ext2", "ext3", "ext4", "xfs", "btrfs", "f2fs", "zfs", "overlay")
_BLOCK = 512  # bytes: stat(2)

# A device and an inode.
FileId = tuple[int, int]


def _local_mounts(pid: str) -> set[str]:
    """The ids of a process's mounts of local disks: proc_pid_mountinfo(5)."""
    mounts = re.findall(r"^([0-9]+) .* - (\S+)", read_text(f"/proc/{pid}/mountinfo"), re.MULTILINE)
    return {mount for mount, kind in mounts if kind in _LOCAL_TYPES}


def _written_paths(pid: str) -> list[str]:
    """The links to the local files that a process has opened for writing: proc_pid_fdinfo(5)."""
    # systemd opens a unit's log before the unit gets mounts of its own.
    mounts = _local_mounts(pid) | _local_mounts("self")
    paths = []
    with suppress(OSError):
        for descriptor in os.listdir(f"/proc/{pid}/fd"):
            info = read_text(f"/proc/{pid}/fdinfo/{descriptor}")
            match = re.search(r"^flags:\s+([0-7]+)\nmnt_id:\s+([0-9]+)", info, re.MULTILINE)
            if match and int(match[1], 8) & os.O_ACCMODE != os.O_RDONLY and match[2] in mounts:
                paths.append(f"/proc/{pid}/fd/{descriptor}")
    return paths


def sizes(pids: Iterable[str], folder: str) -> dict[FileId, int]:
    """The bytes that each of their written files takes on the disk of a folder."""
    # An overlay has a device number of its own, but reports the size of the disk that it writes to.
    disk_size = os.statvfs(folder).f_blocks
    by_file = {}
    for pid in pids:
        for path in _written_paths(pid):
            with suppress(OSError):
                if os.statvfs(path).f_blocks == disk_size:
                    status = os.stat(path)
                    by_file[status.st_dev, status.st_ino] = status.st_blocks * _BLOCK
    return by_file
