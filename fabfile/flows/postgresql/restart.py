"""Restart the servers of a database, so that they apply the settings that need a restart."""

from ...core.errors import UsageError
from ...core.postgresql.status import DatabaseView
from ...core.preview import Step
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
    settling.require_free(session, quorum.require(session), [database_id])
    conversion.convert_first(session, database)
    view = facts.view(session, database)
    sights = facts.answered(facts.look(session, database, session.members()))
    if not view.complete or any(sight.login or sight.server["invalid"] for sight in sights.values()):
        raise UsageError(
            f"all servers of {database_id} must be current, and able to start again: fab postgresql.status"
            f" {session.spec.name} {database_id}"
        )
    standbys = [copy.node for copy in view.copies if copy.node != view.primary]
    order = [*standbys, view.primary]
    if _LIMITS.intersection(view.restart):
        order += standbys  # they take a higher limit before the primary, and a lower one after it
    changes.begin(Step(database_id, "restart its servers, one at a time"))

    for node in order:
        with session.report.step(f"restart the server of {database_id} on {node}"):
            patroni.request(session, node, "restart", database=database_id)
        view = copies.wait(session, database)
    return view
