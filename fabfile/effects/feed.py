"""Values that are refreshed in the background, for readers who must never wait."""

import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, replace

from ..core.errors import ClusterError


@dataclass(frozen=True)
class Reading[T]:
    """The latest result of a feed.

    value  that of the last query that succeeded; None: none has yet
    time   when that query began, in seconds since 1970
    error  why the last query failed; empty: it succeeded
    """

    value: T | None = None
    time: float = 0.0
    error: str = ""


class Feed[T]:
    """A query that is repeated at most `every` so many seconds, and only while somebody reads it.

    It runs once at a time, in a thread that does not keep this process from its end.  Times are those of the
    wall clock, which also counts while this computer sleeps.  Once it `is_abandoned`, a query that still
    runs may fail in any way: Python refuses it new threads while it exits.
    """

    def __init__(
        self, query: Callable[[], T], *, every: float, is_abandoned: Callable[[], bool] = lambda: False
    ) -> None:
        self._query = query
        self._every = every
        self._is_abandoned = is_abandoned
        self._reading: Reading[T] = Reading()
        self._started = 0.0
        self._busy = threading.Lock()

    def read(self) -> Reading[T]:
        """The latest result, at once.  Starts the next query if that is due."""
        is_due = abs(time.time() - self._started) >= self._every
        if is_due and self._busy.acquire(blocking=False):
            self._started = time.time()
            threading.Thread(target=self._refresh, args=(self._started,), daemon=True).start()
        return self._reading

    def expire(self) -> None:
        """Make the next query due now."""
        self._started = 0.0

    def _refresh(self, started: float) -> None:
        try:
            self._reading = Reading(self._query(), started)
        except ClusterError as error:
            self._reading = replace(self._reading, error=str(error))
        except Exception as error:
            self._reading = replace(self._reading, error=f"unexpected {type(error).__name__}")
            if not self._is_abandoned():
                raise
        finally:
            self._busy.release()
