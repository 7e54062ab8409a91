"""Make another node the primary of a database, without a failure."""

from ...core.errors import ClusterError, UsageError
from ...core.postgresql.status import DatabaseView
from ...core.preview import Step
from ...core.spec.database import Database
from ...core.spec.node import node_name
from ...effects import changes
from ...effects.waiting import wait_until
from ..facts import postgresql as facts
from ..pacemaker import quorum, settling
from ..session import Session
from . import copies, views

_SWITCHED = 120  # seconds


def switch(session: Session, database_id: str, index: int | None = None) -> DatabaseView:
    """Make the node of that index the primary, or the standby that is most current.

    Raises UsageError if a copy is not current.
    """
    database, found = _look(session, database_id)
    standbys = sorted(
        (each for each in found.copies if each.state == "streaming"), key=lambda each: each.behind or 0
    )
    wanted = node_name(index) if index is not None else standbys[0].node if standbys else ""
    if wanted and wanted == found.primary:
        session.report.note(f"{wanted} is the primary of {database_id} already")
        changes.begin()
        return found
    if wanted not in [each.node for each in standbys] or not found.complete:
        raise UsageError(
            f"the copies of {database_id} must be current before the primary changes: fab postgresql.status"
            f" {session.spec.name} {database_id}"
        )
    changes.begin(Step(database_id, f"make {wanted} its primary instead of {found.primary}"))
    # What the old primary has to write to its disk before it stops, it writes now.
    nodes = {node.name: node for node in session.running()}
    facts.run(session, database, nodes[found.primary], "sql.sh", stdin=b"checkpoint;\n")
    facts.run(session, database, nodes[wanted], "switch.sh")
    return _switched(session, database, wanted)


def force(session: Session, database_id: str, index: int) -> DatabaseView:
    """Make a copy the primary although others, which may have more, are lost.

    Raises UsageError if there is a primary, or no complete copy on that node.
    """
    database, found = _look(session, database_id)
    node = session.node(index)
    state = next((each.state for each in found.copies if each.node == node.name), "unknown")
    if found.primary:
        raise UsageError(f"{database_id} has a primary, {found.primary}, so nothing has to be lost")
    if state not in ("not connected", "stopped"):
        raise UsageError(f"{node.name} has no complete copy of {database_id}: its state is {state}")
    changes.begin(Step(database_id, f"make {node.name} its primary, without what only lost copies have"))
    facts.run(session, database, node, "promote.sh")
    _switched(session, database, node.name)
    copies.ensure(session, database)
    return facts.view(session.clear_cache(), database)


def _look(session: Session, database_id: str) -> tuple[Database, DatabaseView]:
    database = views.find(session, database_id)
    settling.require_free(session, quorum.require(session), [database_id])
    return database, facts.view(session, database)


def _switched(session: Session, database: Database, node: str) -> DatabaseView:
    """Wait until that node is the primary, and all is well."""

    def switched() -> bool:
        return facts.view(session.clear_cache(), database).primary == node

    with session.report.step(f"make {node} the primary of {database.id}"):
        if not wait_until(switched, timeout=_SWITCHED):
            name = session.spec.name
            raise ClusterError(f"{node} has not become the primary. Failures: fab cluster.status {name}")
    return copies.wait(session, database)
