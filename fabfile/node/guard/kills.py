"""Which units were killed for lack of memory or disk space, by the guard or by the kernel."""

import os
import time
from contextlib import suppress
from typing import NamedTuple

from .. import files
from ..commands import run
from . import disk

FOLDER = "/run/sirikata-guard"
MEMORY = "out-of-memory"
DISK = "out-of-disk"
REPORTED = 60  # seconds, in which the monitor checks this node several times
_REASONS = {MEMORY: "it was killed for lack of memory", DISK: "it was killed because it filled the disk"}
_KILLED_BY_KERNEL = "MESSAGE_ID=fe6faa94e7774663a0da52717891d8ef"  # SD_MESSAGE_UNIT_OUT_OF_MEMORY


class Kill(NamedTuple):
    unit: str
    cause: str


def _path(kill: Kill) -> str:
    return f"{FOLDER}/{kill.cause} {kill.unit}"


def record(kill: Kill) -> None:
    """In an empty file, which needs no memory for its content."""
    with open(_path(kill), "wb"):
        pass


def _recorded() -> dict[Kill, float]:
    """The guard's kills, with their times."""
    times = {}
    for name in os.listdir(FOLDER) if os.path.isdir(FOLDER) else []:
        cause, unit = name.split(" ", 1)
        with suppress(FileNotFoundError):
            times[Kill(unit, cause)] = os.path.getmtime(f"{FOLDER}/{name}")
    return times


def _by_kernel(since: float) -> list[Kill]:
    if "\noom_kill 0\n" in files.read_text("/proc/vmstat"):
        return []
    options = [f"--since=@{int(since)}", "--output=cat", "--output-fields=UNIT"]
    names = run("journalctl", "--quiet", *options, "_PID=1", _KILLED_BY_KERNEL, timeout=5).out.split()
    return [Kill(unit, MEMORY) for unit in names if unit.endswith(".service")]


def recent() -> list[Kill]:
    """The kills that an alert names."""
    return sorted({*_recorded(), *_by_kernel(time.time() - REPORTED)})


def expire(space: disk.Space) -> None:
    for kill, moment in _recorded().items():
        still_bars = kill.cause == DISK and space.is_short
        if time.time() - moment > REPORTED and not still_bars:
            files.remove(_path(kill))


def reason(unit: str, since: float) -> str:
    """Why a unit that started at that time was killed, as a clause; empty if it was not."""
    # The clock of files lags by some milliseconds.
    by_guard = [kill for kill, moment in _recorded().items() if moment > since - 0.1]
    for kill in [*by_guard, *_by_kernel(since)]:
        if kill.unit == unit:
            return _REASONS[kill.cause]
    return ""


def refusal(unit: str) -> str:
    """Why a unit must not start; empty if it may.  Each start would take another part of the reserve."""
    if not os.path.exists(_path(Kill(unit, DISK))):
        return ""
    space = disk.space()
    if not space.is_short:
        return ""
    return f"it has filled the disk of this node. It starts again when {space.reserve >> 20} MiB are free"
