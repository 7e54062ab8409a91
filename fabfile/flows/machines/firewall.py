"""The phase of the firewall: own hosts admit only nodes and declared clients to the internal ports."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from ...core import firewall
from ...core.files.contents import Files, packed
from ...core.firewall import State
from ...core.look import Question
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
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


def plan(spec: ClusterSpec, facts: Facts) -> list[Operation]:
    if not spec.firewall:
        names = [name for name, state in facts.states.items() if state.is_present]
        return [
            Operation([Step(name, "remove the firewall") for name in names], partial(_remove, names=names))
        ]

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
    return [Operation(steps, partial(_set_up, files=outdated, sources=facts.sources))]


def _member_addresses(spec: ClusterSpec, facts: Facts) -> list[str]:
    addresses = [node.address for node in facts.nodes]
    addresses += [source for sources in facts.sources.values() for source in sources]
    # A node has its address on a second link before this tool has looked it up.
    if spec.link:
        addresses += [network.strip() for network in spec.link.split(",")]
    return addresses


def _set_up(session: Session, files: Mapping[str, Files], sources: Mapping[str, tuple[str, ...]]) -> None:
    def set_up(node: Node) -> None:
        archive = packed(files[node.name])
        session.remote.sudo(node, firewall.set_up_script(), stdin=archive, timeout=_INSTALL_TIMEOUT)

    session.store.update_state(sources=dict(sources))
    nodes = [node for node in session.running() if node.name in files]
    with session.report.step("set up the firewall"):
        session.remote.fan_out(nodes, "set up the firewall", set_up)


def _remove(session: Session, names: Sequence[str]) -> None:
    def remove(node: Node) -> None:
        session.remote.sudo(node, firewall.remove_script())

    nodes = [node for node in session.running() if node.name in names]
    session.remote.fan_out(nodes, "remove the firewall", remove)


PHASE = Phase(questions=questions, gather=gather, plan=plan)


def follow(session: Session, before: ClusterSpec) -> None:
    """Update the firewall after any command that has changed the nodes, the ports or their clients."""
    if changes.active() or not session.spec.firewall or not firewall.rules_differ(before, session.spec):
        return
    if any(node.running for node in session.members()):
        loop.take(session, PHASE)
