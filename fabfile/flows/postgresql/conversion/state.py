"""How far the conversion of a database has come."""

from ....core.postgresql import conversion, resources
from ....core.spec.database import Database
from ....core.spec.node import Node
from ...facts import pacemaker, patroni
from ...session import Session
from .nodes import nodes_named


def is_unconverted(session: Session, database: Database) -> bool:
    """Whether a database is set up for the resource agent of an earlier version, running or not."""
    if is_handing_over(session, database):
        return True
    flagged = any(server.unconverted for server in patroni.servers(session, database).values())
    cib = pacemaker.cib(session, session.running())
    return (
        conversion.has_former_agent(cib, database.id) if resources.configured(cib, database.id) else flagged
    )


def is_handing_over(session: Session, database: Database) -> bool:
    """Whether the conversion of a database was interrupted while nothing would replace a lost primary."""
    return conversion.recorded(pacemaker.cib(session, session.running()), database.id) is not None


def is_complete(session: Session, database: Database) -> bool:
    """Whether no node that answers has an unconverted server."""
    return not (is_unconverted(session, database) or unconverted_nodes(session, database))


def is_left_alone(session: Session, database: Database) -> bool:
    """Whether a database is unconverted, and needs no repair for which it would have to be converted."""
    if not is_unconverted(session, database) or is_handing_over(session, database):
        return False
    cib = pacemaker.cib(session, session.running())
    on_all_nodes = all(server.unconverted for server in patroni.servers(session, database).values())
    return on_all_nodes and resources.present(cib, database.id) and resources.has_address(cib, database)


def unconverted_nodes(session: Session, database: Database) -> list[Node]:
    names = [name for name, server in patroni.servers(session, database).items() if server.unconverted]
    return nodes_named(session, names)
