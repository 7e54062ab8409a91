"""This node's copy of all that the monitors share, and the messages that keep the copies equal.

A message is a JSON object with some of these keys:

    greeting  sent after every join: the state, and the summary of the timeline
    report    the Report of its node
    settings  the text of the settings
    notices   times by notice
    events    lines of the timeline
    change    of the sender: the next state, and its events
    sent      the keys of messages, or of their recipients, that need no further attempt
"""

import json
import logging
import time
from collections import deque
from dataclasses import asdict
from typing import Any

from ...shared.alerts import Event
from .. import settings, state
from ..review import HAS_QUORUM, Report
from .disk import Disk, tolerating_errors
from .group import Delivery, Membership
from .peers import Peers, report_from_json
from .timeline import from_line

_NOTICE_AGE = 600  # seconds
_REMEMBERED = 1000
# The events in one message, so that a long timeline does not hold up the messages of Pacemaker.
_CHUNK = 100


class Replica:
    """The copy.

    backlog      lines of the timeline that another node lacks
    is_pending   this node has sent a change, which counts only when it comes back
    news         when something last happened that calls for a review, by the monotonic clock
    """

    def __init__(self, disk: Disk) -> None:
        self.disk = disk
        self.state = disk.state()
        self.settings = settings.read()
        self.peers = Peers()
        self.notices: dict[str, float] = {}
        self.sent: deque[str] = deque(maxlen=_REMEMBERED)
        self.backlog: list[str] = []
        self.is_pending = False
        self.news = 0.0

    def disconnect(self) -> None:
        self.peers = Peers()
        self.backlog = []
        self.is_pending = False

    def greeting(self, report: Report) -> dict[str, object]:
        return {
            "greeting": {"state": asdict(self.state), "summary": self.disk.timeline.summary()},
            "report": asdict(report),
            "settings": self.settings.text,
            "sent": [message.key for message in self.state.outbox if message.key in self.sent],
        }

    def next_chunk(self) -> list[str]:
        chunk = self.backlog[:_CHUNK]
        del self.backlog[:_CHUNK]
        return chunk

    def change(self, membership: Membership) -> None:
        self.peers.change(membership.members, has_joiners=membership.has_joiners)
        self.news = time.monotonic()

    def receive(self, delivery: Delivery, own: int) -> None:
        """Apply a message; `own` is this node's id."""
        try:
            self._apply(json.loads(delivery.content), delivery.member, own)
        except (ValueError, KeyError, TypeError, AttributeError) as error:
            logging.warning("cannot read a message of the node with the id %s: %r", delivery.member, error)

    def _apply(self, content: dict[str, Any], member: int, own: int) -> None:
        self.sent.extend(key for key in content.get("sent", ()) if key not in self.sent)
        self._record(content.get("events", ()))
        if "report" in content:
            self.peers.hear(member, report_from_json(content["report"]), is_greeting="greeting" in content)
            self.news = time.monotonic()
        if "notices" in content:
            self._note(content["notices"])
        if "settings" in content:
            self._adopt(settings.parse(content["settings"]))

        if greeting := content.get("greeting"):
            self._merge(state.from_json(greeting["state"]))
            if self.peers.supplier(member) == own:
                lines = self.disk.timeline.lines_of(self.disk.timeline.differing_days(greeting["summary"]))
                self.backlog = list(dict.fromkeys([*self.backlog, *lines]))

        if change := content.get("change"):
            self.is_pending = self.is_pending and member != own
            proposed = state.from_json(change["state"])
            if proposed.rank > self.state.rank:
                self._record(change["events"])
                self._save(proposed)

    def _merge(self, other: state.State) -> None:
        if incident := state.abandoned(self.state, other):
            # Every node records them, so their ids follow from the incident.
            regained = Event(time.time(), "quorum-regained", "cluster", id=f"{incident.id}-regained")
            resolved = Event(
                time.time(), "resolved", "cluster", detail=HAS_QUORUM, id=f"{incident.id}-resolved"
            )
            self.disk.record([regained, resolved])
        self._save(state.merged(self.state, other))

    def _note(self, notices: dict[str, float]) -> None:
        oldest = time.time() - _NOTICE_AGE
        self.notices = {notice: noticed for notice, noticed in self.notices.items() if noticed > oldest}
        for notice, noticed in notices.items():
            self.notices[notice] = max(noticed, self.notices.get(notice, 0))
        self.news = time.monotonic()

    def _adopt(self, offered: settings.Settings) -> None:
        # The file may be newer than what was read of it.
        if offered.serial > max(self.settings.serial, settings.read().serial):
            self.settings = offered
            with tolerating_errors():
                settings.write(offered)

    def _record(self, lines: list[str]) -> None:
        self.disk.record([event for event in map(from_line, lines) if event])

    def _save(self, new: state.State) -> None:
        if new != self.state:
            self.state = new
            self.disk.save(new)
