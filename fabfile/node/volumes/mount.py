"""This node's mounts of all volumes.  `root` is one of layout.MOUNTS."""

import errno
import os
from collections.abc import Sequence

from .. import files
from ..actions import Failure
from ..commands import run
from ..polling import wait_until
from ..shared.volumes.layout import MOUNT, MOUNT_UNIT_FILE, MOUNTS

# Seconds: longer than a client waits for a silent replica.
_TIMEOUT = 10
_POLL_INTERVAL = 0.3
_PATIENCE = 30


def devices(pid: str = "self") -> dict[str, str]:
    """The device of each mount of GlusterFS that a process has, by its path: proc_pid_mountinfo(5)."""
    by_path = {}
    for line in files.read_text(f"/proc/{pid}/mountinfo").splitlines():
        mount, _, filesystem = line.partition(" - ")
        if filesystem.startswith("fuse.glusterfs "):
            _, _, device, _, path, *_ = mount.split(" ")
            by_path[path] = device
    return by_path


def device(root: str = MOUNT) -> str:
    """The device of the present mount; empty if there is none."""
    parent, name = os.path.split(root)
    return devices().get(f"{os.path.realpath(parent)}/{name}", "")


def mounted() -> list[str]:
    """The roots that are mounted now."""
    return [root for root in MOUNTS if device(root)]


def is_cached() -> bool:
    """Whether the node's mount is configured with a cache, which `up` takes away."""
    unit = files.read_text(MOUNT_UNIT_FILE)
    return bool(unit) and "--direct-io-mode=enable" not in unit


def works(root: str = MOUNT) -> bool:
    """Whether it is mounted, and reaches a majority of the replicas."""
    return bool(device(root)) and run("stat", "--", f"{root}/.", timeout=_TIMEOUT).ok


def await_working(seconds: float, root: str = MOUNT) -> bool:
    """Wait at most that long until it works.  Returns whether it works."""
    return wait_until(lambda: works(root), timeout=seconds, poll=_POLL_INTERVAL)


def require_working() -> None:
    if not await_working(_PATIENCE):
        raise Failure("it reaches no majority of the volumes' replicas")


def connected(count: int, roots: Sequence[str] = (MOUNT,)) -> list[int]:
    """The numbers of the replicas, of that many, that each of those working mounts reaches."""
    states = [files.read_text(f"{root}/.meta/graphs/active/replicate/private") for root in roots]
    return [replica for replica in range(count) if all(f"child_up[{replica}] = 1" in text for text in states)]


def is_split(path: str) -> bool:
    """Whether each replica of a file is blamed by another one.  The mount must reach all replicas."""
    try:
        os.lstat(f"{MOUNT}/{path}")
    except OSError as error:
        return error.errno in (errno.ENOTCONN, errno.EIO) and os.path.isdir(
            os.path.dirname(f"{MOUNT}/{path}")
        )
    return False
