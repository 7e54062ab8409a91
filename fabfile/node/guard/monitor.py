"""sirikata-guard.service: kills the application that exhausts the node's memory or disk."""

import ctypes
import time

from . import disk, kills, memory, units
from .kills import Kill

# Seconds between two looks.
_SHORTEST_PAUSE = 0.05
_LONGEST_PAUSE = 1.0
_PAUSE_WITH_LITTLE_MEMORY = 0.25
_FASTEST_WRITER = 2 << 30  # bytes a second
_LOCK_USED_PAGES = 1 | 4  # MCL_CURRENT | MCL_ONFAULT


def pause(space: disk.Space) -> float:
    """The seconds in which no program can reach the reserve."""
    seconds = (space.free - space.reserve) / _FASTEST_WRITER
    return max(seconds, _SHORTEST_PAUSE)


def _kill(kill: Kill) -> None:
    try:
        kills.record(kill)
        units.kill(kill.unit)
    except OSError as error:
        print(f"{kill.cause}: cannot kill {kill.unit}: {error}", flush=True)
    else:
        print(f"{kill.cause}: killed {kill.unit}", flush=True)


def main(_arguments: list[str]) -> int:
    # This program must not thrash with the others.  Containers may refuse that: mlockall(2).
    ctypes.CDLL(None).mlockall(_LOCK_USED_PAGES)
    disk_watch = disk.Watch()
    memory_watch = memory.Watch()
    while True:
        space = disk.space()
        for unit in disk_watch.culprits(space):
            _kill(Kill(unit, kills.DISK))
        for unit in memory_watch.culprits(memory.sample()):
            _kill(Kill(unit, kills.MEMORY))
        kills.expire(space)
        longest = _PAUSE_WITH_LITTLE_MEMORY if memory_watch.is_alert else _LONGEST_PAUSE
        time.sleep(min(pause(space), longest))
