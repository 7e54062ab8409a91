"""Finds the application that fills the node's disk.  All amounts are in bytes."""

import os
from collections.abc import Mapping
from typing import NamedTuple

from ..files import read_text
from . import units

FOLDER = "/var/lib"  # Pacemaker, etcd, PostgreSQL and Redis write below it
_LARGEST_RESERVE = 1 << 30
# A smaller loss says too little about its cause.
_STEP = 32 << 20


class Space(NamedTuple):
    """`reserve` is the part of the free space that applications must leave."""

    free: int
    reserve: int

    @property
    def is_short(self) -> bool:
        return self.free < self.reserve


def space() -> Space:
    usage = os.statvfs(FOLDER)
    size = usage.f_blocks * usage.f_frsize
    return Space(usage.f_bavail * usage.f_frsize, min(size // 20, _LARGEST_RESERVE))


def written() -> dict[str, int]:
    """By unit.  A process inherits the counts of its children when they end: proc_pid_io(5)."""
    amounts = {}
    for unit, pids in units.processes().items():
        amounts[unit] = 0
        for pid in pids:
            counts = dict(line.split(": ") for line in read_text(f"/proc/{pid}/io").splitlines())
            amounts[unit] += int(counts.get("write_bytes", 0)) - int(counts.get("cancelled_write_bytes", 0))
    return amounts


def fillers(loss: int, before: Mapping[str, int], after: Mapping[str, int]) -> list[str]:
    """The units whose writes explain a large part of a loss of free space.

    A unit that has written far more than the loss overwrites its files, or writes to another disk.
    """
    return [unit for unit in after if loss / 3 <= after[unit] - before.get(unit, 0) <= loss * 3]


class Watch:
    """Compares each step by which a nearly full disk fills with what the units have written meanwhile."""

    def __init__(self) -> None:
        self._free: int | None = None
        self._written: dict[str, int] = {}

    def culprits(self, now: Space) -> list[str]:
        """The units that are using up the reserve."""
        if now.free > 2 * now.reserve:
            self._free = None
            return []
        if self._free is not None and abs(self._free - now.free) < _STEP:
            return []

        loss = 0 if self._free is None else self._free - now.free
        before = self._written
        self._free = now.free
        self._written = written()
        return fillers(loss, before, self._written) if now.is_short and loss > 0 else []
