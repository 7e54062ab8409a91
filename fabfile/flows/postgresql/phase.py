"""The phase of databases: etcd has its members, and each database runs with a server on every node."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from ...core.files import answers
from ...core.look import Question
from ...core.postgresql import etcd, extensions, resources, settings, status
from ...core.postgresql.patroni import Server, question, version_warnings
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.cluster import ClusterSpec
from ...core.spec.database import Database
from ...core.spec.node import Node
from ..facts import pacemaker, patroni, postgresql
from ..phase import Operation, Phase
from ..session import Session
from . import copies, declared_extensions, dropped, dumps, recovery, restart, servers

_Action = Callable[[Session], object]


@dataclass(frozen=True, kw_only=True)
class DatabaseFacts:
    """A database that Patroni is to run.

    started      whether Pacemaker is supposed to run it
    configured   whether etcd has the dynamic configuration that it should have
    led          whether it has a primary, or is paused
    read_only    whether its commits wait for a standby
    uninstalled  the nodes that lack packages
    outdated     the files that differ, by node
    extensions   the extensions that it uses and that are not installed, by node
    absent       the roles that it declares and lacks, and its new databases
    dropped      the databases that it declares and has lost; only the user creates them again
    uncreated    the extensions that it declares and lacks
    servers      what each node has of it
    is_dumped    whether its dump for another release of Debian is still kept
    is_blank     whether this home takes it to have no data to lose
    restartable  whether its servers can restart, one at a time, while it takes writes
    """

    started: bool = True
    configured: bool = True
    led: bool = True
    read_only: bool = False
    uninstalled: Sequence[str] = ()
    outdated: Mapping[str, Sequence[str]] = field(default_factory=dict)
    extensions: Mapping[str, Sequence[str]] = field(default_factory=dict)
    absent: Sequence[str] = ()
    dropped: Sequence[str] = ()
    uncreated: Sequence[str] = ()
    servers: Mapping[str, Server] = field(default_factory=dict)
    is_dumped: bool = False
    is_blank: bool = False
    restartable: bool = True

    @property
    def unpatched(self) -> list[str]:
        """The nodes whose Patroni runs without today's repairs."""
        return [name for name, server in self.servers.items() if server.outdated]


@dataclass(frozen=True, kw_only=True)
class Facts:
    """The state of all databases.

    databases      those that Patroni is to run, by id
    lost           the ids of those with neither data nor backups; only the user creates them again
    members        the state of etcd, by node
    etcd_outdated  the nodes on which files of etcd differ
    """

    databases: Mapping[str, DatabaseFacts] = field(default_factory=dict)
    lost: Sequence[str] = ()
    members: Mapping[str, etcd.State] = field(default_factory=dict)
    etcd_outdated: Sequence[str] = ()


def questions(session: Session, node: Node) -> list[Question[Any]]:
    if node.role != "node" or not session.spec.databases:
        return []
    asked: list[Question[Any]] = [pacemaker.CIB, etcd.question()]
    for database in session.spec.databases:
        asked += [question(database), status.question(database, node), extensions.question(database)]
        if database.extensions:
            asked.append(extensions.declared_question(database))
    return asked


def gather(session: Session) -> Facts:
    databases = {}
    lost = []
    for database in session.spec.databases:
        if is_lost(session, database):
            lost.append(database.id)
        elif patroni.manages(session, database):
            databases[database.id] = _gather_database(session, database)

    members = patroni.etcd_states(session) if databases else {}
    outdated = [
        name
        for name, state in members.items()
        if answers.outdated(state.files, patroni.etcd_files(session, name))
    ]
    return Facts(databases=databases, lost=lost, members=members, etcd_outdated=outdated)


def is_lost(session: Session, database: Database) -> bool:
    """Whether a database has neither data on the nodes nor backups."""
    return not (recovery.is_possible(session, database) or copies.exists(session, database))


def _gather_database(session: Session, database: Database) -> DatabaseFacts:
    cib = pacemaker.cib(session, session.running())
    election = patroni.election(session, database)
    config = patroni.config(session, database)
    return DatabaseFacts(
        started=resources.present(cib, database.id),
        configured=election.config == config,
        led=bool(election.leader or config["pause"]),
        read_only=postgresql.view(session, database).state == "read-only",
        uninstalled=[
            name for name, server in patroni.servers(session, database).items() if not server.installed
        ],
        outdated=servers.outdated(session, database),
        extensions=session.answers(session.running(), extensions.question(database)),
        absent=copies.absent(session, database),
        dropped=dropped.names(session, database),
        uncreated=declared_extensions.absent(session, database),
        servers=patroni.servers(session, database),
        is_dumped=dumps.is_pending(session, database),
        is_blank=recovery.is_blank(session, database),
        restartable=restart.can_spare_server(session, database),
    )


