"""Finds the SQLite databases among the plain files of a volume, which need a replicated disk.

With a write-ahead log, SQLite cannot open them, since it needs shared memory.  With a journal it can, but
a copy that is already running may read the unfinished write of a lost node.
"""

import json
import math
import os
import stat
import time
from collections import deque
from collections.abc import Iterator
from contextlib import suppress
from itertools import islice

from .. import files
from ..shared.volumes import layout

# https://sqlite.org/fileformat.html
_HEADER = b"SQLite format 3\0"
_SMALLEST_PAGE = 512  # bytes
_MOST = 10
# Seconds for a search.  It begins at the top, where databases usually are.
_PATIENCE = 0.5


def known(volume: str, max_age: float) -> tuple[str, ...]:
    """Some paths in this node's replica, which was searched at most that many seconds ago."""
    top = layout.files_of(volume, layout.BRICK)
    record = f"{layout.RUNTIME}/sqlite-{volume}"
    earlier = json.loads(files.read_bytes(record) or b"[]")
    paths = [path for path in earlier if is_database(f"{top}/{path}")]
    if not paths and not (os.path.exists(record) and time.time() - os.path.getmtime(record) < max_age):
        paths = sorted(islice(search(top, _PATIENCE), _MOST))
        os.makedirs(layout.RUNTIME, exist_ok=True)
        files.replace(record, json.dumps(paths).encode())
    return tuple(map(printable, paths))


def printable(path: str) -> str:
    """JSON cannot carry a name that is not UTF-8."""
    return os.fsencode(path).decode(errors="replace")


def search(top: str, seconds: float = math.inf) -> Iterator[str]:
    """The paths of the databases below a folder, as far as they are found in that time."""
    deadline = time.monotonic() + seconds
    folders = deque([top])
    while folders:
        with suppress(OSError), os.scandir(folders.popleft()) as entries:
            for entry in entries:
                if time.monotonic() >= deadline:
                    return
                if entry.is_dir(follow_symlinks=False):
                    folders.append(entry.path)
                elif is_database(entry.path):
                    yield os.path.relpath(entry.path, top)


def is_database(path: str) -> bool:
    """A file without a permission to write counts as a document, such as a backup."""
    try:
        status = os.lstat(path)
        if not (stat.S_ISREG(status.st_mode) and status.st_mode & 0o222) or status.st_size % _SMALLEST_PAGE:
            return False
        with open(os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb", buffering=0) as file:
            return file.read(len(_HEADER)) == _HEADER
    except OSError:
        return False
