"""Finds the application that makes a node thrash.  All amounts are in bytes.

The kernel kills a process only when no cache is left.  Long before that, it evicts the code of all programs
and reads it again, and so they miss their heartbeats.

Waiting for memory proves nothing by itself: a program also waits when it reads a large file, or when it has
reached its own limit.
"""

import re
import time
from collections import deque
from collections.abc import Mapping
from typing import NamedTuple

from ..files import read_text
from . import units

_WINDOW = 1.0  # seconds
_STALLED = 0.2  # the part of that time in which programs wait for memory
_PRESSURE = "/sys/fs/cgroup/memory.pressure"  # the kernel's Documentation/accounting/psi.rst


class Supply(NamedTuple):
    """`reserve` is the part of the available memory that applications must leave."""

    available: int
    reserve: int

    @property
    def is_short(self) -> bool:
        return self.available < self.reserve


class Sample(NamedTuple):
    """A node at one moment.

    stalled  the seconds since the boot in which programs have waited for memory
    sizes    the memory of each unit, without caches
    """

    time: float
    supply: Supply
    stalled: float
    sizes: Mapping[str, int]


def _numbers(text: str) -> dict[str, int]:
    """The first number of each line, by the name before it."""
    return {name: int(number) for name, number in re.findall(r"^(\w+):?\s+([0-9]+)", text, re.MULTILINE)}


def supply(meminfo: str) -> Supply:
    """By the text of proc_meminfo(5).  Free swap counts as available."""
    kilobytes = _numbers(meminfo)
    available = kilobytes["MemAvailable"] + kilobytes["SwapFree"]
    return Supply(available * 1024, kilobytes["MemTotal"] * 1024 // 10)


def _pressure(name: str) -> float:
    """0 if the kernel does not measure it."""
    match = re.search(rf"^some.* {name}=([0-9.]+)", read_text(_PRESSURE))
    return float(match[1]) if match else 0


def size(group: str) -> int:
    """The memory that the kernel cannot take back from a control group, given as its folder."""
    if counts := _numbers(read_text(f"{group}/memory.stat")):
        return counts["anon"] + counts["shmem"] + int(read_text(f"{group}/memory.swap.current") or 0)

    # The host of a local node may have the memory controller in cgroup v1.
    pids = read_text(f"{group}/cgroup.procs").split()
    return 1024 * sum(_numbers(read_text(f"/proc/{pid}/status")).get("RssAnon", 0) for pid in pids)


def sample() -> Sample:
    sizes = {unit: size(group) for unit, group in units.groups().items()}
    return Sample(time.monotonic(), supply(read_text("/proc/meminfo")), _pressure("total") / 1e6, sizes)


def is_stalling() -> bool:
    """Whether memory is short, and programs have waited for it during the last ten seconds."""
    return supply(read_text("/proc/meminfo")).is_short and _pressure("avg10") / 100 >= _STALLED


def _growth(unit: str, before: Sample, after: Sample) -> int:
    return after.sizes[unit] - before.sizes.get(unit, 0)


def takers(before: Sample, now: Sample) -> list[str]:
    """The units that have each taken half of the reserve, even if all spare memory was theirs to take."""
    reserve = now.supply.reserve
    if now.supply.available >= reserve / 2:
        return []
    spare = max(before.supply.available - reserve, 0)
    return [unit for unit in now.sizes if _growth(unit, before, now) >= spare + reserve / 2]


class Watch:
    """A node that works well with little free memory is left alone."""

    def __init__(self) -> None:
        self._before_shortage: Sample | None = None
        self._window: deque[Sample] = deque()

    @property
    def is_alert(self) -> bool:
        return bool(self._window)

    def culprits(self, now: Sample) -> list[str]:
        """The units that have used up the reserve, and go on growing while programs wait for memory."""
        if self._before_shortage is None or not now.supply.is_short:
            self._before_shortage = now
            self._window.clear()
            return []

        self._window.append(now)
        if now.time - self._window[0].time < _WINDOW:
            return []
        earlier = self._window.popleft()
        if now.stalled - earlier.stalled < _STALLED * (now.time - earlier.time):
            return []

        culprits = [unit for unit in takers(self._before_shortage, now) if _growth(unit, earlier, now) > 0]
        if culprits:
            self._window.clear()  # they get a whole window to end
        return culprits
