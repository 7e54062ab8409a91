"""Whether a program on this node uses a volume, or is about to."""

import fcntl
import glob
import os

from .. import files, locks
from ..polling import wait_until
from ..shared.volumes import layout

# In seconds.
_LONGEST_JOB = 60
_POLL_INTERVAL = 0.3


def join(volume: str) -> None:
    """Count as a user until this process ends.  The program that it starts has no mount at first."""
    os.makedirs(layout.RUNTIME, exist_ok=True)
    descriptor = os.open(_lock_file(volume), os.O_CREAT, 0o600)
    fcntl.flock(descriptor, fcntl.LOCK_SH)


def await_unused(volume: str) -> bool:
    """Wait until a volume has no user on this node.  Returns whether that came true."""
    return wait_until(
        lambda: not (_is_joined(volume) or _is_bound(volume)), timeout=_LONGEST_JOB, poll=_POLL_INTERVAL
    )


def _is_joined(volume: str) -> bool:
    if not os.path.exists(_lock_file(volume)):
        return False
    try:
        with locks.held(_lock_file(volume), waits=False):
            return False
    except BlockingIOError:
        return True


def _is_bound(volume: str) -> bool:
    for table in glob.glob("/proc/[0-9]*/mountinfo"):
        for line in files.read_text(table).splitlines():
            if " - fuse.glusterfs " in line and line.split(" ")[3] == layout.files_of(volume, root=""):
                return True
    return False


def _lock_file(volume: str) -> str:
    return f"{layout.RUNTIME}/users-{volume}"
