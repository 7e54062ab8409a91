"""Tell the listed databases of a server that were dropped from those that are yet to be created."""

from collections.abc import Collection

from ...core.postgresql.status import Sight
from ...core.spec.database import Database
from ..facts import postgresql as facts
from ..session import Session


def _mark(database: Database) -> str:
    return f"postgresql-{database.id}-uncreated"


def uncreated(session: Session, database: Database) -> list[str]:
    """The names of the listed databases that may be created, since they have no data to lose."""
    noted = (session.store.secret(_mark(database)) or b"").decode().splitlines()
    return [name for name in database.databases if name in noted]


def note_uncreated(session: Session, database: Database, new_names: Collection[str]) -> None:
    if new_names:
        lines = sorted({*uncreated(session, database), *new_names})
        session.store.save_secret(_mark(database), "\n".join(lines).encode())


def forget_uncreated(session: Session, database: Database) -> None:
    session.store.forget_secret(_mark(database))


def names(session: Session, database: Database) -> list[str]:
    """The listed databases that a server had, and its primary lacks; none while it takes no writes."""
    view = facts.view(session, database)
    if view.state != "running":
        return []
    sight = facts.look(session, database, session.members()).get(view.primary)
    if not isinstance(sight, Sight):
        return []
    accounted_for = {*sight.server["databases"], *uncreated(session, database)}
    return [name for name in database.databases if name not in accounted_for]
