"""How far the conversion of a database has come."""

from ....core.postgresql import resources
from ....core.spec.database import Database
from ....core.spec.node import Node
from ....core.upgrades import postgresql_agent as conversion
from ...facts import pacemaker, patroni
from ...session import Session
from .nodes import nodes_named


def is_handing_over(session: Session, database: Database) -> bool:
    """Whether the conversion of a database was interrupted while nothing would replace a lost primary."""
    return conversion.recorded(pacemaker.cib(session, session.running()), database.id) is not None


def is_complete(session: Session, database: Database) -> bool:
    """Whether no node that answers has an unconverted server."""
    return patroni.manages(session, database) and not unconverted_nodes(session, database)


def is_left_alone(session: Session, database: Database) -> bool:
    """Whether a database is unconverted, and needs no repair for which it would have to be converted."""
    if patroni.manages(session, database) or is_handing_over(session, database):
        return False
    cib = pacemaker.cib(session, session.running())
    on_all_nodes = all(server.unconverted for server in patroni.servers(session, database).values())
    return on_all_nodes and resources.present(cib, database.id) and resources.has_address(cib, database)


def unconverted_nodes(session: Session, database: Database) -> list[Node]:
    names = [name for name, server in patroni.servers(session, database).items() if server.unconverted]
    return nodes_named(session, names)
