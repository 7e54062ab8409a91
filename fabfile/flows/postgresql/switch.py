"""Make another node the primary of a database, without a failure."""

from ...core.errors import UsageError
from ...core.postgresql.status import DatabaseView
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.database import Database
from ...core.spec.node import node_name
from ...effects import changes
from ..facts import patroni
from ..facts import postgresql as facts
from ..pacemaker import primaries
from ..session import Session
from . import copies, guard, views


def switch(session: Session, database_id: str, index: int | None = None) -> DatabaseView:
    """Make the node of that index the primary, or the standby that is most current.

    Raises UsageError if it does not stream, or could not write afterwards.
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
    if wanted not in [each.node for each in standbys]:
        raise UsageError(
            f"only a streaming standby can become the primary of {database_id}: fab postgresql.status"
            f" {session.spec.name} {database_id}"
        )
    primaries.require_switchable(session, database)
    guard.ensure_patroni(session, database)
    changes.begin(Step(database_id, f"make {wanted} its primary instead of {found.primary}"))
    primaries.switch_over(session, database, found.primary, wanted)
    return copies.wait(session, database)


def force(session: Session, database_id: str, index: int) -> DatabaseView:
    """Make a server the primary although others, which may have more, are lost.

    Raises UsageError if there is a primary, if that node has no data, or if a server that may have more can
    still return: its timeline and the new one could get the same number, and Patroni would not rewind it.
    """
    database, view = _look(session, database_id)
    name = session.spec.name
    node = session.node(index).name
    servers = patroni.servers(session, database)
    if primary := view.primary or patroni.election(session, database).leader:
        raise UsageError(f"{database_id} has a primary, {primary}, so nothing has to be lost")
    if node not in servers or not servers[node].data:
        raise UsageError(
            f"{node} has no complete replica of {database_id}: fab postgresql.status {name} {database_id}"
        )
    timeline = servers[node].timeline
    ahead = [other for other, server in servers.items() if server.data and server.timeline > timeline]
    if rivals := [*patroni.silent(session), *ahead]:
        give_up = f"terminate {name} --index=INDEX --force --delete-data"
        if session.spec.provider == "adhoc":
            give_up = f"replace {name} INDEX --host=HOST"
        raise UsageError(
            f"{listed(rivals)} may have writes that {node} lacks. To bring nodes back: fab up {name}; to give"
            f" one up first: fab cluster.nodes.{give_up}"
        )

    changes.begin(
        Step(database_id, f"make {node} its primary, and give up the writes that only the lost replicas have")
    )
    if patroni.manages(session, database):
        copies.start(session, database)
        patroni.request(session, node, "appoint", database=database_id, leader=node)
    else:
        guard.ensure_patroni(session, database, primary=node)
        copies.start(session, database)
    return copies.wait(session, database)


def _look(session: Session, database_id: str) -> tuple[Database, DatabaseView]:
    database = views.find(session, database_id)
    guard.require_free(session, database)
    return database, facts.view(session, database)
