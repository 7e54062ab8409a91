"""Carry databases to another release of Debian.  Their dumps wait on this computer until they run there."""

import re
from dataclasses import replace

from ...core.errors import ClusterError
from ...core.postgresql import resources, settings
from ...core.spec.cluster import ClusterSpec
from ...core.spec.database import LOCALE, VERSIONS, Database
from ...core.spec.node import Node
from ...core.spec.relations import needed_by
from ..facts import backups, pacemaker, patroni
from ..facts import postgresql as facts
from ..pacemaker import configuration
from ..replicas.archives import Archive
from ..session import Session
from . import views
from .keeping import back_up

# PostgreSQL 17 does not start with these settings of version 15: its release notes, "Migration".
_REMOVED = {
    *("db_user_namespace", "force_parallel_mode", "old_snapshot_threshold"),
    *("promote_trigger_file", "trace_recovery_messages", "vacuum_defer_cleanup_age"),
}


def archive(database: Database) -> Archive:
    return Archive("postgresql", database.id)


def _mark(database: Database) -> str:
    """All operators share this file, so a dump no longer counts once any of them has started the database."""
    return f"postgresql-{database.id}.dumped"


def is_pending(session: Session, database: Database) -> bool:
    """Whether any operator has its dump."""
    return session.store.secret(_mark(database)) is not None


def exists(session: Session, database: Database) -> bool:
    """Whether this home has its dump."""
    return is_pending(session, database) and archive(database).exists(session)


def delete(session: Session, database: Database) -> None:
    session.store.forget_secret(_mark(database))
    archive(database).delete(session)


def _is_exported(session: Session, database: Database) -> bool:
    """Whether its dump has all of its data, since it has not run since."""
    if not exists(session, database):
        return False
    cib = pacemaker.cib_if_formed(session)
    if cib:
        return not resources.configured(cib, database.id)
    # An interrupted command has terminated a part of the machines, or has yet to form the new ones.
    remaining = [node for node in session.members() if not node.gone]
    return len(remaining) < session.spec.size or not _has_data(session, database)


def _has_data(session: Session, database: Database) -> bool:
    servers = patroni.servers(session, database).values()
    return bool(patroni.silent(session)) or any(server.data for server in servers)


def problems(session: Session, database: Database, release: str) -> list[str]:
    """Why a database cannot be carried to that release."""
    name = session.spec.name
    version = VERSIONS[release]
    if version == database.version or _is_exported(session, database):
        return []
    if version < database.version:
        return [f"{database.id} runs on PostgreSQL {database.version}, and cannot return to {version}"]
    texts = [
        f"PostgreSQL {version} has no setting {setting}: remove it from {database.id} first"
        for setting in sorted(_REMOVED.intersection(settings.given(database)))
    ]
    running = [node for node in session.members() if node.running]
    if len(running) < session.spec.size or facts.view(session, database).state != "running":
        texts.append(f"{database.id} and all nodes must run for its dump. To repair them: fab up {name}")
    elif not patroni.manages(session, database):
        texts.append(f"{database.id} must be converted first: fab postgresql.convert {name} {database.id}")
    return texts


def export(session: Session, database: Database) -> None:
    """Stop the clients of a database, save its dump, and stop it.  `up` undoes that."""
    if _is_exported(session, database):
        return
    nodes = session.running()
    delete(session, database)

    with session.report.step(f"stop the clients of {database.id}"):
        users = needed_by(database.id, session.spec.services).keys() & pacemaker.services(session, nodes)
        if users:
            configuration.remove(session, sorted(users))
        session.remote.fan_out(
            nodes, "stop the clients", lambda node: facts.run(session, database, node, "lock-out.sh")
        )
    if database.backup:
        back_up(session, database)

    primary = views.primary(session, database)
    with session.report.step(f"dump {database.id}, load the dump as a trial, and save it on this computer"):
        options = {"locale": database.locale or LOCALE, "settings": settings.for_replay(database)}
        folder = backups.administer(session, database, primary, "dump", **options)
        archive(database).download(session, primary.name, folder)
        session.store.save_secret(_mark(database), b"yes\n")
        backups.administer(session, database, primary, "clear-dump")
    with session.report.step(f"stop {database.id}"):
        configuration.remove(session, [database.id])


def for_release(spec: ClusterSpec, release: str) -> ClusterSpec:
    """With that release's PostgreSQL, also in the names of packages such as postgresql-15-cron."""
    if not spec.databases:
        return spec
    version = VERSIONS[release]
    former = re.compile(rf"^(postgresql-(?:.+-)?){spec.databases[0].version}(?=-|$)")
    needs = []
    for need in spec.software.needs:
        name = former.sub(rf"\g<1>{version}", need.name) if need.kind == "package" else need.name
        needs.append(replace(need, name=name))
    databases = tuple(replace(database, version=version) for database in spec.databases)
    return replace(spec, databases=databases, software=replace(spec.software, needs=tuple(needs)))


def fill(session: Session, database: Database) -> Node:
    """Load the dump as the data of a node, and compare the rows of each table.  Returns that node."""
    node = session.running()[0]
    name = session.spec.name
    with session.report.step(f"load the dump of {database.id} on {node.name}, and check it"):
        facts.run(
            session, database, node, "stop.sh", "create.sh", values={"locale": database.locale or LOCALE}
        )
        archive(database).upload(
            session, node.name, backups.administer(session, database, node, "clear-dump")
        )
        try:
            backups.administer(session, database, node, "load", settings=settings.for_replay(database))
        except ClusterError as error:
            raise ClusterError(
                f"{error}\nThe data of {database.id} are safe in {archive(database).path(session)}. To try"
                f" again: fab up {name}; to return to Debian 12: fab cluster.roll {name} --release=bookworm"
            ) from error
    return node


def finish(session: Session, database: Database) -> None:
    """Delete the dump of a database that runs, once its backups go on."""
    primary = views.primary(session, database)
    if database.backup:
        backups.administer(session, database, primary, "upgrade")
        back_up(session, database)
    delete(session, database)
