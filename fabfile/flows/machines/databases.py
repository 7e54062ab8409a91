"""Copies of databases on nodes: no command deletes the last ones of what was acknowledged."""

from collections.abc import Sequence

from ...core.errors import Problem, UsageError, named
from ...core.postgresql import etcd
from ...core.postgresql.resources import configured, present
from ...core.spec.database import LEAST_NODES, Database, majority
from ...core.spec.node import Node
from ...effects.waiting import wait_until
from ..facts import pacemaker, patroni, postgresql
from ..pacemaker import configuration, primaries
from ..session import Session

# Seconds for a copy to catch up with what it has missed while its node restarted.
_BACK = 600


def require_kept(session: Session) -> None:
    """Raise UsageError if the cluster has databases that are lost with all machines.

    Those with backups are not: store() completes them.  One that an interrupted command has stopped is stored
    already, or will be.
    """
    name, problems = session.spec.name, list[Problem]()
    nodes = [node for node in session.members() if not node.gone]
    for database in session.spec.databases if nodes else ():
        found = postgresql.view(session, database)
        if not database.backup:
            why = "and there is no backup"
        elif found.behind:
            why = f"and its backups in {database.backup} lack what was written since {found.behind}"
        elif not found.primary and present(pacemaker.cib(session, session.running()), database.id):
            why = f"and it does not run, so its backups in {database.backup} may lack the latest writes"
        else:
            continue
        text = (
            f"this would delete all copies of the database {database.id}, {why}. To keep the data, so that"
            f" `up` restores them: fab postgresql.backup {name} {database.id}"
            f"{'' if database.backup else ' --to=FOLDER'}. To delete them, add {named('delete_data')}"
        )
        problems.append(Problem(database.id, "delete_data", text))
    if problems:
        raise UsageError(problems)


def store(session: Session, databases: Sequence[Database]) -> None:
    """Back databases up, stop them, and remove them from the configuration once the backups have everything.

    If that fails, or is interrupted, `up` starts them again.
    """
    if not databases:
        return
    nodes = session.running()
    cib = pacemaker.cib(session, nodes)
    there = [each for each in databases if configured(cib, each.id)]
    if not there:
        return
    ids = [each.id for each in there]

    def complete(node: Node) -> None:
        for database in there:
            postgresql.run(session, database, node, "stored.sh")

    with session.report.step(f"complete the backups of {', '.join(ids)}"):
        for database in there:
            # The log since this backup is enough, whatever happened to what was stored before.
            if found := postgresql.view(session, database).primary:
                primary = next(node for node in nodes if node.name == found)
                postgresql.run(session, database, primary, "backup.sh")
        configuration.remove(
            session, ids, lambda: session.remote.fan_out(nodes, "complete the backups", complete)
        )


def loss(session: Session, node: Node, *, for_good: bool = False) -> str:
    """Why a database would be lost, or could not be written to, without that node; empty: none would.

    `for_good`: the cluster then has a node less.
    """
    name, size = session.spec.name, session.spec.size
    for database in session.spec.databases:
        if for_good and size <= LEAST_NODES:
            return (
                f"the database {database.id} needs {LEAST_NODES} nodes. Add another one first: fab"
                f" cluster.nodes.add {name}"
            )
        found = postgresql.view(session, database)
        left = [each.node for each in found.copies if each.current and each.node != node.name]
        if len(left) < majority(size):
            return (
                f"without {node.name}, too few current copies of the database {database.id} would be left"
                f" ({', '.join(left) or 'none'}). Wait until the others are current: fab postgresql.status"
                f" {name} {database.id}"
            )
    if patroni.running(session) and not etcd.survives(patroni.etcd_states(session), node.name):
        return f"without {node.name}, etcd would have no majority. Repair it first: fab up {name}"
    return ""


def wait(session: Session) -> None:
    """Wait until the copies on all active nodes are current; warns if that takes long."""
    if not session.spec.databases:
        return

    def current() -> bool:
        session.clear_cache()
        return all(primaries.is_settled(session, database) for database in session.spec.databases)

    with session.report.step("wait for the copies of databases"):
        if not wait_until(current, timeout=_BACK, poll=0.5, longest=5):
            session.report.warn(f"not all copies are current: fab cluster.status {session.spec.name}")
