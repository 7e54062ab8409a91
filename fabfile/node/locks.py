"""Files for flock(2).  Whoever can open one can hold its lock, so they are private."""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from fcntl import LOCK_EX, LOCK_NB, LOCK_SH, flock

_PRIVATE = 0o600


@contextmanager
def held(path: str, *, waits: bool = True, shared: bool = False) -> Iterator[None]:
    """Hold the exclusive or the `shared` lock of a file, which is created if it is missing.

    Without `waits`, it raises BlockingIOError if another process has the lock.
    """
    descriptor = os.open(path, os.O_CREAT | os.O_RDONLY, _PRIVATE)
    try:
        os.fchmod(descriptor, _PRIVATE)  # an earlier version may have created it
        flock(descriptor, (LOCK_SH if shared else LOCK_EX) | (0 if waits else LOCK_NB))
        yield
    finally:
        os.close(descriptor)
