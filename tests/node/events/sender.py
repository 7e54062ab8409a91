"""The sending part of a monitor, with real deliveries and a clock that the test advances."""

import time
from dataclasses import asdict

from fabfile.node.events.incidents import rules
from fabfile.node.events.review import Review
from fabfile.node.events.sending.courier import Courier
from fabfile.node.events.settings import Settings
from fabfile.node.events.state import State, from_json
from fabfile.node.events.status import Status
from fabfile.node.shared.alerts import Event, Receiver


class Sender:
    """It has one receiver.  `clock_error`: the seconds by which its clock is ahead of the receiver's."""

    def __init__(self, receiver: Receiver, clock_error: float = 0) -> None:
        self.settings = Settings(receivers=(receiver,))
        self.courier = Courier(self.settings)
        self.state = State()
        self.events: list[Event] = []
        self.clock_error = clock_error
        self._now = 0.0
        self._sent: list[str] = []

    def announce(self, subject: str) -> None:
        self._review().announce("node", subject, "critical", f"{subject} was lost")
        self.wait(0)

    def resolve(self, subject: str) -> None:
        self._review().resolve("node", subject, f"{subject} is back")
        self.wait(0)

    def wait(self, seconds: int) -> None:
        """Make the deliveries that are due, now and after each second."""
        self._deliver()
        for _ in range(seconds):
            self._now += 1
            self._deliver()

    def die(self) -> None:
        """Let another node continue, which has only the shared state."""
        self.courier = Courier(self.settings)
        self.state = from_json(asdict(self.state))
        self._sent = []

    def _review(self) -> Review:
        return Review(self.state, Status({}, {}, ""), time.time() + self.clock_error, {}, {})

    def _deliver(self) -> None:
        while True:
            self.state = rules.with_outbox(
                self.state, list(self.settings.by_id), self._sent, self.courier.errors
            )
            self.courier.start(self.state, self._now)
            if not self.courier.is_busy:
                return
            while self.courier.is_busy:
                time.sleep(0.01)
                sent, events = self.courier.collect(self._now)
                self._sent += sent
                self.events += events
