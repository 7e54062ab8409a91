"""Waiting for changes in folders: inotify(7)."""

import ctypes
import os
import select
import time
from contextlib import suppress

ATTRIBUTES = 0x04
WRITTEN = 0x08
MOVED_AWAY = 0x40
MOVED_HERE = 0x80
CREATED = 0x100
DELETED = 0x200

_BUFFER = 1 << 20  # bytes
_POLL_INTERVAL = 0.1  # seconds, for a folder that cannot be watched


class Watch:
    """Its `descriptor` is readable for select() after one of the events; -1 if the user has none left."""

    def __init__(self, events: int) -> None:
        self._events = events
        self._library = ctypes.CDLL(None, use_errno=True)
        self.descriptor: int = self._library.inotify_init1(os.O_NONBLOCK | os.O_CLOEXEC)

    def add(self, folder: str) -> bool:
        """Watch a folder, which may be watched already.  Returns whether that is possible."""
        return bool(self._library.inotify_add_watch(self.descriptor, os.fsencode(folder), self._events) >= 0)

    def clear(self) -> None:
        """Forget the events so far."""
        with suppress(OSError):
            os.read(self.descriptor, _BUFFER)

    def wait(self, folder: str, seconds: float) -> None:
        """Wait for an event in a folder, which may have been replaced.  May return without one."""
        seconds = max(seconds, 0)
        if self.add(folder):
            select.select([self.descriptor], [], [], seconds)
            self.clear()
        else:
            time.sleep(min(seconds, _POLL_INTERVAL))
