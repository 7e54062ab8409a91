"""The phase of membership: all nodes are online, with the present corosync.conf, key and links."""

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from ...core.corosync.config import config_version
from ...core.corosync.status import MemberStatus
from ...core.look import Question
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...effects import changes
from ..corosync import distribute, transaction
from ..facts import corosync, pacemaker
from ..phase import Operation, Phase
from ..session import Session
from . import join


@dataclass(frozen=True, kw_only=True)
class Facts:
    """The membership.  The nodes are asked only if none is new and corosync.conf is current.

    new        the nodes that Puppet has never provisioned, by name
    version    of the stored corosync.conf; None if it is outdated, or if a key rotation was interrupted
    statuses   of Corosync, by the name of each node that reports it
    addresses  of the members, as Corosync on each node knows them
    online     the members of Pacemaker
    """

    nodes: Sequence[Node]
    new: Sequence[str] = ()
    version: int | None = None
    statuses: Mapping[str, MemberStatus] = field(default_factory=dict)
    addresses: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    online: Collection[str] = ()


def questions(session: Session, node: Node) -> list[Question[Any]]:
    return [*corosync.questions(session, node), *pacemaker.questions(session, node)]


def gather(session: Session) -> Facts:
    nodes = session.members()
    certified = session.store.state().certified
    if new := [node.name for node in nodes if node.id not in certified]:
        return Facts(nodes=nodes, new=new)

    conf = distribute.render_conf(session)
    if conf != session.store.text(distribute.CONF) or transaction.successor(session) is not None:
        return Facts(nodes=nodes)

    return Facts(
        nodes=nodes,
        version=config_version(conf),
        statuses=corosync.known_statuses(session, nodes),
        addresses=session.answers(nodes, corosync.ADDRESSES),
        online=pacemaker.online(session, nodes),
    )


def plan(spec: ClusterSpec, facts: Facts, *, meanwhile: Callable[[], None]) -> list[Operation]:
    make_members = partial(join.make_members, meanwhile=meanwhile)
    return [Operation(_steps(spec, facts), make_members, rehearse=_end_without_quorum)]


def _steps(spec: ClusterSpec, facts: Facts) -> list[Step]:
    if facts.new:
        return [Step(name, "provision it, and make it a member") for name in facts.new]
    if facts.version is None:
        return [Step(spec.name, "activate the present corosync.conf")]

    steps = []
    if any(bool(node.link) != bool(spec.link) for node in facts.nodes):
        steps.append(Step(spec.name, "add the second link" if spec.link else "remove the second link"))
    for node in facts.nodes:
        if action := _corosync_action(node.name, facts):
            steps.append(Step(node.name, action))
    steps += [Step(name, "bring it online") for name in spec.node_names if name not in facts.online]
    return steps


def _corosync_action(name: str, facts: Facts) -> str:
    """The action that Corosync on a node needs; empty if it needs none."""
    status = facts.statuses.get(name)
    node_ids = {node.node_id for node in facts.nodes}
    if status is None or not status.quorate or set(status.members) != node_ids:
        return "join the cluster"
    if status.version != facts.version:
        return "update corosync.conf"
    addresses = facts.addresses.get(name, {})
    if any(addresses.get(node.name) != node.address for node in facts.nodes):
        return "update the members' addresses"
    return ""


def _end_without_quorum(session: Session) -> None:
    status = pacemaker.look(session, session.members()).found
    if not (status and status.quorate and status.coordinator):
        changes.begin()  # later phases need Pacemaker's configuration


def phase(meanwhile: Callable[[], None]) -> Phase[Facts]:
    """`meanwhile`: runs the later phases that new local nodes can take while their Puppet server starts."""
    return Phase(questions=questions, gather=gather, plan=partial(plan, meanwhile=meanwhile))