def plan(spec: ClusterSpec, facts: Facts) -> list[Operation]:
    databases = [database for database in spec.databases if database.id in facts.databases]
    of_etcd = _plan_etcd(spec, facts) if databases else []
    operations = [_plan_repairs(databases, facts, of_etcd)]

    for database in databases:
        state = facts.databases[database.id]
        if state.is_dumped:
            action = "back it up, and delete its dump" if database.backup else "delete its dump, once it runs"
            operations.append(
                Operation([Step(database.id, action)], partial(dumps.finish, database=database))
            )
        if state.started and state.is_blank:  # a `down --delete-data` was interrupted
            step = Step(database.id, "record that it has data")
            operations.append(Operation([step], partial(recovery.forget_blank, database=database)))
        if state.absent:
            step = Step(database.id, "create its roles and databases", tuple(state.absent))
            operations.append(Operation([step], partial(copies.create_absent, database=database)))
        if state.uncreated:
            step = Step(database.id, "create its extensions", tuple(state.uncreated))
            operations.append(Operation([step], partial(declared_extensions.create, database=database)))
        if state.unpatched and state.restartable:
            action = f"restart Patroni on {listed(state.unpatched)}, one at a time, to load its bug fixes"
            step = Step(database.id, action, effect="restart")
            operations.append(Operation([step], partial(restart.restart_outdated, database=database)))
    return operations


def _plan_repairs(databases: Sequence[Database], facts: Facts, of_etcd: Sequence[Step]) -> Operation:
    """One operation for all, so that a database without a primary delays the start of no other one."""
    steps = list(of_etcd)
    actions: list[_Action] = []
    waits: list[_Action] = []
    for database in databases:
        state = facts.databases[database.id]
        of_servers = _server_steps(database.id, state)
        own_steps = [*of_servers, *_election_steps(database.id, state)]
        steps += own_steps

        if of_etcd or of_servers or not (state.started and state.configured):
            actions.append(partial(copies.start, database=database))
        if of_etcd or own_steps:
            waits.append(partial(_await_writes, database=database))
    return Operation(steps, partial(_run_all, actions=[*actions, *waits]))


def _server_steps(database_id: str, database: DatabaseFacts) -> list[Step]:
    """The steps until every node has the packages and the files of a server."""
    steps = []
    for node in database.uninstalled:
        steps.append(Step(node, f"install the packages of {database_id}"))
    for node, paths in database.outdated.items():
        steps.append(Step(node, f"configure its server of {database_id}", tuple(paths)))
    return steps


def _election_steps(database_id: str, database: DatabaseFacts) -> list[Step]:
    """The next step towards a primary that takes writes, if there is none yet."""
    if not database.started:
        return [Step(database_id, "start it")]
    if not database.configured:
        return [Step(database_id, "configure its Patroni")]
    if not database.led:
        return [Step(database_id, "wait for a primary")]
    if database.read_only:
        return [Step(database_id, "wait for a standby that confirms its writes")]
    return []


def _plan_etcd(spec: ClusterSpec, facts: Facts) -> list[Step]:
    if not etcd.agreed(facts.members).healthy:
        return [Step(spec.name, "start etcd")]
    changes = etcd.changes(spec.node_names, facts.members)
    leaving = sorted({*changes.remove, *changes.wipe} - {*changes.join})
    steps = [Step(node, "configure etcd") for node in facts.etcd_outdated]
    if reason := etcd.refusal(facts.members):
        steps.append(Step(spec.name, "compact and defragment etcd, which refuses writes", (reason,)))
    steps += [Step(node, "leave etcd") for node in leaving]
    steps += [Step(node, "join etcd") for node in changes.join]
    return steps


def warnings(spec: ClusterSpec, facts: Facts) -> list[str]:
    lines = [line for database in spec.databases for line in settings.warnings(database)]
    for database_id, database in facts.databases.items():
        lines += extensions.warnings(spec.name, database_id, database.extensions)
        lines += version_warnings(database.servers)
    return lines


def shortfalls(spec: ClusterSpec, facts: Facts) -> list[str]:
    lines = []
    for database_id in facts.lost:
        lines.append(
            f"the database {database_id} and its services do not run, since no machine has its data. To"
            " create it again, empty: fab up --file=FILE --delete-data, or fab postgresql.add"
            f" {spec.name} {database_id} --delete-data"
        )
    for database_id, database in facts.databases.items():
        if database.dropped:
            lines.append(
                f"{database_id} has lost these databases: {listed(database.dropped)}. Restore them from a"
                " backup; or, to create them again, empty: fab up --file=FILE --delete-data, or fab"
                f" postgresql.add {spec.name} {database_id} --delete-data"
            )
        if database.unpatched:
            lines.append(
                f"Patroni on {listed(database.unpatched)} runs without its latest bug fixes, so {database_id}"
                " can lose acknowledged writes. To load them, end any maintenance, and once all servers are"
                f" current: fab up {spec.name}"
            )
    return lines


def _run_all(session: Session, actions: Sequence[_Action]) -> None:
    for action in actions:
        action(session)


def _await_writes(session: Session, database: Database) -> None:
    copies.wait(session, database)
    # Only a primary can tell which are absent, and migrations need them.
    copies.create_absent(session, database)


PHASE = Phase(questions=questions, gather=gather, plan=plan, warnings=warnings, shortfalls=shortfalls)
