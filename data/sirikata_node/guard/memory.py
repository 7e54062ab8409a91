"""Finds the application that makes a node thrash.

The kernel kills a process only when no cache is left.  Long before that, it evicts the code of all programs
and reads it again, and so they miss their heartbeats.
"""

import os
import re
import time
from collections import deque

from ..files import read_text
from . import units

_WINDOW = 1.0  # seconds
_STALLED = 0.2  # the part of that time in which programs wait for memory


def is_short(meminfo: str) -> bool:
    """Whether less than a tenth is left, by the text of proc_meminfo(5).  Free swap counts as left."""
    sizes = {name: int(size) for name, size in re.findall(r"^(\w+): +([0-9]+)", meminfo, re.MULTILINE)}
    return sizes["MemAvailable"] + sizes["SwapFree"] < sizes["MemTotal"] / 10


def stalled_seconds() -> float:
    """Since the boot: the kernel's Documentation/accounting/psi.rst.  0 if the kernel does not count them."""
    match = re.search(r"^some .* total=([0-9]+)", read_text("/sys/fs/cgroup/memory.pressure"))
    return int(match[1]) / 1e6 if match else 0


def next_victims() -> list[str]:
    """The unit of the process that the kernel would kill; none if that is no program of the user's."""
    pids = filter(str.isdecimal, os.listdir("/proc"))
    victim = max(pids, key=lambda pid: int(read_text(f"/proc/{pid}/oom_score") or 0))
    return [unit for unit, members in units.processes().items() if victim in members]


class Watch:
    """A node that works well with little free memory is left alone."""

    def __init__(self) -> None:
        self._samples: deque[tuple[float, float]] = deque()

    @property
    def is_alert(self) -> bool:
        return bool(self._samples)

    def is_thrashing(self, now: float, stalled: float) -> bool:
        """Add a sample of a node that is short of memory.  A victim gets a whole window to end."""
        self._samples.append((now, stalled))
        since, stalled_before = self._samples[0]
        if now - since < _WINDOW:
            return False
        self._samples.popleft()
        if stalled - stalled_before < _STALLED * (now - since):
            return False
        self._samples.clear()
        return True

    def culprits(self) -> list[str]:
        if not is_short(read_text("/proc/meminfo")):
            self._samples.clear()
            return []
        return next_victims() if self.is_thrashing(time.monotonic(), stalled_seconds()) else []
