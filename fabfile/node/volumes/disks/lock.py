"""The one descriptor through which a disk is written, and the lock that shuts out every other node.

With `strict-locks`, a client never opens a locked file again after it has lost a connection.  So a former
holder reaches no replica on which another node has got the lock since, and any two majorities overlap.
"""

import fcntl
import os
import re
import subprocess
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass

from ... import files
from ...actions import Failure
from ...shared.volumes import layout
from .. import mount, views

_NO_MAJORITY = "this node reaches no majority of its replicas"
# In seconds.  The replicas drop the lock of a lost node within ten.
_PATIENCE = 60
_POLL_INTERVAL = 0.2
# The replicas write synchronously anyway, and direct I/O would ask for the alignment of their disks.
_OPTIONS = "  option strict-locks on\n  option filter-O_DIRECT on\n"


class InUse(Failure):
    """Another node has the lock."""


@dataclass(frozen=True)
class Lock:
    """The `descriptor` of an image, in the mount `root` of a file system with `count` replicas.

    `was_refused`: whether a replica that this node reached has not taken the lock.
    """

    descriptor: int
    root: str
    count: int
    was_refused: bool

    def replicas(self) -> list[int]:
        """Those that still have the lock, and get the writes.  Raises Failure unless they are a majority."""
        numbers = []
        for replica in range(self.count):
            state = files.read_text(f"{self.root}/.meta/graphs/active/replica-{replica}/private")
            if re.search(r"remote_fd = \d", state):
                numbers.append(replica)
        if len(numbers) <= self.count // 2:
            raise Failure(_NO_MAJORITY)
        return numbers


@contextmanager
def for_writing(disk: str, count: int) -> Iterator[Lock]:
    """Lock a disk in a client that knows only the replicas with that lock.  Raises Failure, OSError.

    It would also write to a replica that was absent at first, which could then count for two holders.
    """
    reached = mount.connected(count)
    if len(reached) <= count // 2:
        raise Failure(_NO_MAJORITY)
    replicas = reached
    while True:
        with _client(disk, replicas) as root, held(layout.image(disk, root)) as descriptor:
            # A connection that ended during the first call may have been opened again without the lock.
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
            lock = Lock(descriptor, root, count, was_refused=replicas != reached)
            locked = lock.replicas()
            if locked == replicas:
                yield lock
                return
        replicas = locked


@contextmanager
def held(image: str, patience: float = _PATIENCE) -> Iterator[int]:
    """Yields a locked descriptor of an image.  Raises InUse after that many seconds, and OSError."""
    deadline = time.monotonic() + patience
    while True:
        descriptor = os.open(image, os.O_RDWR | os.O_DIRECT)
        try:
            # A restore replaces the image under its lock.
            if _try_lock(descriptor) and os.path.samestat(os.fstat(descriptor), os.stat(image)):
                yield descriptor
                return
        finally:
            # It reports a lost majority, which the caller knows already.
            with suppress(OSError):
                os.close(descriptor)
        if time.monotonic() >= deadline:
            raise InUse("the disk is in use by a service, a job or a command")
        time.sleep(_POLL_INTERVAL)


def is_free(disk: str) -> bool:
    try:
        with held(layout.image(disk), patience=0):
            return True
    except InUse:
        return False


def _try_lock(descriptor: int) -> bool:
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


@contextmanager
def _client(disk: str, replicas: Sequence[int]) -> Iterator[str]:
    """Yields the top of a new mount.

    The client has a mount namespace without disks.  Otherwise its own end could be what unmounts its disk,
    and the kernel would wait for it to serve that.
    """
    folder = f"{layout.DISK_RUNTIME}/{disk}/client"
    os.makedirs(folder, exist_ok=True)
    volfile = views.only(replicas).replace("  type protocol/client\n", f"  type protocol/client\n{_OPTIONS}")
    files.replace(f"{folder}.vol", volfile.encode())

    script = f'umount --lazy --no-canonicalize {layout.DISKS}/* 2>/dev/null; exec glusterfs "$@"'
    options = ["--secure-mgmt", "--no-daemon", "--log-file=-", "--log-level=CRITICAL"]
    options += ["--attribute-timeout=0", "--entry-timeout=0", f"--volfile={folder}.vol"]
    with subprocess.Popen(["unshare", "--mount", "sh", "-c", script, "sh", *options, folder]) as client:
        deadline = time.monotonic() + _PATIENCE
        try:
            while folder not in mount.devices(str(client.pid)):
                if client.poll() is not None or time.monotonic() > deadline:
                    raise Failure("GlusterFS does not start")
                time.sleep(_POLL_INTERVAL / 4)
            yield f"/proc/{client.pid}/root{folder}"
        finally:
            client.kill()
