"""How full the file systems of this node are: every one that a program can write to, as a service may."""

import re
from dataclasses import dataclass

from ...commands import run
from ...files import read_text
from ...shared.volumes import layout

_TIMEOUT = 3  # seconds for each; a file server may hang
# These belong to the kernel, a login or a container.  Corosync and Pacemaker need /dev/shm and /run.
_FOREIGN = re.compile(
    r"/(proc|sys|dev(?!/shm$)|run/(user|credentials|host)|var/lib/(docker|containers)/.+)(/.*)?"
)


@dataclass(frozen=True)
class Usage:
    """The used parts of a file system, from 0 to 1, as df(1) counts them."""

    blocks: float
    inodes: float = 0


def mount_points(mountinfo: str) -> list[str]:
    """The first writable mount point of each file system, by the text of proc_pid_mountinfo(5)."""
    by_device: dict[str, str] = {}
    for line in mountinfo.splitlines():
        mount, _, filesystem = line.partition(" - ")
        _, _, device, _, escaped, options, *_ = mount.split(" ")
        folder = re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), escaped)
        # A look at an automount point would mount it.
        is_skipped = _FOREIGN.fullmatch(folder) or filesystem.startswith("autofs ")
        is_skipped = is_skipped or folder in layout.MOUNTS  # the disks of the replicas count
        if "rw" in options.split(",") and not is_skipped:
            by_device.setdefault(device, folder)
    return list(by_device.values())


def usage(folder: str) -> Usage | None:
    """That of the file system with a folder; None if it has no size, or does not tell it."""
    result = run("stat", "--file-system", "--format=%b %f %a %c %d", "--", folder, timeout=_TIMEOUT)
    if not result.ok:
        return None
    blocks, free, available, inodes, free_inodes = map(int, result.out.split())
    used = blocks - free
    if not used + available:
        return None
    return Usage(used / (used + available), 1 - free_inodes / inodes if inodes else 0)


def usages() -> dict[str, Usage]:
    """By mount point."""
    by_folder = {}
    for folder in mount_points(read_text("/proc/self/mountinfo")):
        if used := usage(folder):
            by_folder[folder] = used
    return by_folder
