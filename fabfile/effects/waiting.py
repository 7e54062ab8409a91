"""Waiting for something that is about to happen, without looking too often."""

import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

POLL = 0.2  # seconds between two looks
# Set while an interrupted command waits for its threads to end.
_ending = threading.Event()


def wait_until[T](
    condition: Callable[[], T | None], *, timeout: float, poll: float = POLL, longest: float = 0
) -> T | None:
    """Call `condition` every `poll` seconds until it returns something true; ever less often up to `longest`.

    Returns that, or None when `timeout` seconds have passed, or once all waits end: see ending().
    """
    deadline = time.monotonic() + timeout
    while not (found := condition()):
        if time.monotonic() >= deadline or _ending.wait(poll):
            return None
        poll = max(poll, min(poll * 1.4, longest))
    return found


@contextmanager
def ending() -> Iterator[None]:
    """Within the block the waits of all threads end at once, as is right after Ctrl-C."""
    _ending.set()
    try:
        yield
    finally:
        _ending.clear()


class Cached[T]:
    """A value that many threads share: `fetch` is called again when it is `max_age` seconds old."""

    def __init__(self, fetch: Callable[[], T], *, max_age: float) -> None:
        self._fetch, self._max_age = fetch, max_age
        self._lock, self._values, self._fetched = threading.Lock(), list[T](), 0.0

    def get(self) -> T:
        with self._lock:
            if not self._values or time.monotonic() - self._fetched >= self._max_age:
                self._values[:] = [self._fetch()]
                self._fetched = time.monotonic()
            return self._values[0]
