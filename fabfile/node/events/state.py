"""What the monitors of all nodes share, so that any of them can continue the work of the sender.

Times are seconds since 1970.  New fields need defaults, since nodes are updated one after the other.
"""

from copy import deepcopy
from dataclasses import dataclass, field, fields
from typing import Any, TypeVar

T = TypeVar("T")

QUORUM = "quorum cluster"
# Between the key of a message and one of its mail addresses.
TO = " to "


@dataclass
class Member:
    """A node, as it was seen last.

    status      online; missing: not yet known to be lost; lost; left: it has shut down, or has never joined
    since       when it got that status
    boot        the id of its boot, while it is online
    fenced_at   when it was fenced last
    excused     until when its loss is expected, because a person has asked to fence it
    displaced   the services and primaries that it had when it went
    fencing     the outcome for its present loss: success, failed, or empty
    lost_at     the time of a loss that has not been reported yet; else 0
    """

    status: str
    since: float
    boot: str = ""
    fenced_at: float = 0
    excused: float = 0
    displaced: list[str] = field(default_factory=list)
    fencing: str = ""
    lost_at: float = 0


@dataclass
class Place:
    """A resource, as it was seen last.

    running     whether it runs, and `since` when
    node        where it runs, or ran last; empty before its first start, and once it was stopped
    failures    how often it has failed without a long pause, last at `failed_at`
    failed_on   the node of the last failure, and its `reason`
    failed_by   the operation that has found the last failure, and its `call`
    recovering  it has not started since the last failure
    unreported  the time of a failure that has not been reported yet; else 0
    """

    kind: str
    running: bool = False
    since: float = 0
    node: str = ""
    failures: int = 0
    failed_at: float = 0
    failed_on: str = ""
    reason: str = ""
    recovering: bool = False
    unreported: float = 0
    failed_by: str = ""
    call: str = ""


@dataclass
class Incident:
    """A problem that has been announced, and is not resolved.

    down  the resources of which its text says that they do not run
    told  the ids of the receivers that have its message, or for which that waits
    """

    id: str
    kind: str
    subject: str
    severity: str
    text: str
    started: float
    down: list[str] = field(default_factory=list)
    told: list[str] = field(default_factory=list)


@dataclass
class Message:
    """A message for one receiver; `id` is that of its incident, and `status` is firing or resolved.

    served  the mail addresses that need no further attempt, while others do
    """

    receiver: str
    id: str
    status: str
    kind: str
    subject: str
    severity: str
    text: str
    started: float
    time: float
    served: list[str] = field(default_factory=list)

    @property
    def key(self) -> str:
        return f"{self.receiver} {self.id} {self.status}"

    def key_for(self, address: str) -> str:
        return f"{self.key}{TO}{address}"


@dataclass
class State:
    """The whole.

    version     the time of the last change with quorum in milliseconds, and the number of changes since
    sender      the node that has made it
    incidents   by kind and subject, with a space between them
    suspicions  since when each condition holds that counts only after some time
    failures    when each failed operation was first seen, by its key
    closed      the ids of the last incidents without quorum that were resolved
    errors      why messages wait or were set aside, by the id of a receiver
    objects     of each Sirikata space and object host, when the world was last whole
    loaded      when each object host was started, if the world has had all objects of the scenes since
    """

    version: tuple[int, int] = (0, 0)
    sender: str = ""
    quorate: bool = True
    members: dict[str, Member] = field(default_factory=dict)
    places: dict[str, Place] = field(default_factory=dict)
    incidents: dict[str, Incident] = field(default_factory=dict)
    suspicions: dict[str, float] = field(default_factory=dict)
    failures: dict[str, float] = field(default_factory=dict)
    closed: list[str] = field(default_factory=list)
    outbox: list[Message] = field(default_factory=list)
    errors: dict[str, str] = field(default_factory=dict)
    objects: dict[str, int] = field(default_factory=dict)
    loaded: dict[str, float] = field(default_factory=dict)

    @property
    def rank(self) -> tuple[int, int, str]:
        """Of two states, the one with the higher rank counts: a partition with quorum beats one without."""
        return (*self.version, self.sender)

    def next_version(self, now: float) -> tuple[int, int]:
        with_quorum, without = self.version
        if self.quorate:
            return max(with_quorum + 1, int(now * 1000)), 0
        return with_quorum, without + 1


def instance(kind: type[T], values: dict[str, Any]) -> T:
    """A dataclass from JSON, without the keys of later versions.  Raises TypeError if one is missing."""
    known = {declared.name for declared in fields(kind)}  # type: ignore[arg-type]
    return kind(**{name: value for name, value in values.items() if name in known})


def from_json(values: dict[str, Any]) -> State:
    """The reverse of asdict()."""
    state = instance(State, values)
    state.version = (state.version[0], state.version[1])
    state.members = {name: instance(Member, member) for name, member in values["members"].items()}
    state.places = {name: instance(Place, place) for name, place in values["places"].items()}
    state.incidents = {key: instance(Incident, incident) for key, incident in values["incidents"].items()}
    state.outbox = [instance(Message, message) for message in values["outbox"]]
    return state


def abandoned(first: State, second: State) -> Incident | None:
    """The loser's incident of the quorum, if the merged state lacks it, so that no review will resolve it."""
    loser = min(first, second, key=lambda state: state.rank)
    incident = loser.incidents.get(QUORUM)
    result = merged(first, second)
    if incident is None or incident.id in result.closed or QUORUM in result.incidents:
        return None
    return incident


def merged(first: State, second: State) -> State:
    """The state of two partitions that have found each other.

    If the loser has told a receiver that it has no quorum, the winner has to resolve that.
    """
    loser, winner = sorted((first, second), key=lambda state: state.rank)
    incident = loser.incidents.get(QUORUM)
    if incident is None or incident.id in winner.closed or QUORUM in winner.incidents:
        return winner
    waiting = {message.receiver for message in loser.outbox if message.id == incident.id}
    if not set(incident.told) - waiting:
        return winner

    state = deepcopy(winner)
    state.incidents[QUORUM] = deepcopy(incident)
    state.incidents[QUORUM].told = [receiver for receiver in incident.told if receiver not in waiting]
    return state
