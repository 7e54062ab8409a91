"""The commands that add, back up and remove a database.  Each states what is wanted, and runs the loop."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from datetime import datetime

from ...core.clusterfile.wanted import Wanted
from ...core.errors import Problem, UsageError, named
from ...core.postgresql import options
from ...core.postgresql.repository import Repository
from ...core.postgresql.status import DatabaseView
from ...core.report import listed
from ...core.spec.database import Database
from .. import loop
from ..metrics.phase import follow_databases
from ..session import Session
from . import backups, dropped, edits, phase, recovery, views
from .add import problems_of
from .remove import require_removable


def add(
    session: Session,
    given: Database,
    moment: datetime | None = None,
    *,
    unset: Collection[str] = (),
    delete_data: bool = False,
) -> tuple[DatabaseView, dict[str, str]]:
    """Run a database with a copy on every node.  Returns it, and the passwords that were made now, by role.

    An existing one loses the options in `unset`, and gets the given ones.  A new one with backups is restored
    from them, to its state at that `moment`, or the last one.  May be interrupted and repeated.  Raises
    UsageError with every problem before anything is saved, and without `delete_data` if its data are lost.
    """
    wanted = Wanted(databases=[_entry(session, given, unset)])
    known = session.spec.database(given.id)
    gone = dropped.names(session, known) if known else []
    if known and not delete_data:
        _require_data(session, known, gone)
    results = []

    def added(view: DatabaseView, passwords: Mapping[str, str]) -> None:
        results.append((view, dict(passwords)))

    loop.run(session, edits.recreation(known or given, gone), edits.of_command(wanted, added, moment))
    follow_databases(session)
    return results[0]


def _require_data(session: Session, known: Database, gone: Sequence[str]) -> None:
    """`gone`: the names of its dropped databases."""
    if gone:
        remedy = f"To create them again, empty, add {named('delete_data')}"
        text = f"it has lost these databases: {listed(gone)}. {remedy}"
        raise UsageError(Problem(known.id, "delete_data", text))
    if not recovery.is_blank(session, known) and phase.is_lost(session, known):
        remedy = f"To create it again, empty, add {named('delete_data')}"
        text = f"no machine has its data, and it has no backups. {remedy}"
        raise UsageError(Problem(known.id, "delete_data", text))


def backup(
    session: Session, database_id: str, to: str = "", *, full: bool = False, unencrypted: bool = False
) -> Repository:
    """Back up a database now, and from now on continuously.  Returns what the repository has.

    `to`: where the backups are from now on.  `full`: copy every file.  `unencrypted`: a new bucket may do
    without a key.  May be interrupted and repeated.
    """
    known = views.find(session, database_id)
    database = replace(known, backup=to.rstrip("/") or known.backup)
    backups.require_encryption(session, database, unencrypted=unencrypted)
    wanted = Wanted(databases=[database])
    repositories: list[Repository] = []
    loop.run(session, edits.backups_of_command(wanted, repositories.append, full=full))
    return repositories[0]


def remove(session: Session, database_id: str, *, delete_data: bool = False) -> None:
    """Stop a database, and delete its copies on all nodes.

    Raises UsageError without `delete_data`.  May be interrupted and repeated.
    """
    database = views.find(session, database_id)
    require_removable(session, database, delete_data=delete_data)
    wanted = Wanted(databases=[other for other in session.spec.databases if other != database])
    loop.run(session, edits.removals(wanted.databases))


def _entry(session: Session, given: Database, unset: Collection[str]) -> Database:
    """The database with its new options.  Raises UsageError with every problem that needs no node."""
    known = session.spec.database(given.id)
    database = given
    if known:
        database = options.merged(known, given, unset)
    elif not (given.databases or given.backup):  # a restored one has its own databases
        database = replace(given, databases=(given.default_database,))

    unchangeable = options.problems(known, given) if known else ()
    if refusals := [*unchangeable, *problems_of(session, database)]:
        raise UsageError(refusals)

    # Only a warning, so that an interrupted command can be repeated.
    for name in unset:
        if options.removable(known or given).isdisjoint((name, name.lower())):
            session.report.warn(f"{database.id} has no setting, file, client or extension {name!r} to unset")
    return database
