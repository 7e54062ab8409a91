"""The receivers of alerts as the nodes get them, and the events of the timeline as they keep them."""

from dataclasses import dataclass, field


@dataclass(frozen=True)
class Receiver:
    """A receiver with the values of its secrets; `kind` is webhook, mail, command or heartbeat."""

    id: str
    kind: str
    url: str = field(default="", repr=False)
    format: str = "json"
    mail: list[str] = field(default_factory=list)
    sender: str = ""
    command: str = ""
    variables: dict[str, str] = field(default_factory=dict, repr=False)


@dataclass(frozen=True)
class Event:
    """Something that happened in a cluster.

    id       the same on every node that has the event
    time     seconds since 1970, by the clock of a node
    kind     for example node-lost, service-moved or command: docs/operations/alerts.md lists all
    subject  a node, a service, a database, a task, or the cluster
    node     where it happened, or where a service or a primary is now; `former`: where that was before
    user     who ran a command: USER@HOST
    detail   a reason, an outcome, or the message of an alert
    """

    time: float
    kind: str
    subject: str
    severity: str = "info"
    node: str = ""
    former: str = ""
    user: str = ""
    detail: str = ""
    id: str = ""
