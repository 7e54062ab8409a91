"""Apply a file of services and databases, and write it."""

from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import replace

from ...core.clusterfile.read import read_services
from ...core.errors import UsageError
from ...core.postgresql import file, options
from ...core.postgresql.status import DatabaseView
from ...core.services.difference import Plan
from ...core.spec.database import Database
from ...effects import changes
from ...effects.files import surroundings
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

    No database is removed.  `added` receives each new or changed one with its new passwords; otherwise like
    services.apply.apply().  UsageError has the problems of the file with their lines.
    """
    text = files.read_text(path)
    described = read_services(path, text, surroundings.of_file(path), session.spec, keep=keep_others)
    services = described.spec.services
    databases = described.spec.databases
    if databases:
        # Problems of the services are reported before anything changes.
        new = [database for database in databases if database.id not in session.spec.database_ids]
        planned = replace(session.spec, databases=(*session.spec.databases, *new))
        apply.apply(replace(session, spec=planned), services, keep_others=keep_others, compare=True)

    with changes.journal() as steps:
        for database in databases:
            try:
                _put(session, database, added)
            except UsageError as error:
                if any(problem.subject != database.id for problem in error.problems):
                    raise
                raise described.error(error.problems) from error
    if not changes.active():
        changes.announce(*steps)

    def with_databases(plan: Plan) -> Plan:
        return replace(plan, others=(*steps, *plan.others))

    plan = apply.apply(
        session, services, keep_others=keep_others, show=lambda plan: show(with_databases(plan))
    )
    return with_databases(plan)


def _put(session: Session, database: Database, added: Added) -> None:
    known = session.spec.database(database.id)
    unset = options.absent(known, database) if known else set()
    with suppress(changes.Ended):  # a dry run continues with the next one
        view, passwords = add(session, database, unset=unset)
        if known not in session.spec.databases:
            added(view, passwords)


def export(session: Session) -> str:
    """A file of the cluster's services and databases: applied, it changes only what its comments mention."""
    services, databases = apply.export(session), file.write(session.spec.databases)
    return "\n".join((services.removesuffix("{}\n"), databases)) if databases else services
