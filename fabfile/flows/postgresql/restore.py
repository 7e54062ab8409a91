"""Return a database to an earlier state, or create it from the backups of another."""

from dataclasses import replace
from datetime import datetime

from ...core.errors import ClusterError, Problem, UsageError, named
from ...core.postgresql import options
from ...core.postgresql.resources import present
from ...core.postgresql.status import DatabaseView
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.database import PORT, Database
from ...effects import changes
from ..facts import backups, pacemaker, patroni
from ..facts import postgresql as facts
from ..facts.backups import PendingRestore
from ..metrics.phase import follow_databases
from ..replicas import places
from ..session import Session
from . import commands, copies, guard, servers, views
from .keeping import back_up, require_clean, restore_beside, stop


def restore(
    session: Session, wanted: Database, moment: datetime | None = None, *, delete_data: bool = False
) -> tuple[DatabaseView, dict[str, str]]:
    """Return a database to its state at a moment; None: to the last one in its backups.

    Its data stays until the restore has succeeded, and then in the backups.  A database that the cluster does
    not have is created from the backups of that id in `wanted.backup`.  `delete_data`: even if its latest
    writes cannot be archived.  May be interrupted and repeated.
    """
    if wanted.backup and wanted.id not in session.spec.database_ids:
        return commands.add(session, wanted, moment)
    database = views.find(session, wanted.id)
    pending = backups.pending(session, database)
    source = replace(database, backup=pending.source) if pending else database
    _require_same(source, wanted)
    views.require_backups(session, source)
    guard.require_free(session, database)
    silent = patroni.silent(session)
    # Without a primary, such a node may have begun a timeline whose number the restore would use again.
    if silent and not (pending or facts.view(session, database).primary):
        raise ClusterError(
            f"{listed(silent)} must answer for a restore. To repair: fab up {session.spec.name}"
        )
    guard.ensure_patroni(session, database)

    when = moment.isoformat(sep=" ") if moment else "the last moment in its backups"
    if copies.exists(session, database) and database.backup and not (pending and pending.replaces):
        _check(session, database, moment, delete_data)
        changes.begin(Step(database.id, f"stop it, and return it to {when}"))
        _prepare(session, database, moment, delete_data)
    else:
        changes.begin(Step(database.id, f"restore it to {when}"))
        _retarget(session, source, moment, pending.node if pending else "")
    copies.ensure(session, database)
    follow_databases(session)  # the restored state may lack the exporter's role
    return facts.view(session, database), {}


def _require_same(database: Database, wanted: Database) -> None:
    problems = list(options.problems(database, wanted))
    if wanted.backup not in ("", database.backup):
        text = f"it exists, with its own backups ({database.backup or 'none yet'}): remove it first"
        problems.append(Problem(database.id, "source", text))
    if wanted.port not in (PORT, database.port):
        text = f"it has the port {database.port}, which only postgresql.add changes"
        problems.append(Problem(database.id, "port", text))
    if problems:
        raise UsageError(problems)


def _check(session: Session, database: Database, moment: datetime | None, delete_data: bool) -> None:
    """Refuse what is known to fail, while the database still runs."""
    nodes = session.running()
    primary = facts.view(session, database).primary
    if moment or not primary:  # otherwise it starts from a new backup
        backups.target(database, backups.inventory(session, database, nodes[0]), moment)
    if not primary and not delete_data and present(pacemaker.cib(session, nodes), database.id):
        text = (
            "it does not run, so its backups may lack the latest writes. Repair it first; or, to delete them,"
            f" add {named('delete_data')}"
        )
        raise UsageError(Problem(database.id, "delete_data", text))


def _prepare(session: Session, database: Database, moment: datetime | None, delete_data: bool) -> None:
    """Stop the database, and record a restore that has succeeded.  After a failure it is started again."""
    back_up(session, database)
    try:
        stopped = stop(session, database)
        if not delete_data:
            require_clean(database, stopped)
        pending = restore_beside(session, database, stopped, moment)
    except ClusterError as error:
        try:
            copies.ensure(session, database)
        except ClusterError as start_error:
            session.report.warn(str(start_error))
        raise ClusterError(f"{error}\n{database.id} keeps its present data") from error
    backups.save_pending(session, database, pending)


def _retarget(session: Session, source: Database, moment: datetime | None, ready: str) -> None:
    """Record the restore of a database without data of its own.  `ready`: the node of an earlier attempt."""
    node = session.running()[0]
    servers.install(session, source, [node])
    places.share(session, source.backup)
    content = backups.inventory_at(session, source, node, backups.configuration(session, source))
    target = backups.target(source, content, moment)
    backups.save_pending(
        session, source, PendingRestore(source=source.backup, target=target, node=ready, replaces=True)
    )
