"""Remove a database with its data."""

from dataclasses import replace

from ...core.errors import Problem, UsageError, named
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.relations import needed_by
from ...effects import changes
from .. import loop
from ..facts import backups, patroni, places
from ..facts import postgresql as facts
from ..metrics.switch import follow_databases
from ..pacemaker import addresses, configuration, quorum, settling
from ..proxy import routing
from ..session import Session
from . import conversion, dumps, etcd, views


def remove(session: Session, database_id: str, *, delete_data: bool = False) -> None:
    """Stop a database, and delete its copies on all nodes.

    Raises UsageError without `delete_data`.  May be interrupted and repeated.
    """
    database = views.find(session, database_id)
    nodes = [node for node in session.members() if node.running]
    if users := list(needed_by(database_id, session.spec.services)):
        raise UsageError(f"{database_id} is needed by {listed(users)}: change or remove these services first")
    if nodes and not delete_data:
        text = (
            f"this deletes the data of {database_id} on all nodes. Save them first (pg_dumpall), then add"
            f" {named('delete_data')}"
        )
        raise UsageError(Problem(database_id, "delete_data", text))
    if nodes:
        settling.require_free(session, quorum.require(session), [database_id])
    changes.begin(Step(database_id, "stop it, and delete its data on all nodes"))
    if nodes:
        with session.report.step(f"stop {database_id}"):
            configuration.remove(session, [database_id])
        with session.report.step(f"delete the data of {database_id}"):
            session.remote.fan_out(
                nodes,
                "delete the data",
                lambda node: facts.run(session, database, node, "stop.sh", "delete.sh"),
            )
    if off := [node.name for node in session.members() if not (node.running or node.gone)]:
        session.report.warn(
            f"the files of {database_id} stay on {listed(off)}, which must run for their deletion. To get rid"
            f" of them: fab cluster.nodes.replace {session.spec.name} INDEX"
        )

    rest = tuple(each for each in session.spec.databases if each != database)
    if nodes and all(conversion.is_unconverted(session, other) for other in rest):
        etcd.remove_etcd(session)
    elif nodes and patroni.election(session, database).config:
        patroni.request(session, patroni.etcd_member(session), "forget", database=database_id)
    session.save_spec(replace(session.spec, databases=rest))
    addresses.release(session, [database])
    backups.forget_pending(session, database)
    session.store.forget_secret(facts.secret(database))
    session.store.forget_secret(places.key_file(database_id))
    dumps.delete(session, database)
    session.store.forget_secret(patroni.server_secret(database))
    if nodes and not database.ip:
        loop.take(session, routing.PHASE)
    follow_databases(session)
