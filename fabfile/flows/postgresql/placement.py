"""Correct how earlier versions have placed the address, which a power cut could leave on a former primary."""

from collections.abc import Sequence
from functools import partial

from ...core.postgresql import resources
from ...core.preview import Step
from ...core.spec.database import Database
from ...core.spec.node import Node
from ...core.templates import script
from ..facts import pacemaker
from ..pacemaker import configuration
from ..phase import Operation
from ..session import Session

_TIMEOUT = 120  # seconds


def permanently_scored(session: Session, database: Database) -> list[Node]:
    """The running nodes whose promotion score outlasts a power cut."""
    nodes = session.running()
    names = resources.permanently_scored(pacemaker.cib(session, nodes), database.id)
    return [node for node in nodes if node.name in names]


def plan(database: Database, scored: Sequence[str], *, is_sticky: bool) -> list[Operation]:
    """`scored`: the names of the nodes with a permanent promotion score."""
    operations = []
    if scored:
        steps = [Step(node, f"drop its permanent promotion score of {database.id}") for node in scored]
        operations.append(Operation(steps, partial(_drop_scores, database=database, names=scored)))
    if is_sticky:
        step = Step(database.id, "let its address leave a standby")
        operations.append(Operation([step], partial(_unstick_address, database=database)))
    return operations


def _drop_scores(session: Session, database: Database, names: Sequence[str]) -> None:
    """Let those nodes, whose programs are current, write transient scores instead."""

    def drop(node: Node) -> None:
        text = script("patroni/drop-permanent-score.sh", id=database.id, node=node.name)
        session.remote.sudo(node, text, timeout=_TIMEOUT)

    nodes = [node for node in session.running() if node.name in names]
    session.remote.fan_out(nodes, "drop the permanent promotion score", drop)


def _unstick_address(session: Session, database: Database) -> None:
    """Let the address leave a node that was never promoted."""
    configuration.change(session, partial(resources.unstick_address, database=database), seconds=0)
