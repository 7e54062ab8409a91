"""Backups of databases, and the return to an earlier state."""

import json
from dataclasses import replace
from datetime import datetime

from ...core.errors import ClusterError, Problem, UsageError, named
from ...core.postgresql.repository import Repository
from ...core.postgresql.resources import present
from ...core.postgresql.status import DatabaseView
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.database import Database, problems
from ...core.spec.node import Node
from ...effects import changes
from ..facts import pacemaker
from ..facts import postgresql as facts
from ..machines import databases
from ..pacemaker import configuration, quorum, settling
from ..session import Session
from . import add, copies, views


def backup(session: Session, database_id: str, to: str = "") -> Repository:
    """Back up a database now, and from now on continuously.  Returns what the repository has.

    `to`: where the backups are from now on.  May be interrupted and repeated.
    """
    known = views.find(session, database_id)
    database = replace(known, backup=to.rstrip("/") or known.backup)
    name = session.spec.name
    if not database.backup:
        text = (
            f"the backups of {database_id} need a place. Add {named('to')} with a folder that all nodes have"
            " or s3://BUCKET/FOLDER"
        )
        raise UsageError(Problem(database_id, "to", text))
    if wrong := list(problems([database], ())):
        raise UsageError(wrong)
    key = copies.s3_key(session, database, anew=database != known)
    settling.require_free(session, quorum.require(session), [database_id])
    seen = facts.view(session, known)
    if not seen.primary:
        raise ClusterError(f"{database_id} has no primary: fab postgresql.status {name} {database_id}")
    rest = tuple(each for each in session.spec.databases if each != known)
    session = session.save_spec(replace(session.spec, databases=(*rest, database)))
    changes.begin(Step(database_id, f"back it up to {database.backup}"))
    if key:
        session.store.save_secret(facts.key_of(database), json.dumps(key).encode())
    copies.ensure(session, database)
    if "archive_mode" in facts.view(session.clear_cache(), database).restart:
        raise ClusterError(
            f"the servers of {database_id} must restart once before their first backup: fab cluster.roll"
            f" {name} --restart. Then run the same command again"
        )
    primary = next(node for node in session.running() if node.name == seen.primary)
    with session.report.step(f"back up {database_id} to {database.backup}"):
        facts.run(session, database, primary, "repository.sh")
        # Each node may become the primary.
        found = facts.backups(session, database, session.running())
        if others := [name for name, each in found.items() if each.system != found[primary.name].system]:
            raise ClusterError(
                f"{database.backup} on {listed(others)} is not the same folder as on {primary.name}. Mount a"
                " folder of a file server on all nodes, or use s3://BUCKET/FOLDER"
            )
        facts.run(session, database, primary, "backup.sh")
    return facts.backups(session.clear_cache(), database, [primary])[primary.name]


def restore(
    session: Session, wanted: Database, moment: datetime | None = None, *, delete_data: bool = False
) -> tuple[DatabaseView, dict[str, str]]:
    """Return a database to its state at a moment; None: to the last one in its backups.

    What it has now stays in the backups.  A database that the cluster does not have is created from the
    backups of that id in `wanted.backup`.  `delete_data`: even if it does not run, so that its latest writes
    cannot be stored.  May be interrupted and repeated.
    """
    database_id, name = wanted.id, session.spec.name
    if wanted.backup and database_id not in [each.id for each in session.spec.databases]:
        return add.add(session, wanted, moment)
    database = views.find(session, database_id)
    if wanted.backup not in ("", database.backup):
        text = f"it exists, with its own backups ({database.backup or 'none yet'}): choose another id"
        raise UsageError(Problem(database_id, "source", text))
    if not database.backup:
        raise UsageError(
            f"{database_id} has no backups. To begin: fab postgresql.backup {name} {database_id} --to=FOLDER"
        )
    settling.require_free(session, quorum.require(session), [database_id])
    nodes = session.running()
    facts.origin(session, database, nodes[0], moment)  # refuses while nothing has changed
    failed = not facts.view(session, database).primary and present(pacemaker.cib(session, nodes), database_id)
    if failed and not delete_data:
        text = (
            f"it does not run, so its backups may lack the latest writes. Repair it first; or, to"
            f" delete them, add {named('delete_data')}"
        )
        raise UsageError(Problem(database_id, "delete_data", text))
    when = moment.isoformat(sep=" ") if moment else "the last moment in its backups"
    changes.begin(Step(database_id, f"stop it, and return it to {when}"))
    if failed:
        configuration.remove(session, [database_id])
    else:
        databases.store(session, [database])

    def discard(node: Node) -> None:
        facts.run(session, database, node, "stop.sh", "discard.sh")

    with session.report.step(f"discard the copies of {database_id}"):
        session.remote.fan_out(nodes, "discard the copies", discard)
    copies.ensure(session.clear_cache(), database, moment=moment)
    return facts.view(session.clear_cache(), database), {}
