"""Copies of databases on nodes: no command deletes the last ones of what was acknowledged."""

from ...core.postgresql import etcd, resources
from ...core.postgresql.patroni import version_warnings
from ...core.spec.database import LEAST_NODES, Database, majority
from ...core.spec.node import Node
from ..facts import pacemaker, patroni, postgresql
from ..pacemaker import primaries
from ..session import Session

# Seconds for a copy to catch up with what it has missed while its node restarted.
_BACK = 600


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
        if _is_half_removed(session, database, node):
            continue
        found = postgresql.view(session, database)
        left = [each.node for each in found.copies if each.current and each.node != node.name]
        if len(left) < majority(size):
            return (
                f"without {node.name}, too few current replicas of the database {database.id} would be left"
                f" ({', '.join(left) or 'none'}). Wait until the others are current: fab postgresql.status"
                f" {name} {database.id}"
            )
        others = [other for other in session.members() if other.name != node.name]
        if problem := postgresql.login_problem(session, database, others):
            return f"without {node.name}, the writes to {database.id} could stop, because {problem}"
    if patroni.running(session) and not etcd.survives(patroni.etcd_states(session), node.name):
        return f"without {node.name}, no majority of etcd would take writes. Repair it first: fab up {name}"
    return ""


def _is_half_removed(session: Session, database: Database, node: Node) -> bool:
    """Whether neither Pacemaker has a database nor the node its data, as after a removal that failed."""
    servers = patroni.servers(session, database)
    if node.name not in servers or servers[node.name].data:
        return False
    return not resources.configured(pacemaker.cib(session, session.running()), database.id)


def wait(session: Session) -> None:
    """Wait until the copies on all active nodes are current; warns if that takes long.

    Raises ClusterError if a database is read-only then.
    """
    if not session.spec.databases:
        return

    def current() -> bool:
        return all(primaries.is_settled(session, database) for database in session.spec.databases)

    with session.report.step("wait for the replicas of the databases"):
        if not session.wait_until(current, timeout=_BACK, poll=0.5, longest=5):
            for database in session.spec.databases:
                primaries.require_writable(session, database)
            session.report.warn(f"not all replicas are current: fab cluster.status {session.spec.name}")


def warn_of_versions(session: Session) -> None:
    """Report each installed version of Patroni that was not tested.  All databases share the package."""
    for database in session.spec.databases[:1]:
        for text in version_warnings(patroni.servers(session, database)):
            session.report.warn(text)
