"""The phases for wanted databases: additions and changes before the services, removals after them."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import partial
from typing import Any

from ...core import preinstall
from ...core.clusterfile.edits import completed
from ...core.clusterfile.wanted import Wanted
from ...core.look import Question
from ...core.postgresql import options, status
from ...core.postgresql.repository import Repository
from ...core.postgresql.status import Sight
from ...core.preview import Step
from ...core.releases.secrets import database_name
from ...core.report import listed
from ...core.spec.cluster import ClusterSpec
from ...core.spec.database import NO_ADDRESS, Database
from ...core.spec.node import Node
from ...core.spec.service import database_of
from ..facts import pacemaker, postgresql
from ..phase import UNSTATED, Operation, Phase, edit
from ..replicas.kind import Added
from ..session import Session
from ..software import phase as software
from . import add, backups, copies, dropped, recovery, remove, restart, views
from . import phase as repairs


@dataclass(frozen=True)
class Facts:
    """The databases of the specification.

    lost     the ids of those with neither data nor backups
    blank    the ids of those that have no data to lose
    dropped  the listed databases that a server has lost, by its id
    pending  the settings that wait for a restart, by the id of their database
    """

    lost: Sequence[str] = ()
    pending: Mapping[str, Sequence[str]] = field(default_factory=dict)
    blank: Sequence[str] = ()
    dropped: Mapping[str, Sequence[str]] = field(default_factory=dict)


def questions(session: Session, node: Node) -> list[Question[Sight]]:
    if node.role != "node":
        return []
    return [status.question(database, node) for database in session.spec.databases]


def gather(session: Session) -> Facts:
    databases = session.spec.databases
    if not databases:
        return Facts()
    pending = {database.id: postgresql.view(session, database).restart for database in databases}
    state = repairs.gather(session)
    gone = {database_id: server.dropped for database_id, server in state.databases.items()}
    return Facts(state.lost, pending, _blank(session), gone)


def _blank(session: Session) -> list[str]:
    return [database.id for database in session.spec.databases if recovery.is_blank(session, database)]


def _gather_early(session: Session) -> Facts:
    """The facts that are known before the machines are repaired."""
    databases = session.spec.databases
    if databases and not session.members():
        lost = [database.id for database in databases if not recovery.is_possible(session, database)]
        return Facts(lost, blank=_blank(session))
    return gather(session) if pacemaker.cib_if_formed(session) else Facts()


def plan(
    spec: ClusterSpec, facts: Facts, *, entries: Sequence[Database], added: Added, restarts: bool = True
) -> list[Operation]:
    """`restarts`: whether servers restart for their settings; otherwise `added` also hears of changes."""
    operations = []
    for entry in entries:
        known = spec.database(entry.id)
        # Completed now, since new local machines may be in another network, with other addresses.
        wanted = completed(spec, entry)
        if known and facts.dropped.get(entry.id):
            operations.append(_recreate_dropped(known, facts.dropped[entry.id], migrates=True))

        is_lost = entry.id in facts.lost
        if is_lost:
            step: Step | None = _recreation_step(spec, wanted, is_blank=entry.id in facts.blank)
        else:
            step = _put_step(known, wanted, restarts=restarts)
        if step:
            operations.append(_put(step, wanted, added, is_lost=is_lost, restarts=restarts))

        pending = tuple(facts.pending.get(entry.id, ()))
        if restarts and pending and not is_lost and not (step and step.effect):
            step = Step(entry.id, "restart its servers for these settings", pending, "restart")
            operations.append(Operation([step], partial(_restart, database_id=entry.id)))
        if wanted.backup != (known.backup if known else ""):
            operations.append(_back_up(wanted))
    return operations


def _recreation_step(spec: ClusterSpec, database: Database, *, is_blank: bool) -> Step:
    if is_blank:
        return Step(database.id, "create it, empty")
    hint = f"without a cluster file: fab postgresql.add {spec.name} {database.id} --delete-data"
    return Step(
        database.id, "create it again, empty: no machine has its data", (hint,), consent="delete_data"
    )


def _recreate_dropped(server: Database, names: Sequence[str], *, migrates: bool) -> Operation:
    """`migrates`: whether the same command goes on to deploy their services."""

    def predict(spec: ClusterSpec) -> ClusterSpec:
        return _without_releases(spec, server, names) if migrates else spec

    def recreate(session: Session) -> None:
        session.save_spec(predict(session.spec))
        dropped.note_uncreated(session, server, names)
        copies.create_absent(session, server)

    action = f"create these dropped databases again, empty: {listed(names)}"
    return Operation([Step(server.id, action, consent="delete_data")], recreate, predict=predict)


def _put_step(known: Database | None, wanted: Database, *, restarts: bool) -> Step | None:
    details: tuple[str, ...] = (f"databases: {', '.join(wanted.databases)}",)
    if wanted.container_logins:
        details += (f"container logins: {', '.join(dict(wanted.container_logins))}",)
    if known is None:
        return Step(wanted.id, "add this PostgreSQL server", details)
    differences = tuple(options.differences(known, wanted))
    if not differences:
        return None

    same_server = replace(
        known,
        databases=wanted.databases,
        roles=wanted.roles,
        clients=wanted.clients,
        extensions=wanted.extensions,
        init=wanted.init,
        container_logins=wanted.container_logins,
    )
    if restarts and options.differences(same_server, wanted):
        action = "change its options, and restart its servers if they need it"
        return Step(wanted.id, action, differences, "restart")
    return Step(wanted.id, "change its options", differences)


def _put(step: Step, database: Database, added: Added, *, is_lost: bool, restarts: bool) -> Operation:
    """Add a database, or change its options.  `is_lost`: it is known, but no machine has its data."""

    def declare(session: Session) -> add.Declared:
        known = session.spec.database(database.id)
        if is_lost:
            session.save_spec(_without_releases(session.spec, database))
        # A new database is restored from the place that it is given.
        entry = replace(database, backup=known.backup if known else session.spec.source(database.id))
        moment = session.spec.restore.moment if session.spec.restore else None
        return add.declare(session, entry, moment)

    def put(session: Session) -> None:
        declared = declare(session)
        view = add.provide(session, declared)
        if declared.passwords or not restarts:
            added(view, declared.passwords)

        may_restart = restarts and (step.effect == "restart" or declared.known is None or is_lost)
        if may_restart and postgresql.view(session, views.find(session, database.id)).restart:
            _restart(session, database.id)

    def predict(spec: ClusterSpec) -> ClusterSpec:
        others = [other for other in spec.databases if other.id != database.id]
        spec = replace(spec, databases=(*others, database))
        return _without_releases(spec, database) if is_lost else spec

    def rehearse(session: Session) -> None:
        """Raise the refusals of a services file's database, and save it for the services that follow."""
        if not restarts:
            declare(session)

    return Operation([step], put, rehearse=rehearse, predict=predict)


