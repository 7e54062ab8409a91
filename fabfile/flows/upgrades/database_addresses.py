"""Earlier versions placed the address of a database so that a power cut could leave it on a former primary.

This phase comes after that of databases, which gives the nodes the agent that writes transient scores.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial

from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.database import Database
from ...core.spec.node import Node
from ...core.templates import script
from ...core.upgrades import database_addresses
from ..facts import pacemaker, patroni
from ..pacemaker import configuration
from ..phase import Operation, Phase
from ..postgresql import copies
from ..postgresql import phase as databases
from ..session import Session

_TIMEOUT = 120  # seconds


@dataclass(frozen=True)
class Placement:
    """How Pacemaker places the address of a database.

    scored     the names of the running nodes whose promotion score outlasts a power cut
    is_sticky  whether the address cannot leave a node that was never promoted
    """

    database: Database
    scored: Sequence[str] = ()
    is_sticky: bool = False


def gather(session: Session) -> list[Placement]:
    placements = []
    for database in patroni.running(session):
        nodes = session.running()
        cib = pacemaker.cib(session, nodes)
        names = database_addresses.permanently_scored(cib, database.id)
        scored = [node.name for node in nodes if node.name in names]
        placements.append(Placement(database, scored, database_addresses.address_can_stick(cib, database)))
    return placements


def plan(spec: ClusterSpec, placements: Sequence[Placement]) -> list[Operation]:
    operations = []
    for placement in placements:
        database_id = placement.database.id
        action = f"drop its permanent promotion score of {database_id}"
        steps = [Step(name, action) for name in placement.scored]
        if placement.is_sticky:
            steps.append(Step(database_id, "let its address leave a standby"))
        operations.append(Operation(steps, partial(_correct_placement, placement=placement)))
    return operations


def _correct_placement(session: Session, placement: Placement) -> None:
    database = placement.database

    def drop_score(node: Node) -> None:
        text = script("upgrades/drop_permanent_score.sh", id=database.id, node=node.name)
        session.remote.sudo(node, text, timeout=_TIMEOUT)

    if nodes := [node for node in session.running() if node.name in placement.scored]:
        session.remote.fan_out(nodes, "drop the permanent promotion score", drop_score)
    if placement.is_sticky:
        unstick = partial(database_addresses.unstick_address, database=database)
        configuration.change(session, unstick, seconds=0)
    copies.wait(session, database)


PHASE = Phase(questions=databases.questions, gather=gather, plan=plan)
