"""Restart the servers of a database one at a time: for settings that need it, or for a new Patroni."""

from collections.abc import Sequence

from ...core.errors import ClusterError, UsageError
from ...core.postgresql import etcd, resources
from ...core.postgresql.status import DatabaseView
from ...core.preview import Step
from ...core.spec.database import Database
from ...core.templates import script
from ...effects import changes
from ..facts import pacemaker, patroni
from ..facts import postgresql as facts
from ..pacemaker import primaries
from ..session import Session
from . import copies, guard, views

# A standby's value must never be below the primary's: "Hot Standby" in PostgreSQL's manual.
_LIMITS = {
    "max_connections",
    "max_locks_per_transaction",
    "max_prepared_transactions",
    "max_worker_processes",
}
# Seconds.  Patroni's unit limits its stop, but not its start, which may first delete an unfinished clone.
_TIMEOUT = 3600


def restart(session: Session, database_id: str) -> DatabaseView:
    """Restart one server after the other.  Raises UsageError unless all are current and would start again."""
    database = views.find(session, database_id)
    nodes = order(session, database)
    changes.begin(Step(database_id, "restart its servers, one at a time"))
    return in_turn(session, database, nodes)


def order(session: Session, database: Database) -> list[str]:
    """The nodes in the order of their restarts.  Raises the UsageError of restart()."""
    guard.prepare_change(session, database)
    view = facts.view(session, database)
    sights = facts.answered(facts.look(session, database, session.members()))
    if not view.complete or any(sight.login or sight.server["invalid"] for sight in sights.values()):
        raise UsageError(
            f"all servers of {database.id} must be current, and able to start again: fab postgresql.status"
            f" {session.spec.name} {database.id}"
        )
    standbys = [copy.node for copy in view.copies if copy.node != view.primary]
    nodes = [*standbys, view.primary]
    if _LIMITS.intersection(view.restart):
        nodes += standbys  # they take a higher limit before the primary, and a lower one after it
    return nodes


def in_turn(session: Session, database: Database, nodes: Sequence[str]) -> DatabaseView:
    """Restart the server on each of those nodes, and wait for it."""
    for node in nodes:
        with session.report.step(f"restart the server of {database.id} on {node}"):
            patroni.request(session, node, "restart", database=database.id)
        copies.wait(session, database)
    return facts.view(session, database)


def can_spare_server(session: Session, database: Database) -> bool:
    """Whether a database takes writes without any one of its running servers, and may switch over."""
    view = facts.view(session, database)
    current = {copy.node for copy in view.copies if copy.current}
    cib = pacemaker.cib(session, session.running())
    if view.state != "running" or len(current) < 3:
        return False
    if resources.held_nodes(cib) or patroni.config(session, database)["pause"]:
        return False
    if etcd.refusal(patroni.etcd_states(session)):
        return False
    return not facts.login_problem(session, database, session.members())


def restart_outdated(session: Session, database: Database) -> None:
    """Restart each Patroni that an earlier launcher has started, since a reload does not load the new one.

    The standbys come first, then the primary after a switchover.  It ends early if the database cannot spare
    a server.  May be interrupted and repeated.  Raises ClusterError.
    """
    primary = facts.view(session, database).primary
    outdated = [name for name, server in patroni.servers(session, database).items() if server.outdated]
    for name in sorted(outdated, key=lambda name: name == primary):
        if not can_spare_server(session, database):
            return
        _restart_patroni(session, database, name)


def _restart_patroni(session: Session, database: Database, name: str) -> None:
    election = patroni.election(session, database)
    if election.leader == name:
        successors = [candidate for candidate in election.candidates if candidate != name]
        if not successors:
            raise ClusterError(
                f"{database.id} has no synchronous standby that could take over from {name}: fab"
                f" postgresql.status {session.spec.name} {database.id}"
            )
        primaries.switch_over(session, database, name, successors[0])
        copies.wait(session, database)

    [node] = [node for node in session.running() if node.name == name]
    with session.report.step(f"restart the Patroni of {database.id} on {name}"):
        session.remote.sudo(node, script("patroni/restart.sh", id=database.id), timeout=_TIMEOUT)
    copies.wait(session, database)
