"""Waiting for a condition.  The resource agent imports this file, so it imports little."""

import time
from collections.abc import Callable


def wait_until(condition: Callable[[], object], *, poll: float, timeout: float = float("inf")) -> bool:
    """Test a condition every `poll` seconds, and at least once.  Returns whether it held within `timeout`."""
    deadline = time.monotonic() + timeout
    while not condition():
        if time.monotonic() >= deadline:
            return False
        time.sleep(poll)
    return True
