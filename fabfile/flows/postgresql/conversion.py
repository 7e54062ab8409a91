"""Convert a database that the agent `ocf:sirikata:postgresql` runs to one that Patroni runs.

Only the primary's data is trusted: that agent lets a standby diverge unnoticed.  So one standby is cloned
first, both servers restart under Patroni, and then the other standbys are re-created one at a time.
"""

from collections.abc import Collection
from dataclasses import replace
from functools import partial

from ...core.errors import ClusterError
from ...core.postgresql import handover, resources
from ...core.postgresql.handover import Handover
from ...core.postgresql.patroni import config
from ...core.postgresql.status import DatabaseView
from ...core.preview import Step
from ...core.spec.database import Database
from ...core.spec.node import Node
from ...effects import changes
from ..facts import pacemaker, patroni
from ..facts import postgresql as facts
from ..pacemaker import addresses, configuration, quorum, settling
from ..session import Session
from . import etcd, servers, trial, views

_TIMEOUT = 120  # seconds for an election, or for a standby that is not being cloned


def convert_database(session: Session, database_id: str) -> DatabaseView:
    """Convert the database of that id, unless Patroni runs all of its servers already."""
    database = views.find(session, database_id)
    if not (patroni.is_unconverted(session, database) or _unconverted(session, database)):
        session.report.note(f"Patroni runs {database_id} already")
        changes.begin()
        return facts.view(session, database)
    changes.begin(Step(database_id, "convert it to Patroni"))
    convert(session, database)
    return facts.view(session, database)


def convert_first(session: Session, database: Database) -> None:
    """Convert an unconverted database that a command is about to change.  A dry run only lists that."""
    if patroni.is_unconverted(session, database):
        changes.do(partial(convert, session, database), Step(database.id, "convert it to Patroni"))


def convert(session: Session, database: Database, primary: str = "") -> list[str]:
    """Convert a database, or the servers that have missed its conversion.  Returns the changes.

    `primary`: the user's choice for a database that has none.  May be interrupted and repeated.  Raises
    UsageError for settings that would keep a server from starting, and ClusterError.
    """
    changed = []
    if patroni.is_unconverted(session, database):
        session.report.note(f"converting {database.id} to Patroni, which interrupts its clients once")
        database = _with_present_port(session, database)
        _prepare(session, database)
        roles = _fix_roles(session, database, primary)
        with session.report.step(f"hand {database.id} over to Patroni"):
            _hand_over(session, database, roles)
        changed.append(f"converted {database.id} to Patroni")

    # Without a primary, an unconverted server may have the only data.
    if (changed or _unconverted(session, database)) and facts.view(session, database).primary:
        if not changed:
            _prepare(session, database)
        for node in _unconverted(session, database):
            _recreate(session, database, node)
            changed.append(f"re-created the standby of {database.id} on {node.name}")
        _run(session, database, patroni.servers(session, database), "convert/clean.sh")
    return changed


def _with_present_port(session: Session, database: Database) -> Database:
    """The command that converts a database may also be about to change its port."""
    for server in patroni.servers(session, database).values():
        if server.port:
            return replace(database, port=server.port)
    return database


def _prepare(session: Session, database: Database) -> None:
    """Do what fails most often, while the database runs undisturbed."""
    servers.require_room(session, database)
    servers.install(session, database, session.running())
    servers.require_open_ports(session, database)
    trial.require_valid(session, database)
    etcd.reconcile_etcd(session)


def _fix_roles(session: Session, database: Database, chosen: str) -> Handover:
    """Choose the servers that Patroni gets, and take the database from the agent that could elect others."""
    cib = pacemaker.cib(session, session.running())
    roles = handover.recorded(cib, database.id)
    if roles is None:
        settling.require_free(session, quorum.require(session), [database.id])
    if chosen:
        roles = Handover(chosen)
    elif roles and not resources.unconverted(cib, database.id):
        return roles
    else:
        roles = _hold_primary(session, database)

    member = patroni.etcd_member(session)
    patroni.request(session, member, "forget", database=database.id)
    dynamic = config(database, paused=False)
    patroni.request(session, member, "configure", database=database.id, config=dynamic, leader=roles.primary)
    agent = addresses.agent(session)
    configuration.change(
        session, partial(handover.replace_agent, database=database, handover=roles, agent=agent)
    )
    return roles


def _hold_primary(session: Session, database: Database) -> Handover:
    """Clone a standby, and keep its primary in that role."""
    release = partial(handover.end, database=database)
    # An interrupted command may have held or stopped the database.
    configuration.change(session, release)
    view = _await_primary(session, database)
    roles = Handover(view.primary, _clone_standby(session, database, view))

    configuration.change(session, partial(handover.begin, database=database, handover=roles))
    if facts.view(session, database).primary != roles.primary:
        configuration.change(session, release)
        raise ClusterError(f"the primary of {database.id} has changed meanwhile. Run the same command again")
    return roles


