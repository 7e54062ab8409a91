"""The steps of a conversion, in their order."""

from dataclasses import replace

from ....core.postgresql.status import DatabaseView
from ....core.preview import Step
from ....core.spec.database import Database
from ....effects import changes
from ...facts import patroni
from ...facts import postgresql as facts
from ...postgresql import etcd, servers, trial, views
from ...session import Session
from .handover import fix_roles, hand_over
from .nodes import SCRIPTS, run_on
from .standbys import recreate
from .state import is_complete, unconverted_nodes


def step(database: Database) -> Step:
    return Step(database.id, "convert it to Patroni", effect="restart")


def convert_database(session: Session, database_id: str) -> DatabaseView:
    """Convert the database of that id, unless Patroni runs all of its servers already."""
    database = views.find(session, database_id)
    if is_complete(session, database):
        session.report.note(f"Patroni runs {database_id} already")
        changes.begin()
        return facts.view(session, database)
    changes.begin(step(database))
    convert(session, database)
    return facts.view(session, database)


def convert(session: Session, database: Database, primary: str = "") -> None:
    """Convert a database, or the servers that have missed its conversion.

    `primary`: the user's choice for a database that has none.  May be interrupted and repeated.  Raises
    UsageError for settings that would keep a server from starting, and ClusterError.
    """
    database = _with_present_port(session, database)
    needs_handover = not patroni.manages(session, database)
    if needs_handover:
        session.report.note(f"converting {database.id} to Patroni, which interrupts its clients once")
        _prepare(session, database)
        roles = fix_roles(session, database, primary)
        with session.report.step(f"hand {database.id} over to Patroni"):
            hand_over(session, database, roles)

    # Without a primary, an unconverted server may have the only data.
    if (needs_handover or unconverted_nodes(session, database)) and facts.view(session, database).primary:
        if not needs_handover:
            _prepare(session, database)
        for node in unconverted_nodes(session, database):
            recreate(session, database, node)
        run_on(session, database, patroni.servers(session, database), f"{SCRIPTS}/clean.sh")


def _with_present_port(session: Session, database: Database) -> Database:
    """The command that converts a database may also be about to change its port."""
    for server in patroni.servers(session, database).values():
        if server.port:
            return replace(database, port=server.port)
    return database


def _prepare(session: Session, database: Database) -> None:
    """Do what fails most often, while the database runs undisturbed."""
    servers.require_room(session, database)
    servers.install(session, database, session.running())
    servers.require_open_ports(session, database)
    trial.require_valid(session, database)
    etcd.reconcile_etcd(session)
