"""Files for flock(2).  Whoever can open one can hold its lock, so they are private."""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from fcntl import LOCK_EX, flock

_PRIVATE = 0o600


@contextmanager
def held(path: str) -> Iterator[None]:
    """Wait for the exclusive lock of a file, which is created if it is missing."""
    descriptor = os.open(path, os.O_CREAT | os.O_RDONLY, _PRIVATE)
    try:
        os.fchmod(descriptor, _PRIVATE)  # an earlier version may have created it
        flock(descriptor, LOCK_EX)
        yield
    finally:
        os.close(descriptor)
