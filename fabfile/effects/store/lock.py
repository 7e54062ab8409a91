"""The lock against simultaneous changes of a cluster by two processes."""

import fcntl
import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from ...core.errors import Busy, StoreError
from .. import changes
from ..files.text import writing
from .files import private_folder
from .home import own


@contextmanager
def lock(name: str, doing: str) -> Iterator[None]:
    """Hold a cluster's lock; in a dry run, only see whether it is held.

    Raises Busy if another process holds it, and names it with what it is doing.
    """
    # Beside the clusters, not inside one: `destroy` removes the folder while it holds the lock.
    folder = own() / "locks"
    file = folder / f"{name}.lock"
    held = None
    if changes.active():
        is_free = not _alive(file)
    else:
        with writing(file, StoreError):
            held = _lock(file)
        is_free = held is not None

    if not is_free:
        who = _holder(file) or "another process"
        remedy = "Wait until it has finished, then run this again"
        raise Busy(f"the cluster {name!r} is being changed by {who}. {remedy}", who)
    if held is None:
        yield
        return
    try:
        # Only for the sentence that others read: on a full disk, too, a cluster can be destroyed.
        with suppress(OSError):
            os.write(held, f"process {os.getpid()} ({doing})\n".encode())
        yield
    finally:
        if (own() / "clusters" / name).exists():
            os.truncate(held, 0)
        else:
            file.unlink(missing_ok=True)  # before it is released: see _lock()
        os.close(held)
        with suppress(OSError):  # where others are in it
            folder.rmdir()


def _lock(file: Path) -> int | None:
    """Lock that file, which is created if it does not exist.

    Returns its descriptor, whose end releases it; None if another process holds it.
    """
    while True:
        private_folder(file.parent)
        try:
            held = os.open(file, os.O_RDWR | os.O_CREAT, 0o600)
        except FileNotFoundError:  # the folder was removed meanwhile
            continue
        try:
            fcntl.flock(held, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError as error:
            os.close(held)
            if isinstance(error, BlockingIOError):
                return None
            raise
        # Who removes the file holds its lock: one that was removed before it was locked here locks nothing.
        if os.fstat(held).st_nlink:
            os.truncate(held, 0)  # of a process that was killed
            return held
        os.close(held)


def _holder(file: Path) -> str:
    """The process that the file names; empty if it has just ended."""
    try:
        return file.read_text(encoding="utf-8", errors="replace").strip()
    except OSError:
        return ""


def _alive(file: Path) -> bool:
    """Whether the process that the file names still runs: one that was killed leaves its name behind."""
    try:
        os.kill(int(_holder(file).split()[1]), 0)
    except PermissionError:  # another user's
        return True
    except IndexError, ValueError, ProcessLookupError:
        return False
    return True
