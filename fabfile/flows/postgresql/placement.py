"""Correct how earlier versions have placed the address, which a power cut could leave on a former primary."""

from functools import partial

from ...core.postgresql import resources
from ...core.spec.database import Database
from ...core.spec.node import Node
from ...core.templates import script
from ..facts import pacemaker
from ..pacemaker import configuration
from ..session import Session

_TIMEOUT = 120  # seconds


def permanently_scored(session: Session, database: Database) -> list[Node]:
    """The running nodes whose promotion score outlasts a power cut."""
    nodes = session.running()
    names = resources.permanently_scored(pacemaker.cib(session, nodes), database.id)
    return [node for node in nodes if node.name in names]


def drop_permanent_scores(session: Session, database: Database) -> None:
    """Let those nodes, whose programs are current, write transient scores instead."""

    def drop(node: Node) -> None:
        text = script("patroni/drop-permanent-score.sh", id=database.id, node=node.name)
        session.remote.sudo(node, text, timeout=_TIMEOUT)

    session.remote.fan_out(permanently_scored(session, database), "drop the permanent promotion score", drop)


def unstick_address(session: Session, database: Database) -> None:
    """Let the address leave a node that was never promoted."""
    if resources.address_can_stick(pacemaker.cib(session, session.running()), database):
        configuration.change(session, partial(resources.unstick_address, database=database), seconds=0)
