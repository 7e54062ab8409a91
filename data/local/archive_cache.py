"""The files of Debian's archive that machines have requested.  The servers of all clusters share them."""

import fcntl
import hashlib
import os
import shutil
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

LIMIT = 2 * 2**30  # bytes
# Seconds for which a file that can change is served again: nodes that update together share one download.
_INDEX_LIFETIME = 5


class Cache:
    """A folder of at most `limit` bytes; the least recently used files go first.  Users may delete it."""

    def __init__(self, folder: Path, limit: int = LIMIT) -> None:
        self._files = folder / "files"
        self._partial = folder / "partial"
        self._limit = limit

    def open(self, name: str, download: Callable[[Path], None]) -> BinaryIO:
        """The file with that path in the archive.  If it is missing, `download` writes it to a new folder."""
        self._files.mkdir(mode=0o700, parents=True, exist_ok=True)
        self._partial.mkdir(exist_ok=True)
        digest = hashlib.sha256(name.encode()).hexdigest()
        path = self._files / digest
        # Downloads share 256 slots, so that locks and the remains of killed servers do not accumulate.
        slot = self._partial / digest[:2]

        with open(slot.with_suffix(".lock"), "a", opener=_private) as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            with suppress(FileNotFoundError):
                if _immutable(name):
                    os.utime(path)
                    return path.open("rb")
                if abs(time.time() - path.stat().st_mtime) < _INDEX_LIFETIME:
                    return path.open("rb")
            file = _store(download, slot, path)

        self._evict()
        return file

    def _evict(self) -> None:
        """A file that is being sent is open, and stays readable."""
        entries = []
        for path in self._files.iterdir():
            with suppress(FileNotFoundError):  # another server evicts, too
                status = path.stat()
                entries.append((status.st_mtime_ns, status.st_size, path))

        total = 0
        for _, size, path in sorted(entries, reverse=True):
            total += size
            if total > self._limit:
                path.unlink(missing_ok=True)


def _store(download: Callable[[Path], None], slot: Path, path: Path) -> BinaryIO:
    """The file gets its name only when it is whole and on the disk.  Returns it open."""
    shutil.rmtree(slot, ignore_errors=True)
    slot.mkdir(mode=0o700)
    try:
        new = slot / "file"
        download(new)
        os.utime(new)
        file = new.open("rb")
        os.fsync(file)
        new.replace(path)
        return file
    finally:
        shutil.rmtree(slot, ignore_errors=True)


def _immutable(name: str) -> bool:
    return name.endswith(".deb") or "/by-hash/SHA256/" in name


def _private(path: str, flags: int) -> int:
    """Every account that can read a file can lock it."""
    return os.open(path, flags, 0o600)
