"""The state of databases."""

from dataclasses import replace
from datetime import UTC, datetime

from ...core.errors import ClusterError, NotFound, UsageError
from ...core.postgresql import etcd, extensions, timelines
from ...core.postgresql.patroni import version_warnings
from ...core.postgresql.repository import Repository
from ...core.postgresql.status import DatabaseView, with_backups
from ...core.spec.database import Database
from ...core.spec.node import Node
from ..facts import backups, pacemaker, patroni
from ..facts import postgresql as facts
from ..pacemaker import primaries
from ..session import Session

_LISTING_TIMEOUT = 15  # seconds


def find(session: Session, database_id: str) -> Database:
    """The definition of a database.  Raises NotFound."""
    for database in session.spec.databases:
        if database.id == database_id:
            return database
    name, known = session.spec.name, ", ".join(each.id for each in session.spec.databases) or "none"
    raise NotFound(
        f"no database {database_id!r} in {name!r} (existing: {known}). To add one: fab postgresql.add"
        f" {name} {database_id}"
    )


def primary(session: Session, database: Database) -> Node:
    """The node of the primary.  Raises ClusterError if there is none."""
    name = facts.view(session, database).primary
    for node in session.members():
        if node.name == name:
            return node
    raise ClusterError(
        f"{database.id} has no primary: fab postgresql.status {session.spec.name} {database.id}"
    )


def require_backups(session: Session, database: Database) -> None:
    """Raise UsageError if a database has no place for backups."""
    if not database.backup:
        command = f"fab postgresql.backup {session.spec.name} {database.id} --to=FOLDER"
        raise UsageError(f"{database.id} has no backups. To begin: {command}")


def status(session: Session, database_id: str) -> DatabaseView:
    """The state of a database, of each copy, and its backups."""
    database = find(session, database_id)
    view = _with_election(session, database)
    answering = [copy.node for copy in view.copies if copy.state != "unknown"]
    if not (database.backup and answering):
        return view

    nodes = {node.name: node for node in session.members()}
    try:
        content, restorable = _backups(session, database, nodes[view.primary or answering[0]])
    except ClusterError as error:
        warning = f"the backups in {database.backup} cannot be read: {error}"
        return replace(view, warnings=(*view.warnings, warning))
    return with_backups(session.spec, view, content, restorable, datetime.now(UTC))


def _with_election(session: Session, database: Database) -> DatabaseView:
    """The state of the servers, with what keeps Patroni from electing a primary now or after a loss."""
    # A node whose server hangs answers late, and is not frozen for that.
    facts.look(session.patient(), database, pacemaker.responsive(session))
    view = facts.view(session, database)
    try:
        if database not in patroni.running(session):
            return view
    except ClusterError as error:
        return replace(view, warnings=(*view.warnings, f"the cluster does not answer: {error}"))
    if not view.primary:
        return replace(view, risk=f"{view.risk}: {primaries.why_no_primary(session, database)}")

    name = session.spec.name
    states = patroni.etcd_states(session)
    view = facts.view(session, database, etcd_members=[node for node in states if states[node].writable])
    problems = etcd.problems(session.spec.node_names, states)
    warnings = [f"{problem}. To repair it: fab up {name}" for problem in problems]
    missing = session.patient().answers(pacemaker.responsive(session), extensions.question(database))
    warnings += extensions.warnings(name, database.id, missing)
    warnings += version_warnings(patroni.servers(session, database))
    return replace(view, warnings=(*view.warnings, *warnings))


def _backups(session: Session, database: Database, node: Node) -> tuple[Repository, str | None]:
    """The backups, and since when their WAL has no gap; None: that was not checked."""
    try:
        content = backups.inventory(session, database, node, _LISTING_TIMEOUT)
    except ClusterError:
        # Listing the WAL can take too long.
        return facts.backups(session, database, [node])[node.name], None
    return content.repository, timelines.restorable_since(content)
