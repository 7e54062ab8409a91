"""The steps by which a database that is started gets its data from backups."""

from dataclasses import asdict, replace
from datetime import datetime

from ...core.postgresql import settings
from ...core.spec.database import Database
from ...core.spec.node import Node
from ..facts import backups
from ..facts import postgresql as facts
from ..facts.backups import PendingRestore
from ..session import Session
from . import servers


def plan_from_source(
    session: Session, database: Database, moment: datetime | None, key: tuple[str, str] | None
) -> Database:
    """Record the restore of a new database from the backups in `database.backup`.  Raises ClusterError.

    Returns the database with their locale.  It keeps that place only if this cluster made the backups.
    """
    servers.share_backups(session, database)
    configuration = backups.configuration(session, database, key)
    content = backups.inventory_at(session, database, session.running()[0], configuration)
    target = backups.target(database, content, moment)
    backups.save_pending(session, database, PendingRestore(source=database.backup, target=target))

    restored = replace(database, locale=database.locale or content.repository.locale)
    if content.repository.owner == session.spec.id:
        return restored
    session.report.warn(
        f"{database.backup} is only read, since another cluster may write there. To back up the new database:"
        f" fab postgresql.backup {session.spec.name} {database.id} --to=OTHER_PLACE"
    )
    return replace(restored, backup="")


def is_possible(session: Session, database: Database) -> bool:
    """Whether a database without data is restored, instead of being created empty."""
    return bool(database.backup or backups.pending(session, database))


def discard_replaced(session: Session, database: Database) -> None:
    """Give up the data of a stopped database, if a restore that has succeeded is to replace it."""
    pending = backups.pending(session, database)
    if pending is None or not pending.replaces:
        return

    def discard(node: Node) -> None:
        facts.run(session, database, node, "stop.sh", "discard.sh")

    session.remote.fan_out(session.running(), "discard the data", discard)


def fill(session: Session, database: Database) -> Node:
    """Restore the recorded target, or else the newest state, as the data of a node.  Returns that node."""
    nodes = session.running()
    pending = backups.pending(session, database)
    if pending is None:
        target = backups.target(database, backups.inventory(session, database, nodes[0]))
        pending = PendingRestore(source=database.backup, target=target)
        backups.save_pending(session, database, pending)

    node = next((node for node in nodes if node.name == pending.node), nodes[0])
    source = replace(database, backup=pending.source)
    if source != database:
        servers.install(session, source, [node])
        servers.share_backups(session, source)
    with session.report.step(f"restore {database.id} on {node.name}"):
        facts.run(session, database, node, "stop.sh")
        options = {
            "configuration": backups.configuration(session, source),
            "target": asdict(pending.target),
            "settings": settings.for_replay(database),
        }
        backups.administer(session, database, node, "restore", spare=True, **options)
        backups.administer(session, database, node, "install")
    return node
