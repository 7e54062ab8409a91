"""Restart the servers of a database, so that they apply the settings that need a restart."""

from collections.abc import Sequence

from ...core.errors import UsageError
from ...core.postgresql.status import DatabaseView
from ...core.preview import Step
from ...core.spec.database import Database
from ...effects import changes
from ..facts import patroni
from ..facts import postgresql as facts
from ..pacemaker import quorum, settling
from ..session import Session
from . import conversion, copies, views

# A standby's value must never be below the primary's: "Hot Standby" in PostgreSQL's manual.
_LIMITS = {
    "max_connections",
    "max_locks_per_transaction",
    "max_prepared_transactions",
    "max_worker_processes",
}


def restart(session: Session, database_id: str) -> DatabaseView:
    """Restart one server after the other.  Raises UsageError unless all are current and would start again."""
    database = views.find(session, database_id)
    nodes = order(session, database)
    changes.begin(Step(database_id, "restart its servers, one at a time"))
    return in_turn(session, database, nodes)


def order(session: Session, database: Database) -> list[str]:
    """The nodes in the order of their restarts.  Raises the UsageError of restart()."""
    settling.require_free(session, quorum.require(session), [database.id])
    conversion.convert_first(session, database)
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
