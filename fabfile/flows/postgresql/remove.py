"""Remove a database with its data."""

from dataclasses import replace

from ...core.errors import Problem, UsageError, named
from ...core.report import listed
from ...core.spec.database import Database
from ...core.spec.relations import needed_by
from .. import loop
from ..facts import backups, patroni, places
from ..facts import postgresql as facts
from ..metrics.phase import follow_databases
from ..pacemaker import addresses, configuration, quorum, settling
from ..proxy import routing
from ..session import Session
from . import dropped, dumps, etcd, recovery


def require_removable(session: Session, database: Database, *, delete_data: bool) -> None:
    """Raise UsageError if a service needs a database, or if it has data and `delete_data` is not set."""
    nodes = [node for node in session.members() if node.running]
    if users := list(needed_by(database.id, session.spec.services)):
        raise UsageError(f"{database.id} is needed by {listed(users)}: change or remove these services first")
    if nodes and not delete_data:
        text = (
            f"this deletes the data of {database.id} on all nodes. Save them first (pg_dumpall), then add"
            f" {named('delete_data')}"
        )
        raise UsageError(Problem(database.id, "delete_data", text))
    if nodes:
        settling.require_free(session, quorum.require(session), [database.id])


def delete(session: Session, database: Database) -> None:
    """Stop a database, and delete its copies on all nodes.  May be interrupted and repeated."""
    nodes = [node for node in session.members() if node.running]
    if nodes:
        with session.report.step(f"stop {database.id}"):
            configuration.remove(session, [database.id])
        with session.report.step(f"delete the data of {database.id}"):
            session.remote.fan_out(
                nodes,
                "delete the data",
                lambda node: facts.run(session, database, node, "stop.sh", "delete.sh"),
            )
    if off := [node.name for node in session.members() if not (node.running or node.gone)]:
        session.fall_short(
            f"the files of {database.id} stay on {listed(off)}, which must run for their deletion. To get rid"
            f" of them: fab cluster.nodes.replace {session.spec.name} INDEX"
        )

    rest = tuple(each for each in session.spec.databases if each != database)
    if nodes and not any(patroni.manages(session, other) for other in rest):
        etcd.remove_etcd(session)
    elif nodes and patroni.election(session, database).config:
        patroni.request(session, patroni.etcd_member(session), "forget", database=database.id)
    session.save_spec(replace(session.spec, databases=rest))
    addresses.release(session, [database])
    backups.forget_pending(session, database)
    recovery.forget_blank(session, database)
    dropped.forget_uncreated(session, database)
    session.store.forget_secret(facts.secret(database))
    session.store.forget_secret(places.key_file(database.id))
    dumps.delete(session, database)
    session.store.forget_secret(patroni.server_secret(database))
    if nodes and not database.ip:
        loop.take(session, routing.PHASE)
    follow_databases(session)