def _restart(session: Session, database_id: str) -> None:
    database = views.find(session, database_id)
    restart.in_turn(session, database, restart.order(session, database))


def _back_up(
    wanted: Database, backed_up: Callable[[Repository], None] = lambda repository: None, *, full: bool = False
) -> Operation:
    def back_up(session: Session) -> None:
        database = backups.declare(session, wanted.id, wanted.backup)
        backed_up(backups.make(session, database, full=full))

    return Operation([Step(wanted.id, f"back it up to {wanted.backup}")], back_up)


def _without_releases(spec: ClusterSpec, server: Database, names: Sequence[str] = ()) -> ClusterSpec:
    """Let the services of databases that are created again be deployed again, with their migrations.

    Without `names`, these are all databases of the server.
    """
    services = []
    for service in spec.services:
        is_affected = database_of(service) == server.id
        if is_affected and names:
            is_affected = database_name(service, server) in names
        services.append(replace(service, release="") if is_affected else service)
    return replace(spec, services=tuple(services))


def additions(wanted: Wanted, added: Added, *, restarts: bool = True) -> Phase[Any]:
    if wanted.databases is None:
        return UNSTATED
    plan_entries = partial(plan, entries=wanted.databases, added=added, restarts=restarts)
    return Phase(
        questions=questions,
        gather=gather,
        plan=plan_entries,
        forecast=lambda session: plan_entries(session.spec, _gather_early(session)),
        precedes_puppet=partial(can_precede_puppet, wanted=wanted),
    )


def of_command(wanted: Wanted, added: Added, moment: datetime | None = None) -> Phase[None]:
    """Like additions(), for entries that are complete.  A new one is restored from its `backup`, if any."""

    def put(session: Session, database: Database) -> None:
        declared = add.declare(session, database, moment)
        added(add.provide(session, declared), declared.passwords)

    def operation(spec: ClusterSpec, database: Database) -> Operation:
        step = _put_step(spec.database(database.id), database, restarts=False)
        steps = [step] if step else []
        declare = partial(add.declare, wanted=database, moment=moment)
        return Operation(steps, partial(put, database=database), rehearse=declare, repeats=True)

    return edit(lambda spec: [operation(spec, database) for database in wanted.databases or ()])


def recreation(server: Database, names: Sequence[str]) -> Phase[None]:
    """The phase of a command that creates those dropped databases of a server again."""
    return edit(lambda spec: [_recreate_dropped(server, names, migrates=False)]) if names else UNSTATED


def backups_of_command(wanted: Wanted, backed_up: Callable[[Repository], None], *, full: bool) -> Phase[None]:
    """Back up each entry to its place, also if that is the saved one."""

    def operation(database: Database) -> Operation:
        declare = partial(backups.declare, database_id=database.id, to=database.backup)
        return replace(_back_up(database, backed_up, full=full), rehearse=declare)

    return edit(lambda spec: [operation(database) for database in wanted.databases or ()])


def can_precede_puppet(session: Session, wanted: Wanted) -> bool:
    """Whether the first databases of a cluster need nothing from its first Puppet run.

    A database may need any of the user's software.  Without an address it needs the proxy, whose files a node
    gets only with its certificate.  Its place of backups is checked after that run, and may have its data.
    """
    spec = session.spec
    entries = [completed(spec, entry) for entry in wanted.databases or ()]
    if not entries or not software.is_blank(session) or spec.types or wanted.software != spec.software:
        return False
    if any(entry.address == NO_ADDRESS or entry.backup for entry in entries):
        return False

    answers = session.ask(session.running(), preinstall.has_database_packages(spec))
    return all(answer is True for answer in answers.values())


def removals(entries: Sequence[Database] | None) -> Phase[None]:
    return UNSTATED if entries is None else edit(partial(plan_removals, entries=entries))


def plan_removals(spec: ClusterSpec, entries: Sequence[Database]) -> list[Operation]:
    staying = {database.id for database in entries}
    operations = []
    for database_id in spec.database_ids:
        if database_id not in staying:
            action = "stop it, and delete its data on all nodes"
            step = Step(database_id, action, effect="delete", consent="delete_data")
            operations.append(Operation([step], partial(_remove, database_id=database_id)))
    return operations


def _remove(session: Session, database_id: str) -> None:
    database = views.find(session, database_id)
    remove.require_removable(session, database, delete_data=True)
    remove.delete(session, database)
