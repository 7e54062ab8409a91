"""volumes.healer: runs GlusterFS's healer while it can heal, and has the replicas compared when one returns.

A node that is lost in the middle of a change leaves it in some replicas, and nobody marks the others.
It also keeps the generation of this node's replica, and settles unfinished writes while a replica is missing
or another node waits for that.
"""

import os
import subprocess
import time
from collections.abc import Sequence
from contextlib import suppress
from threading import Thread
from typing import NoReturn

from .. import files
from ..shared.volumes import layout
from . import brick, compare, disk, generation, mount, settings, settle, verdict

# -6 is GF_CLIENT_PID_SELF_HEALD, by which the replicas know this daemon.
# On its port, a client uses TLS only with --secure-mgmt.
_DAEMON = (
    *("glusterfs", "--secure-mgmt", "--no-daemon", "--log-file=-", "--log-level=ERROR", "--client-pid=-6"),
    f"--volfile={layout.ETC}/heal.vol",
)
# All in seconds.
_INTERVAL = 1
_LONGEST_PAUSE = 120
_ALLOCATION_INTERVAL = 10
# A node that has stood still for so long has been given up by the clients: their `ping-timeout`.
_ABSENCE = 4


class Child:
    """A program that runs on demand."""

    def __init__(self, command: Sequence[str]) -> None:
        self._command = command
        self._process: subprocess.Popen[bytes] | None = None
        self._next_start = 0.0
        self._pause = _INTERVAL

    @property
    def is_running(self) -> bool:
        return self._process is not None

    def keep_running(self) -> bool:
        """Start it, also after a failure.  Returns whether it has just ended with success."""
        if self._process is None:
            if time.monotonic() >= self._next_start:
                self._process = subprocess.Popen(self._command)
            return False
        code = self._process.poll()
        if code is not None:
            self._process = None
        if code:
            self._next_start = time.monotonic() + self._pause
            self._pause = min(2 * self._pause, _LONGEST_PAUSE)
        return code == 0

    def stop(self) -> None:
        self._next_start = 0
        self._pause = _INTERVAL
        if self._process:
            self._process.kill()
            self._process.wait()
            self._process = None


def _keep_images_allocated(reserve: int) -> NoReturn:
    """A new replica lacks the empty blocks of a disk, and fstrim(8) frees them.

    The disk could then run out of space early, and GlusterFS heals a sparse file in small steps.
    """
    while True:
        for gfid in brick.images():
            # A restore may have replaced the image.
            with suppress(OSError):
                disk.allocate(brick.handle_of(gfid), most=disk.free(layout.BRICK, reserve))
        time.sleep(_ALLOCATION_INTERVAL)


def main(_arguments: list[str]) -> NoReturn:
    known = settings.read()
    if known is None:
        raise SystemExit(f"{layout.SETTINGS} is missing")
    os.makedirs(layout.RUNTIME, exist_ok=True)
    count = len(known["holders"])
    daemon = Child(_DAEMON)
    comparison = Child(compare.COMMAND)
    settling = Child(settle.COMMAND)
    if count > 1:
        # The mount can hang for some seconds.
        Thread(target=generation.keep, args=[known], daemon=True).start()
    Thread(target=_keep_images_allocated, args=[known["reserve"]], daemon=True).start()

    looked = time.monotonic()
    while True:
        reached = len(mount.connected(count))
        was_absent = time.monotonic() - looked > _ABSENCE
        looked = time.monotonic()

        # The daemon needs all replicas, and would search its index in vain.  A failing mount tells nothing.
        if 0 < reached < count:
            daemon.stop()
        else:
            brick.forget_abandoned_changes()
            daemon.keep_running()

        if settling.is_running or settle.requests() or (0 < reached < count and brick.unfinished_writes()):
            settling.keep_running()
        else:
            settling.stop()

        if reached < count or was_absent:
            files.remove(verdict.CURRENT)
            comparison.stop()
        elif verdict.progress(known) == "due" and comparison.keep_running():
            files.replace(verdict.CURRENT, b"")
        time.sleep(_INTERVAL)
