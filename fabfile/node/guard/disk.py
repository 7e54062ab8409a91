"""Finds the application that fills the node's disk.  All amounts are in bytes."""

import os
from collections.abc import Mapping
from typing import NamedTuple

from ..files import read_text
from . import open_files, units
from .open_files import FileId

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


class Writer(NamedTuple):
    """What a unit has written so far to any disk, and the sizes of its open files on this one."""

    written: int
    files: Mapping[FileId, int]


def _written(pid: str) -> int:
    """A process inherits the counts of its children when they end: proc_pid_io(5)."""
    counts = dict(line.split(": ") for line in read_text(f"/proc/{pid}/io").splitlines())
    return int(counts.get("write_bytes", 0)) - int(counts.get("cancelled_write_bytes", 0))


def writers() -> dict[str, Writer]:
    """By unit."""
    return {
        unit: Writer(sum(map(_written, pids)), open_files.sizes(pids, FOLDER))
        for unit, pids in units.processes().items()
    }


def _growth(files: Mapping[FileId, int], before: Mapping[FileId, int]) -> int:
    """A file that was not seen before may be an old one, so it does not count."""
    return sum(size - before.get(file, size) for file, size in files.items())


class Watch:
    """Compares each step by which a nearly full disk fills with what the units have added meanwhile."""

    def __init__(self) -> None:
        self._free: int | None = None
        self._writers: Mapping[str, Writer] = {}
        self._first_sizes: dict[FileId, int] = {}

    def culprits(self, now: Space) -> list[str]:
        """The units that are using up the reserve."""
        if now.free > 2 * now.reserve:
            self._free = None
            self._first_sizes.clear()
            return []
        if self._free is not None and abs(self._free - now.free) < _STEP:
            return []

        loss = 0 if self._free is None else self._free - now.free
        before = self._writers
        self._free = now.free
        self._writers = writers()
        for writer in self._writers.values():
            self._first_sizes = {**writer.files, **self._first_sizes}

        if not now.is_short or loss <= 0:
            return []
        nothing = Writer(0, {})
        return [unit for unit in self._writers if self._fills(unit, before.get(unit, nothing), loss, now)]

    def _fills(self, unit: str, before: Writer, loss: int, now: Space) -> bool:
        """Whether a unit has caused a large part of a loss of free space."""
        writer = self._writers[unit]
        written = writer.written - before.written
        if written < loss / 3:
            return False
        # A build makes new files, often too small to be seen open, and no service depends on its end.
        # If it has written far more than the loss, it overwrites them, or writes to another disk.
        if units.is_build(unit):
            return written <= loss * 3

        # Any other unit may be overwriting its files, or replacing them.
        is_adding = _growth(writer.files, before.files) >= loss / 3
        return is_adding and _growth(writer.files, self._first_sizes) >= now.reserve / 4
