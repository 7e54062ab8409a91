"""The deliveries in progress: at most one process of send.py for each receiver."""

import json
import logging
import os
import subprocess
import time
from contextlib import suppress
from dataclasses import asdict, dataclass

from ... import corosync
from ...shared.alerts import Event
from ...shared.contract import LAUNCH
from ..settings import Settings
from ..state import State, instance
from .refusals import Refusal
from .retries import Attempt, Schedule

_COMMAND = (LAUNCH, "events.send")
_STUCK = 45  # seconds; send.py gives up earlier, unless it hangs in the resolver


@dataclass
class _Delivery:
    process: "subprocess.Popen[bytes]"
    schedule: Schedule
    attempt: Attempt
    started: float


class Courier:
    """The processes.  `now` is the time of the monotonic clock."""

    def __init__(self, settings: Settings) -> None:
        self._running: dict[str, _Delivery] = {}
        self._schedules = {
            receiver.id: Schedule(receiver, is_known=False) for receiver in settings.by_id.values()
        }

    @property
    def is_busy(self) -> bool:
        return bool(self._running)

    @property
    def errors(self) -> dict[str, str]:
        """Why a receiver lacks messages, by its id, as far as this node knows; empty: it has all."""
        errors = {name: schedule.error for name, schedule in self._schedules.items() if schedule.is_known}
        if "heartbeat" not in self._schedules:
            errors["heartbeat"] = ""
        return errors

    def configure(self, settings: Settings) -> None:
        """Follow the settings.  A receiver that has changed starts without its failures."""
        schedules = {}
        for name, receiver in settings.by_id.items():
            schedule = self._schedules.get(name)
            if schedule is None or schedule.receiver != receiver:
                schedule = Schedule(receiver, is_known=True)
            schedules[name] = schedule
        self._schedules = schedules

    def clear(self, receiver_id: str) -> None:
        """End the pauses and the error of a receiver, since it has accepted a test."""
        if schedule := self._schedules.get(receiver_id):
            self._schedules[receiver_id] = Schedule(schedule.receiver, is_known=True)

    def take_over(self) -> None:
        """Forget earlier outcomes, since another node has been the sender."""
        for name, schedule in self._schedules.items():
            self._schedules[name] = Schedule(schedule.receiver, is_known=False)

    def start(self, state: State, now: float) -> None:
        """Start the deliveries that are due."""
        for name, schedule in self._schedules.items():
            if name not in self._running and (attempt := schedule.next_attempt(state, now)):
                self._start(schedule, attempt, now)

    def _start(self, schedule: Schedule, attempt: Attempt, now: float) -> None:
        job = {"cluster": corosync.cluster_name(), "receiver": asdict(schedule.receiver), **asdict(attempt)}
        try:
            process = subprocess.Popen(_COMMAND, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        except OSError as error:
            refusal = Refusal("unavailable", f"its delivery cannot start: {error.strerror}")
            schedule.record(attempt, [refusal], now)
            return
        assert process.stdin
        with suppress(BrokenPipeError), process.stdin:
            process.stdin.write(json.dumps(job).encode())
        self._running[schedule.receiver.id] = _Delivery(process, schedule, attempt, now)

    def collect(self, now: float) -> tuple[list[str], list[Event]]:
        """The keys of the messages that are done since the last call, and events for those set aside."""
        done = []
        events = []
        for name, delivery in list(self._running.items()):
            if delivery.process.poll() is None:
                if now - delivery.started > _STUCK:
                    delivery.process.kill()
                continue
            del self._running[name]

            refusals = _refusals(delivery.process)
            _log(delivery, refusals)
            progress = delivery.schedule.record(delivery.attempt, refusals, now)
            done += progress.done
            if message := delivery.attempt.message:
                events += [_undelivered(name, message.text, reason) for reason in progress.set_aside]
        return done, events


def _refusals(process: "subprocess.Popen[bytes]") -> list[Refusal]:
    """The result of a process that has ended."""
    assert process.stdout
    with process.stdout:
        output = process.stdout.read()
    if not process.returncode:
        return []
    try:
        return [instance(Refusal, values) for values in json.loads(output)]
    except (ValueError, TypeError):
        return [Refusal("unavailable", f"its delivery ended with {process.returncode}")]


def _log(delivery: _Delivery, refusals: list[Refusal]) -> None:
    name = delivery.schedule.receiver.id
    for refusal in refusals:
        if refusal.reason not in delivery.schedule.error:
            logging.warning("cannot send to %s: %s", name, refusal.reason)
    if delivery.attempt.message and not refusals:
        logging.info("sent to %s: %s", name, delivery.attempt.message.text)


def _undelivered(receiver_id: str, text: str, reason: str) -> Event:
    detail = f"{reason}; the message was: {text}"
    return Event(time.time(), "undelivered", receiver_id, "warning", detail=detail, id=os.urandom(6).hex())
