"""What the monitor keeps across reboots.  A full disk must not keep it from reporting that."""

import json
import logging
import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import asdict

from ... import files
from ...shared.alerts import Event
from ..state import State, from_json
from .timeline import Timeline

FOLDER = "/var/lib/sirikata-cluster/events"
TIMELINE = "timeline.jsonl"


@contextmanager
def tolerating_errors() -> Iterator[None]:
    try:
        yield
    except OSError as error:
        logging.warning("cannot write: %s", error)


class Disk:
    """The files.  `boot` is the id of this boot; `crashed`: the one before did not end with a shutdown."""

    def __init__(self, folder: str = FOLDER) -> None:
        self._state = f"{folder}/state.json"
        self._running = f"{folder}/running"
        self.timeline = Timeline(f"{folder}/{TIMELINE}")
        self.boot = files.read_text("/proc/sys/kernel/random/boot_id").strip()
        self.crashed = files.read_text(self._running) not in ("", self.boot)
        with tolerating_errors():
            os.makedirs(folder, mode=0o700, exist_ok=True)
            files.replace(self._running, self.boot.encode())

    def state(self) -> State:
        """The saved state; an empty one if it is damaged, since the other nodes have it, too."""
        try:
            return from_json(json.loads(files.read_bytes(self._state)))
        except (ValueError, KeyError, TypeError, AttributeError):
            return State()

    def save(self, state: State) -> None:
        with tolerating_errors():
            files.replace(self._state, json.dumps(asdict(state)).encode(), 0o600)

    def record(self, events: Sequence[Event]) -> None:
        with tolerating_errors():
            self.timeline.add(events)

    def close(self) -> None:
        with tolerating_errors():
            files.remove(self._running)
