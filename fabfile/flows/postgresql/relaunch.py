"""Restart each Patroni that an earlier launcher has started, since a reload does not load the new one."""

from ...core.errors import ClusterError
from ...core.postgresql import etcd, resources
from ...core.spec.database import Database
from ...core.templates import script
from ..facts import pacemaker, patroni, postgresql
from ..pacemaker import primaries
from ..session import Session
from . import copies

# Seconds.  The unit limits its stop, but not its start, which may first delete an unfinished clone.
_TIMEOUT = 3600


def is_possible(session: Session, database: Database) -> bool:
    """Whether a database takes writes without any one of its running servers, and may switch over."""
    view = postgresql.view(session, database)
    current = {copy.node for copy in view.copies if copy.current}
    cib = pacemaker.cib(session, session.running())
    if view.state != "running" or len(current) < 3:
        return False
    if resources.held_nodes(cib) or patroni.config(session, database)["pause"]:
        return False
    if etcd.refusal(patroni.etcd_states(session)):
        return False
    return not postgresql.login_problem(session, database, session.members())


def restart_outdated(session: Session, database: Database) -> None:
    """Restart the standbys, then the primary after a switchover.  May be interrupted and repeated.

    It ends early if the database cannot spare a server.  Raises ClusterError.
    """
    primary = postgresql.view(session, database).primary
    outdated = [name for name, server in patroni.servers(session, database).items() if server.outdated]
    for name in sorted(outdated, key=lambda name: name == primary):
        if not is_possible(session, database):
            return
        _restart(session, database, name)


def _restart(session: Session, database: Database, name: str) -> None:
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
