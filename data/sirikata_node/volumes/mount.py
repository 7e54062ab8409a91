"""This node's mount of all volumes."""

import errno
import os
import time

from .. import files
from ..commands import run
from .layout import MOUNT

# Seconds: longer than a client waits for a silent replica.
_TIMEOUT = 10
_POLL_INTERVAL = 0.3


def devices(pid: str = "self") -> dict[str, str]:
    """The device of each mount of GlusterFS that a process has, by its path: proc_pid_mountinfo(5)."""
    by_path = {}
    for line in files.read_text(f"/proc/{pid}/mountinfo").splitlines():
        mount, _, filesystem = line.partition(" - ")
        if filesystem.startswith("fuse.glusterfs "):
            _, _, device, _, path, *_ = mount.split(" ")
            by_path[path] = device
    return by_path


def device() -> str:
    """The device of the present mount; empty if there is none."""
    return devices().get(os.path.realpath(os.path.dirname(MOUNT)) + "/mount", "")


def works() -> bool:
    """Whether it is mounted, and reaches a majority of the replicas."""
    return bool(device()) and run("stat", "--", f"{MOUNT}/.", timeout=_TIMEOUT).ok


def await_working(seconds: float) -> bool:
    """Wait at most that long until it works; returns whether it does."""
    deadline = time.monotonic() + seconds
    while not works():
        if time.monotonic() >= deadline:
            return False
        time.sleep(_POLL_INTERVAL)
    return True


def connected(count: int) -> list[int]:
    """The numbers of the replicas, of that many, that a working mount reaches."""
    state = files.read_text(f"{MOUNT}/.meta/graphs/active/replicate/private")
    return [replica for replica in range(count) if f"child_up[{replica}] = 1" in state]


def is_split(path: str) -> bool:
    """Whether each replica of a file is blamed by another one.  The mount must reach all replicas."""
    try:
        os.lstat(f"{MOUNT}/{path}")
    except OSError as error:
        return error.errno in (errno.ENOTCONN, errno.EIO) and os.path.isdir(
            os.path.dirname(f"{MOUNT}/{path}")
        )
    return False
