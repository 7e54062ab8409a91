"""A copy of a folder as it was at one moment, such as a power cut would leave it.

The files are copied while their services run.  Those that change meanwhile are copied again in a pause.
"""

import os
import shutil
import stat
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass

from ..actions import Failure, must
from ..commands import TIMED_OUT, run
from ..service import pause
from ..shared.contract import INSTALL_OWN_PACKAGES

RSYNC = "/usr/bin/rsync"
_OPTIONS = ("--archive", "--hard-links", "--acls", "--xattrs", "--sparse", "--numeric-ids", "--delete")
_VANISHED = 24  # rsync's exit code if files were deleted meanwhile
# Seconds by which the time of a file may lag behind the clock.
_TICK = 0.02
# The part of the disk that the copy must leave free.
_RESERVE = 0.1


class NoRoom(Failure):
    """The disk cannot hold a copy."""


@dataclass(frozen=True)
class Outcome:
    """The seconds for which the services were `paused`, and whether no file has changed meanwhile."""

    paused: float
    consistent: bool


def entries(folder: str) -> Iterator[tuple[str, os.stat_result]]:
    """The path and the status of a folder and of all that is in it."""
    yield folder, os.lstat(folder)
    for parent, folders, others in os.walk(folder):
        for name in [*folders, *others]:
            path = os.path.join(parent, name)
            with suppress(FileNotFoundError):
                yield path, os.lstat(path)


def watch(folder: str) -> float:
    """A time for changed(), after which every write to a folder shows in the times of its files."""
    now = time.time() - _TICK
    # A write through mmap(2) changes them only if its page was clean.
    must("sync", "--file-system", "--", folder)
    return now


def changed(folder: str, since: float) -> list[str]:
    """The paths in a folder whose content or attributes have changed."""
    return [path for path, status in entries(folder) if status.st_ctime >= since]


def make(source: str, target: str, services: Sequence[str], limit: int) -> Outcome:
    """Copy a folder, with a pause of its services.  Raises pause.TooLong, NoRoom, Failure, OSError."""
    if not os.path.exists(RSYNC):
        must(*INSTALL_OWN_PACKAGES, "rsync")
    _require_room(source, os.path.dirname(target))
    first_copy = watch(source)
    _synchronise(source, target)

    with pause.paused(services, limit) as deadline:
        began = time.time()
        # rsync compares whole seconds, and would miss a write of the same size.
        for path in changed(source, first_copy):
            with suppress(FileNotFoundError, IsADirectoryError, NotADirectoryError):
                _remove(target, os.path.relpath(path, source))
        _synchronise(source, target, timeout=deadline - time.monotonic())
        consistent = not changed(source, began)
    return Outcome(time.time() - began, consistent)


def _remove(folder: str, relative: str) -> None:
    """The service may have had a link in place of a folder, which must not lead root out of the copy."""
    path = os.path.join(os.path.realpath(folder), relative)
    parent = os.path.dirname(path)
    if os.path.realpath(parent) == parent:
        os.unlink(path)


def _require_room(source: str, folder: str) -> None:
    needed = sum(status.st_blocks * 512 for _, status in entries(source) if stat.S_ISREG(status.st_mode))
    disk = shutil.disk_usage(folder)
    if needed > disk.free - _RESERVE * disk.total:
        raise NoRoom(f"{folder} has no room for a copy of {needed >> 20} MiB, which a short pause needs")


def _synchronise(source: str, target: str, timeout: float | None = None) -> None:
    result = run(RSYNC, *_OPTIONS, "--", f"{source}/", f"{target}/", timeout=timeout)
    if result.code == TIMED_OUT:
        raise pause.TooLong
    if result.code not in (0, _VANISHED):
        # rsync's last line only repeats its exit code.
        reason = result.err.splitlines()[0] if result.err else result.reason
        raise Failure(f"{source} cannot be copied: {reason}")
