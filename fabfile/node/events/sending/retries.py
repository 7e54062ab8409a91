"""What to send to a receiver next, and when to try again after a refusal.  No side effects.

Times are those of the monotonic clock, in seconds.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from ...shared.alerts import Receiver
from .. import review
from ..state import Message, State, instance
from .refusals import Cause, Refusal

_INTERVAL = 60  # between two heartbeats, or two reminders
# The pause after each failed attempt in a row; the last one is repeated.
_PAUSES: dict[Cause, tuple[int, ...]] = {
    "unavailable": (1, 2, 4, 8, 15, 30, 60),
    "denied": (60, 120, 300, 900),  # servers lock an account after many wrong passwords
    "unanswered": (60, 300, 900, 3600),  # each attempt may arrive, so there are no more than these
}
_LONGEST_RETRY_AFTER = 3600

_RECEIVER = ""


@dataclass(frozen=True)
class Attempt:
    """One delivery; with neither a message nor reminders, a heartbeat.

    recipients  the mail addresses that get the message this time
    reminders   the messages of all open incidents, which Alertmanager needs again and again
    """

    message: Message | None = None
    recipients: Sequence[str] = ()
    reminders: Sequence[Message] = ()


def attempt_from_json(values: dict[str, Any]) -> Attempt:
    """The reverse of asdict().  During an upgrade, the monitor may be older and give only a message."""
    return Attempt(
        message=instance(Message, values["message"]) if values["message"] else None,
        recipients=values.get("recipients", ()),
        reminders=[instance(Message, reminder) for reminder in values.get("reminders", ())],
    )


@dataclass
class Progress:
    """The result of an attempt.

    done       the keys of the messages, or of their recipients, that need no further attempt
    set_aside  the reasons for those of them that have not arrived
    """

    done: list[str] = field(default_factory=list)
    set_aside: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class _Obstacle:
    """The last refusal of a receiver, a recipient or a message: `failures` in a row had its cause."""

    refusal: Refusal
    failures: int = 1
    until: float = 0


class Schedule:
    """The attempts for one receiver.

    An obstacle holds up only what it concerns: the whole receiver, one recipient, or the messages of one
    incident.  `is_known`: its `error` counts, which it does not before a new sender's first attempt.
    """

    def __init__(self, receiver: Receiver, *, is_known: bool) -> None:
        self.receiver = receiver
        self.is_known = is_known
        # By _RECEIVER, a mail address, or the key of a message.
        self._obstacles: dict[str, _Obstacle] = {}
        self._repeat_at = 0.0

    @property
    def error(self) -> str:
        """Why messages wait or were set aside; empty if none are."""
        reasons = [obstacle.refusal.reason for obstacle in self._obstacles.values()]
        return "; ".join(dict.fromkeys(reasons))

    def next_attempt(self, state: State, now: float) -> Attempt | None:
        """The attempt that is due, if any."""
        waiting = [message for message in state.outbox if message.receiver == self.receiver.id]
        present = {_RECEIVER, *self.receiver.mail, *(message.key for message in waiting)}
        self._obstacles = {key: obstacle for key, obstacle in self._obstacles.items() if key in present}
        if self._is_held(_RECEIVER, now):
            return None

        held_incidents = {message.id for message in waiting if self._is_held(message.key, now)}
        for message in waiting:
            recipients = [address for address in self._unserved(message) if not self._is_held(address, now)]
            if message.id not in held_incidents and (recipients or not self.receiver.mail):
                return Attempt(message, recipients)
        return self._repetition(state) if now >= self._repeat_at else None

    def _repetition(self, state: State) -> Attempt | None:
        if self.receiver.kind == "heartbeat":
            return Attempt() if state.quorate else None
        if self.receiver.format != "alertmanager" or not state.incidents:
            return None
        reminders = [review.firing(incident, self.receiver.id) for incident in state.incidents.values()]
        return Attempt(reminders=reminders)

    def record(self, attempt: Attempt, refusals: Sequence[Refusal], now: float) -> Progress:
        """Note the outcome of an attempt."""
        self.is_known = True
        message = attempt.message
        if message is None:
            self._record_repetition(refusals, now)
            return Progress()
        if refusals and not refusals[0].recipient:
            return self._record_refusal(message, refusals[0], now)

        self._obstacles.pop(_RECEIVER, None)
        self._obstacles.pop(message.key, None)
        progress = self._record_recipients(message, attempt.recipients, refusals, now)
        if len(progress.done) == len(self._unserved(message)):
            progress.done = [message.key]
        return progress

    def _record_repetition(self, refusals: Sequence[Refusal], now: float) -> None:
        if refusals:
            # Whatever the cause: its end must be noticed before the outside monitor or the alerts expire.
            self._hold(_RECEIVER, Refusal("unavailable", refusals[0].reason, refusals[0].retry_after), now)
        else:
            self._obstacles.pop(_RECEIVER, None)
            self._repeat_at = now + _INTERVAL

    def _record_refusal(self, message: Message, refusal: Refusal, now: float) -> Progress:
        if refusal.cause in ("unavailable", "denied"):
            self._hold(_RECEIVER, refusal, now)
            return Progress()
        if refusal.cause == "unanswered" and self._failures(message.key, refusal) <= len(
            _PAUSES["unanswered"]
        ):
            self._hold(message.key, refusal, now)
            return Progress()

        self._obstacles.pop(message.key, None)
        self._obstacles[_RECEIVER] = _Obstacle(refusal)
        return Progress([message.key], [refusal.reason])

    def _record_recipients(
        self, message: Message, recipients: Sequence[str], refusals: Sequence[Refusal], now: float
    ) -> Progress:
        progress = Progress()
        by_recipient = {refusal.recipient: refusal for refusal in refusals}
        for address in recipients:
            refusal = by_recipient.get(address)
            if refusal is None:
                self._obstacles.pop(address, None)
            elif refusal.cause == "rejected":
                self._obstacles[address] = _Obstacle(refusal)
                progress.set_aside.append(refusal.reason)
            else:
                self._hold(address, refusal, now)
                continue
            progress.done.append(message.key_for(address))
        return progress

    def _unserved(self, message: Message) -> list[str]:
        """The addresses that lack a message; all of them if the list was shortened to those that have it."""
        unserved = [address for address in self.receiver.mail if address not in message.served]
        return unserved or self.receiver.mail

    def _failures(self, key: str, refusal: Refusal) -> int:
        """The number of failures in a row, including this one."""
        earlier = self._obstacles.get(key)
        return earlier.failures + 1 if earlier and earlier.refusal.cause == refusal.cause else 1

    def _hold(self, key: str, refusal: Refusal, now: float) -> None:
        failures = self._failures(key, refusal)
        pauses = _PAUSES[refusal.cause]
        pause = pauses[min(failures, len(pauses)) - 1]
        requested = min(refusal.retry_after, _LONGEST_RETRY_AFTER)
        self._obstacles[key] = _Obstacle(refusal, failures, now + max(pause, requested))

    def _is_held(self, key: str, now: float) -> bool:
        return key in self._obstacles and now < self._obstacles[key].until
