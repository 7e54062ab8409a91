"""Apply a file of services and databases, and write it."""

from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import replace

from ...core.postgresql import file
from ...core.postgresql.status import DatabaseView
from ...core.services.difference import Plan
from ...effects import changes
from ...effects.files import text as files
from ..services import apply
from ..session import Session
from .add import add

Added = Callable[[DatabaseView, Mapping[str, str]], None]


def apply_file(
    session: Session,
    path: str,
    *,
    keep_others: bool = False,
    show: Callable[[Plan], None] = lambda plan: None,
    added: Added = lambda found, passwords: None,
) -> Plan:
    """Run the databases of a file, and then exactly its services.

    No database is removed.  `added` receives each new one with its passwords; otherwise like
    services.apply.apply_file().
    """
    databases = file.read(path, files.read_text(path))
    if databases:
        # Problems of the services are reported before anything changes.
        new = [database for database in databases if database.id not in session.spec.database_ids]
        planned = replace(session.spec, databases=(*session.spec.databases, *new))
        apply.apply_file(replace(session, spec=planned), path, keep_others=keep_others, compare=True)
    for database in databases:
        known = session.spec.database_ids
        with suppress(changes.Ended):  # a dry run continues with the next one
            found, passwords = add(session, database)
            if database.id not in known:
                added(found, passwords)
        session = replace(session, spec=session.store.spec())
    return apply.apply_file(session, path, keep_others=keep_others, show=show)


def export(session: Session) -> str:
    """A file of the cluster's services and databases: applied, it changes only what its comments mention."""
    services, databases = apply.export(session), file.write(session.spec.databases)
    return "\n".join((services.removesuffix("{}\n"), databases)) if databases else services
