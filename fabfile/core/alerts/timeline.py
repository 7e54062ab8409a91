"""The events of a cluster, as the nodes keep them."""

import json
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Final, Literal

import msgspec

from ...node.shared.alerts import Event
from ..look import Question
from ..result import Result
from ..templates import script

Severity = Literal["info", "warning", "critical"]

_SENTENCES: Final = {
    "node-lost": "{subject} was lost",
    "node-left": "{subject} left the cluster",
    "node-joined": "{subject} joined the cluster",
    "node-fenced": "{subject} was fenced",
    "node-restarted": "{subject} restarted after a crash or a power failure",
    "fencing-failed": "{subject} could not be fenced",
    "quorum-lost": "the cluster lost its quorum",
    "quorum-regained": "the cluster has quorum again",
    "service-started": "{subject} started on {node}",
    "service-stopped": "{subject} stopped on {node}",
    "service-failed": "{subject} failed on {node}",
    "service-moved": "{subject} moved from {former} to {node}",
    "database-failover": "{subject} failed over from {former} to {node}",
    "database-switchover": "{subject} switched over from {former} to {node}",
    "replica-repaired": "the replica of the volumes on {subject} was repaired",
    "deployment": "deployment of {subject}",
    "command": "{user} ran {subject}",
    "alert": "alert",
    "resolved": "resolved",
    "undelivered": "a message for {subject} was set aside",
}


@dataclass(frozen=True, kw_only=True)
class TimelineEvent(Event):
    """An event with its `text`: a sentence that is derived from the other fields."""

    id: str = field()  # without the default: a stored event has one
    severity: Severity = "info"
    text: str = ""

    def __post_init__(self) -> None:
        # Nodes may run a later version, which knows more kinds.
        template = _SENTENCES.get(self.kind, "{subject}: {kind}")
        sentence = template.format_map(vars(self))
        object.__setattr__(self, "text", f"{sentence}: {self.detail}" if self.detail else sentence)


def question(since: float | None = None, *, last: int = 0) -> Question[list[TimelineEvent] | None]:
    """A node's events of the last `since` seconds; None if it keeps no timeline.

    `last`: only among that many events that it has stored last, which need not be the latest ones.
    """
    seconds = "" if since is None else f"{since:.3f}"
    return Question(script("alerts/timeline.sh", seconds=seconds, lines=last or "+1"), parse)


def parse(result: Result) -> list[TimelineEvent] | None:
    """The output of timeline.sh, without the lines that a power cut has damaged."""
    head, *lines = result.out.split("\n")
    if head != "timeline":
        return None
    events = []
    for line in lines:
        try:
            events.append(msgspec.convert(json.loads(line), TimelineEvent))
        except ValueError:
            continue
    return events


def merged(timelines: Iterable[Iterable[TimelineEvent]]) -> list[TimelineEvent]:
    """The events of several nodes, each once, oldest first."""
    by_id = {}
    for timeline in timelines:
        for event in timeline:
            by_id[event.id] = event
    return sorted(by_id.values(), key=lambda event: event.time)
