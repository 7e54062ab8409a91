"""Start a database: one node gets its data, Patroni adopts that, and the other nodes clone it."""

from functools import partial

from ...core.errors import ClusterError
from ...core.postgresql import extensions, files, resources
from ...core.postgresql.status import DatabaseView, Sight
from ...core.report import listed
from ...core.spec.database import LOCALE, Database
from ...core.spec.node import Node
from ...effects import keys
from ..facts import backups, pacemaker, patroni
from ..facts import postgresql as facts
from ..pacemaker import addresses, configuration, primaries
from ..session import Session
from . import declared_extensions, dropped, dumps, etcd, recovery, servers, views

# Seconds for an election and for the standbys.  Those of a large database take longer, unattended.
_TIMEOUT = 120


def ensure(session: Session, database: Database) -> list[str]:
    """Run a server of a database on every node that answers, and wait for them.  Returns the changes.

    If no node has data, it is restored from its backups; without backups, it is created empty.
    May be interrupted and repeated.
    """
    changed = start(session, database)
    if changed:
        wait(session, database)
    return changed


def start(session: Session, database: Database) -> list[str]:
    """Like ensure(), without waiting."""
    nodes = session.running()
    servers.require_room(session, database)
    changed = servers.install(session, database, nodes)
    servers.require_open_ports(session, database)
    changed += etcd.reconcile_etcd(session)
    changed += servers.configure(session, database)

    recovery.discard_replaced(session, database)
    if not exists(session, database):
        _fill(session, database)
    recovery.forget_blank(session, database)
    backups.forget_pending(session, database)
    if patroni.election(session, database).config != patroni.config(session, database):
        patroni.configure(session, database)
        changed.append(f"configured the Patroni of {database.id}")
    if not resources.present(pacemaker.cib(session, nodes), database.id):
        put = partial(resources.put, database=database, agent=addresses.agent(session))
        configuration.change(session, put, seconds=0)
        changed.append(f"started the database {database.id}")
    return changed


def exists(session: Session, database: Database) -> bool:
    """Whether a node that answers has data of a database, or Pacemaker is supposed to run it."""
    has_data = any(server.data for server in patroni.servers(session, database).values())
    return has_data or resources.present(pacemaker.cib(session, session.running()), database.id)


def _fill(session: Session, database: Database) -> None:
    """Give a node the first data directory."""
    pending = backups.pending(session, database)
    silent = patroni.silent(session)
    if silent and not (pending and pending.replaces):
        raise ClusterError(
            f"{listed(silent)} may have data of {database.id}, and must answer first: fab up"
            f" {session.spec.name}"
        )
    if dumps.exists(session, database):
        node = dumps.fill(session, database)
    elif recovery.is_possible(session, database):
        node = recovery.fill(session, database)
    else:
        node = session.running()[0]
        values = {"locale": database.locale or LOCALE}
        with session.report.step(f"create {database.id} on {node.name}"):
            facts.run(session, database, node, "stop.sh", "create.sh", values=values)
        dropped.note_uncreated(session, database, database.databases)
        adopt(session, database, node, extensions.init_statements(database))
        return
    adopt(session, database, node)


def adopt(session: Session, database: Database, node: Node, more_sql: str = "") -> None:
    """Make the data directory of a node the origin of a stopped database, with its roles and databases."""
    patroni.request(session, node.name, "forget", database=database.id)
    patroni.configure(session, database, leader=node.name)
    sql = _statements(session, database) + more_sql.encode()
    facts.run(session, database, node, "stop.sh", "fill.sh", stdin=sql)
    dropped.forget_uncreated(session, database)


def create_declared(session: Session, database: Database, primary: Node) -> None:
    """Give a running server its roles, and the databases that it has never had."""
    facts.run(session, database, primary, "sql.sh", stdin=_statements(session, database))
    dropped.forget_uncreated(session, database)


def _statements(session: Session, database: Database) -> bytes:
    passwords = facts.passwords(session, database)
    verifiers = {role: files.verifier(password, keys.salt()) for role, password in passwords.items()}
    return files.statements(database, verifiers, dropped.uncreated(session, database)).encode()


def absent(session: Session, database: Database) -> list[str]:
    """The declared roles that its primary lacks, and its new databases; none while it takes no writes."""
    view = facts.view(session, database)
    sight = facts.look(session, database, session.members()).get(view.primary)
    if view.state != "running" or not isinstance(sight, Sight):
        return []
    roles = [name for name in database.logins if name not in sight.server["roles"]]
    databases = dropped.uncreated(session, database)
    return [*(f"role {name}" for name in roles), *(f"database {name}" for name in databases)]


def create_absent(session: Session, database: Database) -> None:
    """Create the declared roles and extensions that its primary lacks, and its new databases."""
    if absent(session, database):
        create_declared(session, database, views.primary(session, database))
    declared_extensions.create(session, database)


def wait(session: Session, database: Database) -> DatabaseView:
    """Wait until a database accepts writes at its address, and its standbys can take over.

    A standby that takes longer is a note.  Raises ClusterError if there is no primary, or its commits wait.
    """

    def settles() -> bool:
        is_settled = partial(primaries.is_settled, session, database)
        return bool(session.wait_until(is_settled, timeout=_TIMEOUT, poll=0.5, longest=2))

    def awaits_first_standby() -> bool:
        view = facts.view(session, database)
        return view.state == "read-only" and any(copy.state in ("copying", "catchup") for copy in view.copies)

    with_data = {name for name, server in patroni.servers(session, database).items() if server.data}
    candidates = patroni.election(session, database).candidates
    if not candidates or with_data.intersection(candidates):
        with session.report.step(f"wait for the primary and the standbys of {database.id}"):
            while not settles() and awaits_first_standby():
                session.report.note(f"{database.id} accepts writes once its first standby is cloned")

    view = facts.view(session, database)
    if not view.primary:
        raise ClusterError(f"{database.id} has no primary: {primaries.why_no_primary(session, database)}")
    primaries.require_writable(session, database)
    if behind := [copy.node for copy in view.copies if not copy.current]:
        session.report.note(f"{listed(behind)}: the replica of {database.id} is not current yet")
    return view
