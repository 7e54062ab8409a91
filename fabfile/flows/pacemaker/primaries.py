"""The primary of a database: switchovers, whether its address has followed, and why there is none."""

from ...core.errors import ClusterError, UsageError
from ...core.pacemaker.addresses import resource_id
from ...core.pacemaker.status import ClusterStatus
from ...core.postgresql import etcd, resources
from ...core.postgresql.patroni import NOBODY, SYNCHRONOUS
from ...core.spec.database import Database
from ...core.spec.node import Node
from ..facts import pacemaker, patroni, postgresql
from ..session import Session

_TIMEOUT = 120  # seconds


def require_switchable(session: Session, database: Database) -> None:
    """Raise UsageError if a switchover would fail, or leave a primary that no standby can follow."""
    if problem := postgresql.login_problem(session, database, session.members()):
        raise UsageError(f"a new primary of {database.id} could not write, because {problem}")
    if database in patroni.running(session) and (reason := etcd.refusal(patroni.etcd_states(session))):
        raise UsageError(
            f"{database.id} cannot get a new primary, because etcd refuses writes ({reason}). To repair it:"
            f" fab up {session.spec.name}"
        )


def require_dispensable(session: Session, node: Node) -> None:
    """Raise UsageError if a database that accepts writes would not without the server on a node."""
    for database in patroni.running(session):
        view = postgresql.view(session, database)
        current = [copy.node for copy in view.copies if copy.current]
        if view.state != "running" or node.name not in current:
            continue
        if len(current) <= 2:
            raise UsageError(
                f"without {node.name}, no standby would confirm the writes to {database.id}. Bring another"
                f" standby back first: fab postgresql.status {session.spec.name} {database.id}"
            )
        if view.primary == node.name:
            require_switchable(session, database)
        elif reason := etcd.refusal(patroni.etcd_states(session)):
            raise UsageError(
                f"the writes to {database.id} would wait for {node.name}, because etcd refuses writes"
                f" ({reason}). To repair it: fab up {session.spec.name}"
            )


def require_writable(session: Session, database: Database) -> None:
    """Raise ClusterError if the commits to a database wait for a standby."""
    view = postgresql.view(session, database)
    if view.state != "read-only":
        return
    remedy = postgresql.login_problem(session, database, session.members())
    if not remedy:
        remedy = (
            f"no standby confirms them. To see why: fab postgresql.status {session.spec.name} {database.id}"
        )
    raise ClusterError(f"{database.id} is read-only: its commits wait, because {remedy}")


def switch_over(session: Session, database: Database, primary: str, candidate: str) -> None:
    """Make a streaming standby the primary, and wait until it accepts writes.  Raises ClusterError."""

    def switched() -> bool:
        view = postgresql.view(session, database)
        return view.primary == candidate and view.state == "running"

    with session.report.step(f"make {candidate} the primary of {database.id}"):
        patroni.request(session, primary, "switch_over", database=database.id, candidate=candidate)
        if not session.wait_until(switched, timeout=_TIMEOUT, poll=0.5, longest=2):
            require_writable(session, database)
            raise ClusterError(
                f"{candidate} has not become the primary: fab postgresql.status {session.spec.name}"
                f" {database.id}"
            )


def vacate(session: Session, node: Node) -> None:
    """Switch over the databases whose primary is on a node, if they have a standby that can take over."""
    for database in patroni.running(session):
        election = patroni.election(session, database)
        held = resources.held_nodes(pacemaker.cib(session, session.running()))
        successors = [name for name in election.candidates if name not in (node.name, *held)]
        if election.leader == node.name and successors:
            switch_over(session, database, node.name, successors[0])


def is_settled(session: Session, database: Database) -> bool:
    """Whether the address takes writes, each active node streams, and a standby could take over."""
    view = postgresql.view(session, database)
    session.report.node(database.id, ", ".join(f"{copy.node} {copy.state}" for copy in view.copies))
    status = pacemaker.look(session, session.members()).found if view.state == "running" else None
    if status is None:
        return False
    active = {node.name for node in status.nodes if node.online and not node.standby}
    current = {copy.node for copy in view.copies if copy.current}
    if not active <= current or view.primary not in _led_to(status, database):
        return False
    if database not in patroni.running(session):
        return True
    return len(patroni.election(session, database).candidates) >= min(len(current), 1 + SYNCHRONOUS)


def _led_to(status: ClusterStatus, database: Database) -> list[str]:
    """The nodes to which clients are led: by the address, or by proxies, which are told with Pacemaker."""
    if database.ip:
        copies = [copy for copy in status.resources if copy.id == resource_id(database.ip)]
    else:
        copies = [copy for copy in status.resources if copy.id == database.id and copy.role == "Promoted"]
    return [node for copy in copies for node in copy.nodes]


def why_no_primary(session: Session, database: Database) -> str:
    """What keeps Patroni from electing a primary, and the way out."""
    name = session.spec.name
    election = patroni.election(session, database)
    promote = f"fab postgresql.promote {name} {database.id} INDEX"
    if not election.config:
        return f"etcd has no majority. To repair it: fab up {name}"
    if reason := etcd.refusal(patroni.etcd_states(session)):
        return f"etcd refuses writes ({reason}). To repair it: fab up {name}"
    if election.config.get("pause"):
        return f"Patroni is paused for maintenance. For details: fab cluster.status {name}"
    if election.leader:
        return (
            f"Patroni considers {election.leader} the primary, and restarts or replaces a server that hangs"
            f" or fails within a minute. Its log is in: fab service.logs {name} {database.id}"
        )
    if election.candidates == (NOBODY,):
        return (
            f"most of etcd was lost, so it is not known which server has all writes. To choose one: {promote}"
        )
    return (
        f"only {' or '.join(election.candidates)} can be promoted without losing acknowledged writes. To"
        f" bring nodes back: fab up {name}; their log is in: journalctl -u sirikata-patroni@{database.id}. If"
        f" their data is lost for good, choose another server: {promote}"
    )
