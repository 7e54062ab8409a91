"""Give unconverted standbys the data of the primary."""

from ....core.postgresql.status import DatabaseView
from ....core.spec.database import Database
from ....core.spec.node import Node
from ...facts import postgresql as facts
from ...pacemaker import quorum
from ...postgresql import servers
from ...session import Session
from .nodes import SCRIPTS, await_streaming, nodes_named, run_on


def clone_standby(session: Session, database: Database, view: DatabaseView) -> str:
    """Give a standby new data from the primary.  Returns its name; empty if none streams."""
    standbys = nodes_named(session, [copy.node for copy in view.copies if copy.state == "streaming"])
    if not standbys:
        return ""
    answers = run_on(session, database, [node.name for node in standbys], f"{SCRIPTS}/room.sh")
    with_room = [node for node in standbys if answers[node.name].strip()]
    node = (with_room or standbys)[0]

    with session.report.step(f"clone {database.id} from {view.primary} to {node.name}"):
        if with_room:
            facts.run(session, database, node, f"{SCRIPTS}/clone.sh", values={"primary": view.primary})
        else:
            if len(standbys) == 1:
                session.report.warn(
                    f"writes wait until the only standby, {node.name}, is cloned in its place"
                )
            _reclone(session, database, node, view.primary)
    return node.name


def _reclone(session: Session, database: Database, node: Node, primary: str) -> None:
    """Clone a standby in its place.

    The primary's unit would give up its role as soon as no majority has a copy, and then nothing could be
    cloned.  So it pauses, and after a failure it stays paused.
    """
    [server] = nodes_named(session, [primary])
    unit = f"sirikata-postgresql@{database.id}.service"
    session.remote.sudo(server, f"systemctl stop {unit}")
    facts.run(session, database, node, f"{SCRIPTS}/reclone.sh")
    await_streaming(session, database, node.name)
    session.remote.sudo(server, f"systemctl start {unit}")


def recreate(session: Session, database: Database, node: Node) -> None:
    """Delete the data of an unconverted standby, and wait until Patroni has cloned the primary."""
    with session.report.step(f"re-create the standby of {database.id} on {node.name}"):
        facts.run(
            session, database, node, f"{SCRIPTS}/retire.sh", "stop.sh", "discard.sh", f"{SCRIPTS}/unmark.sh"
        )
        servers.write_files(session, database, [node])
        member = quorum.require(session).member(node.name)
        if member and member.online and not member.idle:
            await_streaming(session, database, node.name)
