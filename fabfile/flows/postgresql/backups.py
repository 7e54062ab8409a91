"""Make backups of a database, and check them."""

from dataclasses import asdict, replace
from datetime import datetime
from functools import partial

from ...core.backups.places import Access
from ...core.ec2.account import backup_problems
from ...core.errors import ClusterError, Problem, UsageError, named
from ...core.postgresql import settings
from ...core.postgresql.repository import BackupCheck, Repository, bucket_problems
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.database import Database, problems
from ...core.spec.node import Node
from ...effects import changes
from .. import account
from ..facts import backups, patroni
from ..facts import postgresql as facts
from ..replicas import places
from ..session import Session
from . import copies, guard, servers, views
from .keeping import back_up


def declare(session: Session, database_id: str, to: str) -> Database:
    """Check the place of a database's backups, and save it.  A dry run may call this.  Raises UsageError."""
    known = views.find(session, database_id)
    database = replace(known, backup=to.rstrip("/") or known.backup)
    _require_valid(session, known, database)
    access = places.for_entry(session, database.backup, database.id, "to")
    guard.prepare_change(session, known)
    primary = views.primary(session, known)

    account.allow_backups(session, database.backup)
    # The place is saved only if it works: archiving into a bad one would leave a gap in the WAL.
    changes.do(partial(_prepare_place, session, database, primary, access, is_new=database != known))
    databases = tuple(database if other == known else other for other in session.spec.databases)
    session.save_spec(replace(session.spec, databases=databases))
    return database


def require_encryption(session: Session, database: Database, *, unencrypted: bool) -> None:
    """Raise UsageError if a new bucket would get no key without `unencrypted`, or a place has one with it."""
    if unencrypted and places.passphrase(session, database.backup):
        text = f"the backups in {database.backup} are encrypted with the cluster's key"
        raise UsageError(Problem(database.id, "unencrypted", f"{text}: leave {named('unencrypted')} out"))
    if not unencrypted and (exposure := places.exposure(session, database.backup)):
        raise UsageError(Problem(database.id, "to", f"{exposure}, or add {named('unencrypted')}"))


def make(session: Session, database: Database, *, full: bool = False) -> Repository:
    """Let a database archive to its declared place, and back it up."""
    copies.ensure(session, database)
    if "archive_mode" in facts.view(session, database).restart:
        raise ClusterError(
            f"the servers of {database.id} must restart once before their first backup: fab"
            f" postgresql.restart {session.spec.name} {database.id}. Then run the same command again"
        )
    primary = views.primary(session, database)
    back_up(session, database, full=full)
    return facts.backups(session, database, [primary])[primary.name]


def _require_valid(session: Session, known: Database, database: Database) -> None:
    if not database.backup:
        text = (
            f"the backups of {database.id} need a repository. Add {named('to')} with a folder that is"
            " mounted on all nodes, or s3://BUCKET/FOLDER"
        )
        raise UsageError(Problem(database.id, "to", text))
    earlier = set(settings.problems(known))
    conflicts = [problem for problem in settings.problems(database) if problem not in earlier]
    of_place = [*bucket_problems(database), *backup_problems(session.spec, database)]
    if refusals := [*problems([database], ()), *conflicts, *of_place]:
        raise UsageError(refusals)


def _prepare_place(
    session: Session, database: Database, primary: Node, access: Access, *, is_new: bool
) -> None:
    """Create the repository, unless it is another's, and make sure that every node reaches it."""
    if is_new:
        places.connect_entries(session, database.backup, access, [database.id], writes=True)
    answering = patroni.servers(session, database)
    nodes = [node for node in session.running() if node.name in answering]
    servers.install(session, database, nodes)
    places.share(session, database.backup)
    configuration = backups.configuration(session, database)
    read = partial(backups.inventory_at, session, database, configuration=configuration)

    with session.report.step(f"prepare {database.backup}"):
        content = read(primary)
        owner = content.repository.owner
        # Backups of earlier versions name no cluster.
        if content.repository.backups and owner != session.spec.id and (owner or is_new):
            whose = f"the cluster {owner}" if owner else "an unknown cluster"
            text = (
                f"{database.backup} has the backups of {whose}. Choose another repository with {named('to')}"
            )
            raise UsageError(Problem(database.id, "to", text))
        backups.administer(session, database, primary, "create", configuration=configuration, is_new=is_new)

        contents = session.remote.fan_out(nodes, "read the repository", read)
        system = contents[primary.name].repository.system
        if others := [name for name, seen in contents.items() if seen.repository.system != system]:
            raise ClusterError(
                f"{database.backup} on {listed(others)} is not the same folder as on {primary.name}. Mount a"
                " folder of a file server on all nodes, or use s3://BUCKET/FOLDER"
            )


def check(session: Session, database_id: str, moment: datetime | None = None) -> BackupCheck:
    """Restore the state at a moment, or the last one, into a scratch folder, and verify it.

    Raises ClusterError if that fails.
    """
    database = views.find(session, database_id)
    views.require_backups(session, database)
    view = facts.view(session, database)
    standby_room = {copy.node: copy.free or -1 for copy in view.copies if copy.node != view.primary}
    node = max(session.running(), key=lambda node: standby_room.get(node.name, 0))
    changes.begin(Step(node.name, f"restore {database_id} into a scratch folder, verify it, and delete it"))

    with session.report.step(f"restore {database_id} into a scratch folder on {node.name}, and verify it"):
        content = backups.inventory(session, database, node)
        target = backups.target(database, content, moment)
        options = {"target": asdict(target), "settings": settings.for_replay(database)}
        result = backups.administer(session, database, node, "check", **options)
    times = {made.label: made.time for made in content.repository.backups}
    return BackupCheck(
        node=node.name,
        label=target.label,
        time=result["time"] or times[target.label],
        databases=tuple(result["databases"]),
        size=result["size"],
    )
