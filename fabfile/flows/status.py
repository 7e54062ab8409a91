"""The status of a cluster: machines from their provider, members and services from Pacemaker."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime

from ..core.corosync.device import DeviceView, view_problems
from ..core.corosync.status import LinkView, link_problems
from ..core.ec2.lifetime import is_over
from ..core.ec2.prices import Price, total
from ..core.fencing.configuration import fencing_problems, in_force
from ..core.pacemaker import views
from ..core.pacemaker.foreign import foreign
from ..core.pacemaker.reasons import holds, sentences
from ..core.pacemaker.views import NodeView, ServiceView
from ..core.spec.absence import absent_master, described
from ..core.spec.node import Node, master, members
from ..effects.waiting import wait_until
from . import inventory
from .facts import pacemaker
from .facts.corosync import links, quorum_device
from .nodes import elsewhere
from .session import Session

POLL = 1.0  # seconds between two checks of a cluster that is not ready
# States of members that are online but run no services, as requested.
_HELD = ("standby", "maintenance")


@dataclass(frozen=True, kw_only=True)
class Status:
    """The whole cluster at one moment.

    size     the number of nodes in its specification
    quorate  whether it has quorum; None if nodes run but none responds; `online` likewise
    fenced   whether fencing is on; None if no node reports it
    device   its quorum device; None if it has none, or no node responds
    links    the links between its members, if a second link was requested
    holds    obstacles for Pacemaker, such as a node in standby, each with the command that removes it
    foreign  constraints and options in Pacemaker's configuration that were made by other tools
    price    the price of its machines; None if they are free of charge
    ends     when they expire, `2026-01-31T18:00Z`; empty: never
    """

    name: str
    size: int
    quorate: bool | None
    coordinator: str | None
    online: int | None
    nodes: list[NodeView]
    services: list[ServiceView]
    failures: list[str]
    problems: list[str]
    fenced: bool | None = None
    device: DeviceView | None = None
    price: Price | None = None
    ends: str = ""
    holds: list[str] = field(default_factory=list)
    foreign: list[str] = field(default_factory=list)
    links: list[LinkView] = field(default_factory=list)

    @property
    def missing(self) -> list[str]:
        """Everything that is missing: quorum, a coordinator, online nodes, running services."""
        if self.quorate is None:
            lack = ["no node responds"]
        else:
            lack = [] if self.quorate else ["there is no quorum"]
            lack += [] if self.coordinator else ["there is no coordinator"]
        if len(self.nodes) < self.size:
            lack.append(f"{self.size - len(self.nodes)} of {self.size} nodes do not exist")
        lack += [
            f"{node.name} is {'in ' if node.member in _HELD else ''}{node.member}"
            for node in self.nodes
            if node.member != "online"
        ]
        return lack + [
            f"{service.id} is {service.state}"
            for service in self.services
            if not (service.running or service.halted)
        ]

    @property
    def healthy(self) -> bool:
        """Whether nothing is missing."""
        return not self.missing


def wait_ready(session: Session, seconds: float) -> Status:
    """The status once nothing is missing, or after that many seconds.

    Missing parts are reported meanwhile, with the commands that end requested holds.
    """
    looks: list[Status] = []
    said = set[str]()

    def ready() -> bool:
        looks.append(status(session.clear_cache()))
        lack = looks[-1].missing
        if lack and (len(looks) == 1 or lack != looks[-2].missing):
            session.report.note(f"waiting: {'; '.join(lack)}")
        for hold in looks[-1].holds if lack else ():
            if hold not in said:
                session.report.note(hold)
                said.add(hold)
        return not lack

    wait_until(ready, timeout=seconds, poll=POLL)
    return looks[-1]


def status(session: Session) -> Status:
    """The status of a cluster.  Failures are part of it, and raise no error."""
    machines = session.machines()
    nodes, gone = members(machines), _lost(session, machines)
    looked = pacemaker.look(session, nodes)
    found = looked.found
    problems = [*looked.problems, *(_about(session, node) for node in [*nodes, *gone] if node.reason)]
    missing = session.spec.size - len(nodes) - sum(1 for node in gone if node.reason)
    if problem := session.size_problem(nodes):
        problems.append(problem)
    elif missing > 0:
        problems.append(
            f"{missing} of {session.spec.size} nodes do not exist. Boot them: fab up {session.spec.name}"
        )
    if problem := elsewhere.problem(session, machines):
        problems.append(problem)
    problems += _about_master(session, machines, nodes)
    online = [node for node in nodes if found and node.name in found.online]
    device, linked = quorum_device(session, online) if found else None, links(session, online)
    problems += view_problems(session.spec, device) if device else []
    problems += link_problems(session.spec, linked)
    ends = min((node.ends for node in machines if node.ends and not node.gone), default="")
    if is_over(ends, datetime.now(UTC)):
        problems.append(
            f"its machines expired at {ends}, and are terminating. To extend their lifetime: fab up"
            f" {session.spec.name} --provider=ec2 --ttl=8h"
        )
    seen = views.nodes(session.spec, [*nodes, *gone], found)
    prices = inventory.prices(session, machines)
    return Status(
        name=session.spec.name,
        size=session.spec.size,
        quorate=bool(found and found.quorate) if looked.answered else None,
        coordinator=found.coordinator if found else None,
        online=sum(view.member in ("online", *_HELD) for view in seen) if looked.answered else None,
        nodes=seen,
        services=pacemaker.service_views(session, nodes, looked),
        failures=sentences(found.failures) if found else [],
        problems=[*problems, *(fencing_problems(session.spec, found) if found else ())],
        fenced=in_force(found) if found else None,
        device=device,
        price=total(prices.values()) if prices else None,
        ends=ends,
        holds=holds(session.spec.name, found) if found else [],
        foreign=foreign(pacemaker.cib(session, [node for node in nodes if node.running])) if found else [],
        links=linked,
    )


def _lost(session: Session, machines: Sequence[Node]) -> list[Node]:
    """The missing nodes while their provider still lists them; none after `down`."""
    known = session.store.state().keyed
    gone = [node for node in machines if node.role == "node" and node.gone]
    return [node for node in gone if node.id in known or not all(machine.gone for machine in machines)]


def _about_master(session: Session, machines: Sequence[Node], nodes: Sequence[Node]) -> list[str]:
    """The problem of a Puppet master of the cluster's own."""
    name = session.spec.name
    if nodes and (own := absent_master(session.spec, machines)):
        remedy = "" if own.state == "unknown" else f". To boot it: fab up {name}"
        return [f"its Puppet master {described(own)}{remedy}"]
    if not nodes and master(machines):
        return [
            f"only its Puppet master exists. To boot the nodes: fab cluster.nodes.boot {name}; to remove the"
            f" master: fab cluster.nodes.terminate {name}"
        ]
    return []


def _about(session: Session, node: Node) -> str:
    """The state of a node that does not run, with the provider's reason."""
    if node.gone:
        return f"{node.name} is {node.state} ({node.reason}). To launch a new one: fab up {session.spec.name}"
    return f"{node.name} is {node.state}: {node.reason}"
