"""One review of the cluster: the facts that the rules read, and the events and incidents that they add."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from ..shared.alerts import Event
from ..shared.messages import Danger
from .state import QUORUM, Incident, Message, State
from .status import Status

HAS_QUORUM = "the cluster has quorum again"
_CLOSED = 20


@dataclass(frozen=True)
class Report:
    """What a monitor tells the others about its node.

    ready    its Pacemaker answers, so it can be the sender
    boot     the id of its boot; `crashed`: the boot before did not end with a shutdown
    dangers  None until its first check has ended
    objects  of the Sirikata spaces and object hosts that it runs, by service
    scenes   the objects that those hosts had to load at their starts
    units    the services that have processes on it, and the jobs that have their timer; None if unknown
    """

    node: str
    ready: bool = True
    boot: str = ""
    crashed: bool = False
    dangers: tuple[Danger, ...] | None = ()
    objects: dict[str, int] = field(default_factory=dict)
    scenes: dict[str, int] = field(default_factory=dict)
    units: list[str] | None = None


@dataclass
class Review:
    """The facts, and the state that the rules change.

    reports  of the nodes whose monitors this one hears, by name
    notices  the times of recent occurrences, which a status lacks: see spool.py
    """

    state: State
    status: Status
    now: float
    reports: Mapping[str, Report]
    notices: Mapping[str, float]
    events: list[Event] = field(default_factory=list)
    suspected: set[str] = field(default_factory=set)

    def noticed(self, notice: str, *, within: float) -> float:
        """The time of a notice of the last seconds; without one, the present time."""
        time = self.notices.get(notice, 0)
        return time if 0 <= self.now - time <= within else self.now

    def persists(self, condition: str, seconds: float) -> bool:
        """Whether a condition, which holds now, has held in every review for that long."""
        self.suspected.add(condition)
        return self.now - self.state.suspicions.setdefault(condition, self.now) >= seconds

    def is_open(self, kind: str, subject: str) -> bool:
        return f"{kind} {subject}" in self.state.incidents

    def announce(self, kind: str, subject: str, severity: str, text: str, down: Sequence[str] = ()) -> None:
        """Open an incident, unless it is open."""
        if self.is_open(kind, subject):
            return
        incident_id = f"{kind}-{subject.replace(' ', '-')}-{int(self.now * 1000)}"
        incident = Incident(incident_id, kind, subject, severity, text, self.now, list(down))
        self.state.incidents[f"{kind} {subject}"] = incident
        self.events.append(Event(self.now, "alert", subject, severity, detail=text))

    def resolve(self, kind: str, subject: str, text: str) -> None:
        """Close an incident, if it is open, and tell the receivers that know of it."""
        incident = self.state.incidents.pop(f"{kind} {subject}", None)
        if incident is None:
            return
        self.events.append(Event(self.now, "resolved", subject, detail=text))
        for receiver in incident.told:
            self.state.outbox.append(message(incident, receiver, "resolved", text, self.now))
        if f"{kind} {subject}" == QUORUM:
            self.state.closed = [*self.state.closed, incident.id][-_CLOSED:]


def firing(incident: Incident, receiver: str) -> Message:
    """The message that announces an incident."""
    return message(incident, receiver, "firing", incident.text, incident.started)


def message(incident: Incident, receiver: str, status: str, text: str, time: float) -> Message:
    return Message(
        receiver=receiver,
        id=incident.id,
        status=status,
        kind=incident.kind,
        subject=incident.subject,
        severity=incident.severity,
        text=text,
        started=incident.started,
        time=time,
    )


def listed(names: Sequence[str]) -> str:
    """The first five names, and the number of the others."""
    return ", ".join(names[:5]) + (f" and {len(names) - 5} more" if len(names) > 5 else "")
