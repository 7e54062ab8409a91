"""A cluster as the rules see it, whose time passes at once."""

from dataclasses import replace
from typing import Any

from fabfile.node.events.incidents import rules
from fabfile.node.events.review import Report
from fabfile.node.events.state import State
from fabfile.node.events.status import Failure, Fencing, Node, Resource, Status
from fabfile.node.shared.alerts import Event

NODES = ("node0", "node1", "node2")


class Scene:
    """Three nodes, with `web` on node1, the primary of `db` on node2, and the receiver `hook`."""

    def __init__(self) -> None:
        self.now = 1_000_000.0
        self.state = State()
        resources = {
            "web": Resource("service", ("node1",)),
            "db": Resource("database", ("node2",)),
            "_fencing": Resource("device", ("node0",)),
        }
        self.status = Status(dict.fromkeys(NODES, Node()), resources, "node0")
        self.reports = {node: Report(node, boot="first") for node in NODES}
        self.notices: dict[str, float] = {}
        self.events: list[Event] = []
        self.wait(20)

    def wait(self, seconds: int) -> None:
        """A review each second."""
        for _ in range(seconds):
            self.state, events = rules.advance(self.state, self.status, self.now, self.reports, self.notices)
            self.state = rules.with_outbox(self.state, ["hook"], (), {})
            self.events += events
            self.now += 1

    def change(self, **values: Any) -> None:
        self.status = replace(self.status, **values)

    def run(self, resource: str, *nodes: str, **values: Any) -> None:
        self.status.resources[resource] = replace(self.status.resources[resource], nodes=nodes, **values)
        for node in nodes:
            self.notices[f"started {resource} {node}"] = self.now

    def lose(self, node: str, *, clean: bool = False) -> None:
        self.status.nodes[node] = Node(online=False, clean=clean)
        self.notices[f"lost {node}"] = self.now
        self.reports.pop(node, None)
        for name, resource in self.status.resources.items():
            if node in resource.nodes:
                self.run(name)

    def fence(self, node: str, result: str = "success", *, requested: bool = False) -> None:
        self.change(fencings=(Fencing(node, result, self.now, requested), *self.status.fencings))
        if result == "success":
            self.status.nodes[node] = Node(online=False, clean=True)

    def boot(self, node: str, *, crashed: bool = True) -> None:
        self.status.nodes[node] = Node()
        self.reports[node] = Report(node, boot=str(self.now), crashed=crashed)

    def fail(self, resource: str, node: str) -> None:
        self.change(failures=(Failure(str(self.now), resource, node, "its process ended"),))
        self.notices[f"failed {resource} {node}"] = self.now
        self.run(resource)

    @property
    def messages(self) -> list[str]:
        return [f"{message.status}: {message.text}" for message in self.state.outbox]

    @property
    def kinds(self) -> list[str]:
        return [event.kind for event in self.events]
