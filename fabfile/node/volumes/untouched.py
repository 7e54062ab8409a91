"""A mark which proves that nothing has started on a volume while its files were copied.

Commands of `service.run` take no lock of the cluster, so they may start at any time and on any node.  They
remove the mark instead of waiting for it, so that one which an interrupted copy has left blocks nothing.
"""

import os
from collections.abc import Iterator
from contextlib import contextmanager

from .. import files, locks
from ..shared.volumes import layout


def mark(volume: str) -> None:
    with open(_mark_file(volume), "wb"):
        pass


def unmark(volume: str) -> None:
    """If the copy is replacing the files at this moment, wait for that."""
    if os.path.exists(_mark_file(volume)):
        with locks.held(_lock_file(volume)):
            files.remove(_mark_file(volume))


@contextmanager
def checked(volume: str) -> Iterator[bool]:
    """Yields whether a volume still has its mark.  If so, nothing starts on it within the block."""
    with locks.held(_lock_file(volume)):
        yield os.path.exists(_mark_file(volume))
        files.remove(_mark_file(volume))


def _mark_file(volume: str) -> str:
    return f"{layout.home(volume)}/untouched"


def _lock_file(volume: str) -> str:
    return f"{layout.home(volume)}/untouched.lock"
