"""Corosync's facts on each node: the membership, the quorum device, the links."""

from collections.abc import Mapping, Sequence
from typing import Any

from ...core.corosync.config import compare
from ...core.corosync.device import DeviceView
from ...core.corosync.status import (
    LinkView,
    MemberStatus,
    addresses_script,
    link_views,
    parse_addresses,
    parse_status,
    status_script,
)
from ...core.errors import ClusterError
from ...core.look import Question
from ...core.spec.node import Node
from ...core.templates import script
from ..session import Session

STATUS = Question(status_script(), lambda result: parse_status(result.out))
ADDRESSES = Question(addresses_script(), lambda result: parse_addresses(result.out))


def questions(session: Session, node: Node) -> list[Question[Any]]:
    """The questions behind these facts, for a phase."""
    return [STATUS, ADDRESSES] if node.role == "node" else []


def addresses(session: Session, nodes: Sequence[Node]) -> dict[str, dict[str, str]]:
    """The members' addresses as corosync on each node knows them, if it runs there.  Raises NodeFailures."""
    known = session.answers(nodes, ADDRESSES)
    return known | session.remote.fan_out(
        [node for node in nodes if node.name not in known],
        "query corosync",
        lambda node: ADDRESSES.read(session.remote.sudo(node, ADDRESSES.script)),
    )


def member_statuses(session: Session, nodes: Sequence[Node]) -> Mapping[str, MemberStatus | ClusterError]:
    """The status of corosync on each node, or the error if it cannot be read."""
    return session.ask(nodes, STATUS)


def quorum_device(session: Session, nodes: Sequence[Node]) -> DeviceView | None:
    """The quorum device as those nodes see it; None if none was requested, or if their number is odd."""
    if not session.spec.quorum_device or session.spec.size % 2:
        return None
    address = session.store.state().quorum_device
    statuses = known_statuses(session, nodes if address else [])
    running = {name: status.device_votes for name, status in statuses.items() if status.active}
    return DeviceView(
        host=session.spec.quorum_device,
        address=address,
        voting=tuple(name for name, votes in running.items() if votes),
        silent=tuple(name for name, votes in running.items() if not votes),
    )


def links(session: Session, nodes: Sequence[Node]) -> list[LinkView]:
    """The links between those nodes; none if no second link was requested."""
    if not session.spec.link:
        return []
    return link_views(known_statuses(session, nodes), {node.node_id: node.name for node in nodes})


def known_statuses(session: Session, nodes: Sequence[Node]) -> dict[str, MemberStatus]:
    """The status of corosync on each node that reports it."""
    answers = member_statuses(session, nodes)
    return {name: status for name, status in answers.items() if isinstance(status, MemberStatus)}


def in_force(session: Session, nodes: Sequence[Node], *, repaired: bool = False) -> str:
    """The cluster's corosync.conf, as most of those nodes have it; empty if none has it.

    Warns of damaged, missing and different copies; `repaired`: they are about to be replaced.
    """
    show = script("corosync/common.sh", "corosync/show-file.sh")

    def read(node: Node) -> str | None:
        exists, _, text = session.remote.sudo(node, show).out.partition("\n")
        return text if exists == "yes" else None

    conf, damage = compare(session.remote.fan_out(nodes, "read corosync.conf", read))
    for name, problem in damage.items():
        session.report.warn(f"{name}: its corosync.conf {problem}" + ("; it is replaced" if repaired else ""))
    return conf
