"""The deliveries in progress: one process of send.py for each receiver, so its messages stay in order."""

import json
import logging
import subprocess
import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass

from .. import corosync
from .settings import Receiver, Settings
from .state import Message

_COMMAND = ("/usr/lib/sirikata-cluster/launch", "events.send")
# All in seconds.
_HEARTBEAT = 60
_LONGEST_PAUSE = 10
_STUCK = 45  # send.py gives up earlier, unless it hangs in the resolver


@dataclass
class _Delivery:
    process: "subprocess.Popen[bytes]"
    message: Message | None
    started: float


class Courier:
    """`errors` has the outcome of the last attempt by the id of a receiver; empty: success."""

    def __init__(self) -> None:
        self.errors: dict[str, str] = {}
        self._running: dict[str, _Delivery] = {}
        self._pauses: dict[str, float] = {}
        self._not_before: dict[str, float] = {}

    @property
    def is_busy(self) -> bool:
        return bool(self._running)

    def reset(self) -> None:
        """Forget earlier failures, since the settings have changed or another node has been the sender."""
        self.errors = {}
        self._pauses = {}
        self._not_before = {}

    def start(self, settings: Settings, outbox: Sequence[Message], *, is_alive: bool) -> None:
        """Start the deliveries that are due; `is_alive`: the cluster deserves a heartbeat."""
        for receiver in settings.receivers:
            if first := next((message for message in outbox if message.receiver == receiver.id), None):
                self._start(receiver, first)
        if settings.heartbeat is None:
            self.errors["heartbeat"] = ""
        elif is_alive:
            self._start(settings.heartbeat, None)

    def _start(self, receiver: Receiver, message: Message | None) -> None:
        if receiver.id in self._running or time.monotonic() < self._not_before.get(receiver.id, 0):
            return
        job = {
            "cluster": corosync.cluster_name(),
            "receiver": asdict(receiver),
            "message": asdict(message) if message else None,
        }
        try:
            process = subprocess.Popen(_COMMAND, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        except OSError as error:
            self._note(receiver.id, f"its delivery cannot start: {error.strerror}")
            return
        assert process.stdin
        with suppress(BrokenPipeError), process.stdin:
            process.stdin.write(json.dumps(job).encode())
        self._running[receiver.id] = _Delivery(process, message, time.monotonic())

    def collect(self) -> list[str]:
        """The keys of the messages that have arrived since the last call."""
        sent = []
        for receiver, delivery in list(self._running.items()):
            process = delivery.process
            if process.poll() is None:
                if time.monotonic() - delivery.started > _STUCK:
                    process.kill()
                continue
            del self._running[receiver]
            assert process.stdout
            with process.stdout:
                reason = process.stdout.read().decode(errors="replace")

            if process.returncode:
                self._note(receiver, reason or f"its delivery ended with {process.returncode}")
                continue
            self._note(receiver, "")
            if delivery.message:
                sent.append(delivery.message.key)
                logging.info("sent to %s: %s", receiver, delivery.message.text)
            else:
                self._not_before[receiver] = delivery.started + _HEARTBEAT
        return sent

    def _note(self, receiver: str, error: str) -> None:
        if error and error != self.errors.get(receiver):
            logging.warning("cannot send to %s: %s", receiver, error)
        self.errors[receiver] = error
        pause = min(2 * self._pauses.get(receiver, 0) or 1, _LONGEST_PAUSE) if error else 0
        self._pauses[receiver] = pause
        self._not_before[receiver] = time.monotonic() + pause