def _clone_standby(session: Session, database: Database, view: DatabaseView) -> str:
    """Give a standby new data from the primary.  Returns its name; empty if none streams."""
    standbys = _nodes(session, [copy.node for copy in view.copies if copy.state == "streaming"])
    if not standbys:
        return ""
    answers = _run(session, database, [node.name for node in standbys], "convert/room.sh")
    with_room = [node for node in standbys if answers[node.name].strip()]
    node = (with_room or standbys)[0]

    with session.report.step(f"clone {database.id} from {view.primary} to {node.name}"):
        if with_room:
            facts.run(session, database, node, "convert/clone.sh", values={"primary": view.primary})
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
    [server] = _nodes(session, [primary])
    unit = f"sirikata-postgresql@{database.id}.service"
    session.remote.sudo(server, f"systemctl stop {unit}")
    facts.run(session, database, node, "convert/reclone.sh")
    _await_streaming(session, database, node.name)
    session.remote.sudo(server, f"systemctl start {unit}")


def _hand_over(session: Session, database: Database, roles: Handover) -> None:
    """Restart the primary and its new standby under Patroni, and stop the other servers."""
    trusted = (roles.primary, roles.standby)
    unconverted = [node.name for node in _unconverted(session, database)]
    answering = patroni.servers(session, database)
    if roles.primary not in answering and not patroni.election(session, database).leader:
        raise _no_primary(session, database)

    _run(session, database, unconverted, "convert/retire.sh")
    servers.write_files(session, database, _nodes(session, set(unconverted) & set(trusted)))
    if roles.primary in unconverted and facts.view(session, database).primary:
        # The shutdown then has little to write.
        [primary] = _nodes(session, [roles.primary])
        facts.run(session, database, primary, "sql.sh", stdin=b"checkpoint")

    def restart(node: Node) -> None:
        scripts = []
        if node.name in unconverted:
            scripts.append("convert/halt.sh")
        if node.name in unconverted and node.name in trusted:
            scripts.append("convert/unmark.sh")
        if node.name in trusted:
            scripts.append("convert/start.sh")
        swap = "yes" if node.name == roles.standby else ""
        facts.run(session, database, node, *scripts, values={"swap": swap})

    session.remote.fan_out(_nodes(session, answering), "start Patroni", restart)
    _run(session, database, [_await_primary(session, database).primary], "convert/probe.sh")
    configuration.until(session)
    configuration.change(session, partial(handover.end, database=database))
    if roles.standby in answering:
        _await_streaming(session, database, roles.standby)


def _recreate(session: Session, database: Database, node: Node) -> None:
    """Delete the data of an unconverted standby, and wait until Patroni has cloned the primary."""
    with session.report.step(f"re-create the standby of {database.id} on {node.name}"):
        facts.run(session, database, node, "convert/retire.sh", "stop.sh", "discard.sh", "convert/unmark.sh")
        servers.write_files(session, database, [node])
        member = quorum.require(session).member(node.name)
        if member and member.online and not member.idle:
            _await_streaming(session, database, node.name)


def _await_primary(session: Session, database: Database) -> DatabaseView:
    def has_primary() -> bool:
        return bool(facts.view(session, database).primary)

    if not session.wait_until(has_primary, timeout=_TIMEOUT, poll=1, longest=3):
        raise _no_primary(session, database)
    return facts.view(session, database)


def _no_primary(session: Session, database: Database) -> ClusterError:
    name = session.spec.name
    return ClusterError(
        f"{database.id} has no primary, so it cannot be converted. To bring nodes back: fab up {name}. If"
        f" they are lost for good, choose a server: fab postgresql.promote {name} {database.id} INDEX"
    )


def _await_streaming(session: Session, database: Database, name: str) -> None:
    """Wait for a standby, as long as its base backup takes.  Raises ClusterError."""

    def state() -> str:
        view = facts.view(session, database)
        states = {copy.node: copy.state for copy in view.copies}
        return states[name] if view.primary else ""

    while not session.wait_until(lambda: state() == "streaming", timeout=_TIMEOUT, poll=1, longest=3):
        if state() not in ("copying", "catchup"):
            names = f"{session.spec.name} {database.id}"
            raise ClusterError(
                f"the standby of {database.id} on {name} does not stream. To see why: fab postgresql.status"
                f" {names}; to continue: fab postgresql.convert {names}"
            )
        session.report.note(f"{name} is still cloning {database.id}")


def _unconverted(session: Session, database: Database) -> list[Node]:
    names = [name for name, server in patroni.servers(session, database).items() if server.unconverted]
    return _nodes(session, names)


def _nodes(session: Session, names: Collection[str]) -> list[Node]:
    return [node for node in session.running() if node.name in names]


def _run(session: Session, database: Database, names: Collection[str], script: str) -> dict[str, str]:
    def run(node: Node) -> str:
        return facts.run(session, database, node, script)

    return session.remote.fan_out(_nodes(session, names), f"convert {database.id}", run)
