"""Writes the files that shared/logs.py describes, and keeps them within their share of the disk.

Each log has its own files, and the largest log gives way first.  So a service that floods its log pushes out
only its own lines, which the journal cannot do.
"""

import os
import time
from collections import defaultdict
from collections.abc import Iterable
from contextlib import suppress
from glob import glob
from typing import NamedTuple

from .. import files
from ..shared.logs import FOLDER

KEPT_DAYS = 90
_DAY = 86400  # seconds
_SEGMENT_AGE = 7 * _DAY
# All in bytes.
_SEGMENT_SIZE = 1 << 20
_LARGEST_SHARE = 2 << 30
_BETWEEN_PRUNINGS = 16 << 20


class Segment(NamedTuple):
    path: str
    size: int
    changed: float


def segments(pattern: str) -> list[Segment]:
    """The files that match a pattern of glob(7), those of each log from its oldest to its newest."""
    found = []
    for path in sorted(glob(pattern)):
        with suppress(FileNotFoundError):  # another process prunes, too
            status = os.stat(path)
            found.append(Segment(path, status.st_size, status.st_mtime))
    return found


def surplus(found: Iterable[Segment], limit: int, now: float) -> list[str]:
    """The files to delete: those that are too old, and beyond the limit the oldest of the largest logs.

    The newest file of a log, which is being written, goes only by its age.
    """
    doomed = []
    logs = defaultdict(list)
    for segment in found:
        if now - segment.changed > KEPT_DAYS * _DAY:
            doomed.append(segment.path)
        else:
            logs[os.path.dirname(segment.path)].append(segment)

    sizes = {log: sum(segment.size for segment in kept) for log, kept in logs.items()}
    while sum(sizes.values()) > limit:
        largest = max((log for log in logs if len(logs[log]) > 1), key=lambda log: sizes[log], default=None)
        if largest is None:
            break
        oldest = logs[largest].pop(0)
        sizes[largest] -= oldest.size
        doomed.append(oldest.path)
    return doomed


class Store:
    """The logs of one node, on this machine.  A segment's name is LOG/SEGMENT.  Methods raise OSError."""

    def __init__(self, node: str, root: str = FOLDER) -> None:
        self.folder = f"{root}/{node}"
        self._root = root
        self._unpruned = 0
        os.makedirs(root, mode=0o700, exist_ok=True)

    def size(self, name: str) -> int:
        """The length of a segment; 0 if it is missing."""
        try:
            return os.path.getsize(f"{self.folder}/{name}")
        except FileNotFoundError:
            return 0

    def write(self, name: str, offset: int, content: bytes) -> None:
        path = f"{self.folder}/{name}"
        if not offset:
            os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "wb") as file:
            file.seek(offset)
            file.write(content)

        self._unpruned += len(content)
        if self._unpruned > _BETWEEN_PRUNINGS:
            self.prune()

    def prune(self) -> None:
        """Keep the logs of all nodes within a twentieth of the disk."""
        disk = os.statvfs(self._root)
        limit = min(disk.f_blocks * disk.f_frsize // 20, _LARGEST_SHARE)
        for path in surplus(segments(f"{self._root}/*/*/*"), limit, time.time()):
            with suppress(FileNotFoundError):
                os.unlink(path)
        self._unpruned = 0


class OwnStore(Store):
    """The logs of this node.  `sizes` has the length of each segment, for the threads that copy them."""

    def __init__(self, node: str, root: str = FOLDER) -> None:
        super().__init__(node, root)
        self.sizes: dict[str, int] = {}
        # An earlier segment may end within a line, or before its copies do, so none is continued.
        self._open: dict[str, int] = {}
        self._unsynced: set[str] = set()
        self.prune()

    def append(self, log: str, lines: str) -> None:
        now = time.time_ns() // 1000
        begun = self._open.get(log, 0)
        if self.sizes.get(f"{log}/{begun}", 0) >= _SEGMENT_SIZE or now - begun > _SEGMENT_AGE * 1e6:
            begun = self._open[log] = max(now, begun + 1)

        name = f"{log}/{begun}"
        content = lines.encode(errors="replace")
        offset = self.sizes.get(name, 0)
        self.write(name, offset, content)
        self.sizes[name] = offset + len(content)
        self._unsynced.add(name)

    def sync(self) -> None:
        """Let what was appended outlive a power cut."""
        for name in self._unsynced.intersection(self.sizes):
            with suppress(FileNotFoundError), open(f"{self.folder}/{name}", "rb") as file:
                os.fsync(file.fileno())
                files.sync_parent(file.name)
        self._unsynced.clear()

    def prune(self) -> None:
        super().prune()
        found = segments(f"{self.folder}/*/*")
        self.sizes = {os.path.relpath(segment.path, self.folder): segment.size for segment in found}
