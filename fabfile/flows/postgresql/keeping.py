"""Complete and verify the backups of databases, before their data is deleted."""

from collections.abc import Sequence
from dataclasses import asdict, dataclass
from datetime import datetime
from functools import partial

from ...core.errors import ClusterError, Problem, named
from ...core.postgresql import settings, timelines
from ...core.postgresql.resources import present
from ...core.postgresql.timelines import End
from ...core.services import suspension
from ...core.spec.database import Database
from ...core.spec.node import Node
from ..facts import backups, pacemaker, postgresql
from ..facts.backups import PendingRestore
from ..pacemaker import configuration
from ..session import Session

_STOP_TIMEOUT = 300  # seconds


@dataclass(frozen=True)
class Stopped:
    """A stopped database.

    end    its last WAL segment; None: its primary was not shut down cleanly
    node   the node for a restore, and whether its data is `spare`, because two others have all of it
    """

    end: End | None
    node: Node
    spare: bool


def problems(session: Session) -> list[Problem]:
    """The databases that would be lost with all machines.

    Those with backups are not: store() completes them, also after an interrupted command has stopped them.
    """
    if all(node.gone for node in session.members()):
        return []
    losses = []
    for database in session.spec.databases:
        if reason := _loss(session, database):
            place = "" if database.backup else " --to=FOLDER"
            text = (
                f"this would delete all replicas of the database {database.id}, and {reason}. To keep the"
                f" data, which `up` then restores: fab postgresql.backup {session.spec.name}"
                f" {database.id}{place}. To delete them, add {named('delete_data')}"
            )
            losses.append(Problem(database.id, "delete_data", text))
    return losses


def _loss(session: Session, database: Database) -> str:
    if not database.backup:
        return "there is no backup"
    view = postgresql.view(session, database)
    if view.behind:
        return f"its backups in {database.backup} lack what was written since {view.behind}"
    if not view.primary and present(pacemaker.cib(session, session.running()), database.id):
        return f"it does not run, so its backups in {database.backup} may lack the latest writes"
    return ""


def store(session: Session, databases: Sequence[Database]) -> None:
    """Stop databases, prove by a restore that their backups have every write, and record it for `up`.

    If that fails, or is interrupted, `up` starts them again.
    """
    for database in databases:
        back_up(session, database)
    for database in databases:
        try:
            _store(session, database)
        except ClusterError as error:
            name = session.spec.name
            raise ClusterError(
                f"{error}\nNo machine was deleted. To start {database.id} again and renew its backup: fab up"
                f" {name} postgresql.backup {name} {database.id} --full"
            ) from error


def _store(session: Session, database: Database) -> None:
    pending = backups.pending(session, database)
    if pending and pending.replaces:
        return  # the data of the nodes was given up for that restore
    if all(copy.state in ("none", "copying") for copy in postgresql.view(session, database).copies):
        return  # `up` has not restored it yet
    stopped = stop(session, database)
    require_clean(database, stopped)
    restore = restore_beside(session, database, stopped)
    backups.administer(session, database, stopped.node, "clean")
    backups.save_pending(session, database, PendingRestore(source=restore.source, target=restore.target))


def back_up(session: Session, database: Database, *, full: bool = False) -> None:
    """Make a backup, if the database has a primary.  It bridges any gap in the archived WAL."""
    primary = postgresql.view(session, database).primary
    options = {"configuration": backups.configuration(session, database), "full": full}
    for node in session.running():
        if node.name == primary:
            with session.report.step(f"back up {database.id} to {database.backup}"):
                backups.administer(session, database, node, "backup", **options)


def stop(session: Session, database: Database) -> Stopped:
    """Stop a database and the services that depend on it, and archive the rest of its WAL."""
    nodes = session.running()
    ids = [database.id]
    primary = postgresql.view(session, database).primary
    with session.report.step(f"complete the backups of {database.id}"):
        suspend = partial(suspension.suspend, ids=ids)
        status = configuration.change(session, suspend, stopped=ids, seconds=_STOP_TIMEOUT)
        if any(resource.active for resource in status.resources if resource.id == database.id):
            raise ClusterError(f"{database.id} does not stop: fab cluster.status {session.spec.name}")
        finish = partial(backups.administer, session, database, action="finish")
        controls = session.remote.fan_out(nodes, "complete the backups", finish)

    ends = {name: timelines.shutdown_end(control) for name, control in controls.items()}
    end = max(filter(None, ends.values()), default=None)
    complete = {name for name in ends if end and ends[name] == end}
    node = min(nodes, key=lambda node: (node.name == primary, node.name in complete))
    return Stopped(end, node, spare=len(complete - {node.name}) >= 2)


def require_clean(database: Database, stopped: Stopped) -> None:
    """Raise ClusterError unless the archive is known to end with the last write."""
    if stopped.end is None:
        raise ClusterError(
            f"{database.id} was not shut down cleanly, so its backups may lack the latest writes"
        )


def restore_beside(
    session: Session, database: Database, stopped: Stopped, moment: datetime | None = None
) -> PendingRestore:
    """Restore the state at a moment, or the last one, into a scratch folder.  Raises ClusterError."""
    node = stopped.node
    with session.report.step(f"restore {database.id} into a scratch folder on {node.name}"):
        target = backups.target(database, backups.inventory(session, database, node), moment, stopped.end)
        options = {
            "target": asdict(target),
            "settings": settings.for_replay(database),
            "spare": stopped.spare,
        }
        backups.administer(session, database, node, "restore", **options)
    return PendingRestore(source=database.backup, target=target, node=node.name, replaces=True)
