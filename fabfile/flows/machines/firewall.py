"""The phase of the firewall: on own hosts, strangers reach only what the services offer them."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from ...core import firewall
from ...core.clusterfile.wanted import Wanted
from ...core.files.contents import Files, packed
from ...core.firewall import State
from ...core.look import Question
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...core.spec.service import Service, ip_of
from ...effects import changes
from .. import loop
from ..facts import subnets
from ..phase import Operation, Phase
from ..session import Session

_INSTALL_TIMEOUT = 900  # seconds; apt may wait ten minutes for a lock


@dataclass(frozen=True, kw_only=True)
class Facts:
    """The firewalls of a cluster.

    nodes    all members, also those that are off
    states   the firewall of each node that responds, by name
    sources  the addresses from which each node connects to the others, by name
    subnets  those of the nodes
    """

    nodes: Sequence[Node] = ()
    states: Mapping[str, State] = field(default_factory=dict)
    sources: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    subnets: Sequence[str] = ()


def questions(session: Session, node: Node) -> list[Question[Any]]:
    if session.spec.provider != "adhoc":
        return []
    return [firewall.question(session.members())]


def gather(session: Session) -> Facts:
    if session.spec.provider != "adhoc":
        return Facts()
    nodes = session.members()
    states = session.patient().answers(session.running(), firewall.question(nodes))
    # A node that is off must be admitted when it returns.
    sources = session.store.state().sources | {name: state.sources for name, state in states.items()}
    return Facts(
        nodes=nodes,
        states=states,
        sources={node.name: sources.get(node.name, ()) for node in nodes},
        subnets=subnets.known(session),
    )


def plan(spec: ClusterSpec, facts: Facts, coming: Sequence[Service] = ()) -> list[Operation]:
    """`coming`: the services that a later phase saves.  The ports that they open must not close meanwhile."""
    if not spec.firewall:
        names = [name for name, state in facts.states.items() if state.is_present]
        return [
            Operation([Step(name, "remove the firewall") for name in names], partial(_remove, names=names))
        ]

    spec = replace(spec, services=(*spec.services, *coming))
    members = _member_addresses(spec, facts)
    outdated = {}
    steps = []
    for node in facts.nodes:
        state = facts.states.get(node.name)
        files = firewall.files(spec, node, members, facts.subnets)
        if state and not state.is_current(files):
            outdated[node.name] = files
            steps.append(
                Step(node.name, "update the firewall" if state.is_present else "set up the firewall")
            )
    closings = _closings(spec, [facts.states[name] for name in outdated])
    set_up = partial(_set_up, files=outdated, sources=facts.sources, closings=closings)
    return [Operation([*steps, *closings], set_up)]


def _closings(spec: ClusterSpec, states: Sequence[State]) -> list[Step]:
    """A step for each service with ports that strangers reach now, but will not reach any more."""
    ports: dict[str, set[tuple[str, int]]] = {}
    for state in states:
        for subject, socket in firewall.closing(spec, state):
            ports.setdefault(subject, set()).add((socket.protocol.upper(), socket.port))

    steps = []
    for subject, closed in ports.items():
        service = spec.service(subject)
        action = f"close {', '.join(f'{protocol} {port}' for protocol, port in sorted(closed))} to strangers"
        if service and service.address:
            action += f", except at {ip_of(service.address)}"
        keys = "open-ports or publish" if service else "metrics-clients"
        steps.append(Step(subject, action, (f"to admit clients, add {keys}",), consent="terminal"))
    return steps


def _member_addresses(spec: ClusterSpec, facts: Facts) -> list[str]:
    addresses = [node.address for node in facts.nodes]
    addresses += [source for sources in facts.sources.values() for source in sources]
    # A node has its address on a second link before this tool has looked it up.
    if spec.link:
        addresses += [network.strip() for network in spec.link.split(",")]
    return addresses


def _set_up(
    session: Session,
    files: Mapping[str, Files],
    sources: Mapping[str, tuple[str, ...]],
    closings: Sequence[Step],
) -> None:
    def set_up(node: Node) -> None:
        archive = packed(files[node.name])
        session.remote.sudo(node, firewall.set_up_script(), stdin=archive, timeout=_INSTALL_TIMEOUT)

    session.store.update_state(sources=dict(sources))
    nodes = [node for node in session.running() if node.name in files]
    with session.report.step("set up the firewall"):
        session.remote.fan_out(nodes, "set up the firewall", set_up)
    for step in closings:
        session.report.warn(f"{step.subject}: the firewall had to {step.action}; {step.details[0]}")


def _remove(session: Session, names: Sequence[str]) -> None:
    def remove(node: Node) -> None:
        session.remote.sudo(node, firewall.remove_script())

    nodes = [node for node in session.running() if node.name in names]
    session.remote.fan_out(nodes, "remove the firewall", remove)


PHASE = Phase(questions=questions, gather=gather, plan=plan)


def phase(wanted: Wanted) -> Phase[Facts]:
    coming = wanted.services.services if wanted.services else ()
    return replace(PHASE, plan=partial(plan, coming=coming))


def follow(session: Session, before: ClusterSpec) -> None:
    """Update the firewall after any command that has changed the nodes, the ports or their clients."""
    if changes.active() or not session.spec.firewall or not firewall.rules_differ(before, session.spec):
        return
    if any(node.running for node in session.members()):
        loop.take(session, PHASE)
