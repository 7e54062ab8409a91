"""The steps by which a database that is started gets its data from backups."""

from dataclasses import asdict, replace
from datetime import datetime

from ...core.backups.places import Access, Entry
from ...core.postgresql import settings
from ...core.spec.backup import Restore
from ...core.spec.database import NO_ADDRESS, Database
from ...core.spec.node import Node
from ..facts import backups
from ..facts import postgresql as facts
from ..facts.backups import PendingRestore
from ..replicas import places
from ..session import Session
from . import dumps, servers


def plan_from_source(
    session: Session, database: Database, moment: datetime | None, access: Access
) -> Database:
    """Record the restore of a new database from the backups in `database.backup`.  Raises ClusterError.

    Returns the database with their locale.  It keeps that place only if this cluster made the backups.
    """
    places.connect_entries(session, database.backup, access, [database.id], writes=False)
    configuration = backups.configuration(session, database)
    content = backups.inventory_at(session, database, session.running()[0], configuration)
    target = backups.target(database, content, moment)
    backups.save_pending(session, database, PendingRestore(source=database.backup, target=target))

    restored = replace(database, locale=database.locale or content.repository.locale, restored=True)
    if content.repository.owner == session.spec.id:
        return restored
    if session.spec.writable(database.backup):
        session.report.warn(
            f"{database.backup} is only read, since another cluster may write there. To back up the new"
            f" database: fab postgresql.backup {session.spec.name} {database.id} --to=OTHER_REPOSITORY"
        )
    return replace(restored, backup="")


def writer(session: Session, entry: Entry, restore: Restore | None) -> str | None:
    """See Kind.backup_writer()."""
    node = session.running()[0]
    known = session.spec.database(entry.subject)
    new = Database(id=entry.subject, address=NO_ADDRESS, version=servers.version(session))
    database = replace(known or new, backup=entry.place)
    servers.install(session, database, session.running())
    content = backups.inventory_at(session, database, node, backups.configuration(session, database))
    if not content.repository.backups:
        return None
    if restore:
        backups.target(database, content, restore.moment)
    return content.repository.owner


def is_possible(session: Session, database: Database) -> bool:
    """Whether a database without data is restored, instead of being created empty."""
    return bool(database.backup or backups.pending(session, database) or dumps.exists(session, database))


def _blank_mark(database: Database) -> str:
    return f"postgresql-{database.id}-blank"


def is_blank(session: Session, database: Database) -> bool:
    """Whether a database has no data to lose: it was never created, or the user has deleted its data."""
    return session.store.secret(_blank_mark(database)) is not None


def note_blank(session: Session, database: Database) -> None:
    session.store.save_secret(_blank_mark(database), b"\n")


def forget_blank(session: Session, database: Database) -> None:
    session.store.forget_secret(_blank_mark(database))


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
        places.share(session, source.backup)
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
