"""What the backups of a database contain, and which restore is due."""

import json
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from ...core.errors import NodeError, UsageError
from ...core.postgresql import repository, status, timelines
from ...core.postgresql.timelines import End, Inventory
from ...core.result import Result
from ...core.spec.database import VERSIONS, Database
from ...core.spec.node import Node
from ...effects.store import files
from ...node.shared.messages import Target
from ..session import Session
from . import places, postgresql

_LISTING_TIMEOUT = 600  # seconds


@dataclass(frozen=True, kw_only=True)
class PendingRestore:
    """The restore with which a database that has no data starts.  It is recorded until the database runs.

    source    the place of the backups
    target    what to restore from them
    node      the node that has it ready in its scratch folder, if any
    replaces  whether any data that the nodes have is discarded first
    """

    source: str
    target: Target
    node: str = ""
    replaces: bool = False


def _record_name(database: Database) -> str:
    return f"postgresql-{database.id}-restore.json"


def pending(session: Session, database: Database) -> PendingRestore | None:
    """The recorded restore of a database, if there is one."""
    path = session.store.folder / _record_name(database)
    return files.read_document(path, PendingRestore) if path.exists() else None


def save_pending(session: Session, database: Database, restore: PendingRestore) -> None:
    files.write_document(session.store.folder / _record_name(database), restore)


def forget_pending(session: Session, database: Database) -> None:
    files.remove(session.store.folder / _record_name(database))


def configuration(session: Session, database: Database) -> str:
    """pgBackRest's configuration, with the stored access to its place."""
    access = places.access(session, database.backup, database.id)
    return repository.configuration(database, access, session.spec.id, days=session.spec.backup.days)


def administer(session: Session, database: Database, node: Node, action: str, **options: object) -> Any:
    """The result of an action of postgresql/program.py on a node.  Raises NodeError."""
    script = status.script_about(database, "postgresql/admin.sh", action=action)
    stdin = json.dumps(options).encode()
    return _result(
        node, session.remote.sudo(node, script, stdin=stdin, check=False, timeout=postgresql.A_DAY)
    )


def _result(node: Node, done: Result) -> Any:
    try:
        answer = json.loads(done.out)
    except ValueError as error:
        raise NodeError(node.name, f"a command {done.ending}", done.last_words) from error
    if "error" in answer:
        raise NodeError(node.name, answer["error"], lasting=True)
    return answer["result"]


def inventory(
    session: Session, database: Database, node: Node, timeout: float = _LISTING_TIMEOUT
) -> Inventory:
    """The content of the repository that a node is configured for.  Raises NodeError."""
    script = status.script_about(database, "postgresql/admin.sh", action="inventory")
    [done] = session.remote.look(node, [script], timeout=timeout)
    return timelines.inventory(_result(node, done))


def inventory_at(session: Session, database: Database, node: Node, configuration: str) -> Inventory:
    """The content of the repository that a configuration names.  Raises NodeError."""
    return timelines.inventory(administer(session, database, node, "inventory", configuration=configuration))


def _release_advice(version: int) -> str:
    suites = [suite for suite, shipped in VERSIONS.items() if shipped == version]
    return f". They need new machines with the Debian release {suites[0]}" if suites else ""


def target(
    database: Database, content: Inventory, moment: datetime | None = None, end: End | None = None
) -> Target:
    """The way to the state at a moment: see timelines.target().  Raises UsageError if there is none."""
    version = content.repository.version
    if version not in (0, database.version):
        raise UsageError(
            f"the backups in {database.backup} are of PostgreSQL {version}, and the nodes have"
            f" {database.version}, which cannot read them{_release_advice(version)}"
        )
    try:
        return timelines.target(content, moment, end)
    except UsageError as error:
        raise UsageError(f"{database.id} cannot be restored from {database.backup}: {error}") from error
