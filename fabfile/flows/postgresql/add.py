"""Add a database to a cluster, or change its options: first in the specification, then on the nodes."""

import json
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass, field, replace
from datetime import datetime

from ...core import limits
from ...core.errors import ClusterError, Problem, UsageError, named
from ...core.fencing.configuration import in_force
from ...core.postgresql import options, settings
from ...core.postgresql.files import REPLICATOR
from ...core.postgresql.resources import present
from ...core.postgresql.status import DatabaseView
from ...core.report import listed
from ...core.services.change import id_problems
from ...core.spec import streams
from ...core.spec.database import LEAST_NODES, NO_ADDRESS, NO_PASSWORD, Database, problems
from ...core.spec.node import Node
from ...core.spec.routes import routes_of
from ...effects import changes, keys
from ...effects.store import log
from .. import loop
from ..facts import backups, pacemaker
from ..facts import postgresql as facts
from ..pacemaker import addresses, quorum, settling
from ..proxy import routing
from ..releases import secrets
from ..replicas import places
from ..session import Session
from . import copies, declared_extensions, dropped, guard, recovery, servers, trial


@dataclass(frozen=True, kw_only=True)
class Declared:
    """A database that the specification has, and that the nodes are yet to run like that.

    known      what the specification had before
    passwords  those that the user has not seen, by role
    """

    database: Database
    known: Database | None
    passwords: dict[str, str] = field(repr=False)


def declare(session: Session, wanted: Database, moment: datetime | None) -> Declared:
    """Check a database, and save it with its passwords.  A dry run may call this.

    A new one with backups will be restored from them, to its state at that `moment`, or the last one.
    Raises UsageError with every problem before anything is saved.
    """
    if refusals := problems_of(session, wanted):
        raise UsageError(refusals)
    for text in settings.warnings(wanted):
        session.report.warn(text)

    known = session.spec.database(wanted.id)
    database = options.with_default_address(session.spec, wanted)
    nodes = _members(session, database, need_all=known is None)
    if known is None:
        database = _placed(session, database, nodes)
    access = places.for_entry(session, database.backup, database.id, "to")
    is_new = not present(pacemaker.cib(session, nodes), database.id)

    _prepare(session, known, database, nodes)
    if known is None:
        backups.forget_pending(session, database)
        recovery.note_blank(session, database)
        if database.backup and not changes.active():
            database = recovery.plan_from_source(session, database, moment, access)

    stored = facts.passwords(session, database)
    made = {role: keys.password() for role in (REPLICATOR, *database.logins) if role not in stored}
    log.conceal((*stored.values(), *made.values()))
    if made:
        session.store.save_secret(facts.secret(database), json.dumps(stored | made).encode())
    _save_first_login_secrets(session, database)
    former_names = known.databases if known else ()
    dropped.note_uncreated(session, database, set(database.databases).difference(former_names))
    others = tuple(each for each in session.spec.databases if each != known)
    session.save_spec(replace(session.spec, databases=(*others, database)))

    unseen = stored | made if is_new else made
    passwords = {role: password for role, password in unseen.items() if role != REPLICATOR}
    return Declared(database=database, known=known, passwords=passwords)


def provide(session: Session, declared: Declared) -> DatabaseView:
    """Run a declared database, with its roles and routes.  May be interrupted and repeated."""
    database = declared.database
    known = declared.known
    with nullcontext() if known else _explain_failure(session, database):
        copies.ensure(session, database)
    view = facts.view(session, database)
    if view.state == "read-only":  # the statements below would wait for ever
        view = copies.wait(session, database)
    if known and view.primary:
        primary = next(node for node in session.running() if node.name == view.primary)
        copies.create_declared(session, database, primary)
    declared_extensions.create(session, database)
    has_logins = database.container_logins or (known and known.container_logins)
    if not database.ip or (has_logins and streams.of(session.spec.services).has_containers):
        loop.take(session, routing.PHASE)
    return view


def _save_first_login_secrets(session: Session, database: Database) -> None:
    values, _ = offered_passwords(session, [database], {})
    known = secrets.names(session)
    secrets.save(session, {name: value for name, value in values.items() if name not in known})


def problems_of(session: Session, database: Database) -> list[Problem]:
    """The problems of a new or changed database that need no node."""
    spec = session.spec
    others = [each for each in spec.databases if each.id != database.id]
    found = problems((*others, database), {service.id for service in spec.services})
    refusals = [problem for problem in found if problem.subject == database.id]
    refusals += settings.problems(database)
    refusals += offered_passwords(session, [database], {})[1]
    if spec.size < LEAST_NODES:
        remedy = f"To add nodes: fab up {spec.name} --size={LEAST_NODES}"
        text = f"a database needs {LEAST_NODES} nodes, and {spec.name!r} has {spec.size}. {remedy}"
        refusals.append(Problem(database.id, "", text))
    return refusals


def _placed(session: Session, database: Database, nodes: list[Node]) -> Database:
    """A new database with its address and the nodes' version of PostgreSQL.  Raises UsageError."""
    [database] = addresses.chosen(session, [database])
    version = servers.version(session)
    taken = id_problems([database.id], pacemaker.cib(session, nodes))
    if database.ip:
        taken += addresses.problems(session, nodes, [database])
    if taken:
        raise UsageError(taken)
    if not database.ip:
        planned = replace(session.spec, databases=(*session.spec.databases, database))
        routing.require_ports(replace(session, spec=planned), routes_of(planned.services))
    return replace(database, version=version)


def _prepare(session: Session, known: Database | None, database: Database, nodes: list[Node]) -> None:
    """Do what fails most often while the specification is still unchanged."""
    guard.ensure_patroni(session, database)
    servers.require_room(session, database)
    if not changes.active():
        servers.install(session, database, nodes)
        servers.require_open_ports(session, database)
        if known != database:
            trial.require_valid(session, database)
            declared_extensions.require_available(session, database)


@contextmanager
def _explain_failure(session: Session, database: Database) -> Iterator[None]:
    """Say how to go on if the creation of a database fails after it was saved."""
    try:
        yield
    except ClusterError, KeyboardInterrupt:
        session.report.warn(
            f"{database.id} is not complete. To resume, run the same command again; to cancel: fab"
            f" postgresql.remove {session.spec.name} {database.id} --delete-data"
        )
        raise


def _members(session: Session, database: Database, *, need_all: bool) -> list[Node]:
    """The running nodes, in a cluster that can fence them if the database needs that."""
    name = session.spec.name
    found = quorum.require(session)
    if database.ip and in_force(found) is False:
        text = (
            f"{name!r} has no fencing, without which two nodes could have its address at once. To enable it:"
            f" fab fencing.on {name}; or set {named('address')} to {NO_ADDRESS}"
        )
        raise UsageError(Problem(database.id, "address", text))
    missing = [node for node in session.spec.node_names if node not in found.online]
    if missing and need_all:
        raise ClusterError(
            f"{listed(missing)} must be online to create the first replica. To repair: fab up {name}"
        )
    settling.require_free(session, found, ())
    return session.running()


def offered_passwords(
    session: Session, databases: Sequence[Database], filed: Mapping[str, str]
) -> tuple[dict[str, str], list[Problem]]:
    """The new passwords of container logins in the environment or the secrets file, and missing ones."""
    values = {}
    missing = []
    for database in databases:
        for user, name in database.container_logins:
            if name == NO_PASSWORD:
                continue
            stored = secrets.value(session, name)
            password = keys.of_environment(name) or filed.get(name) or stored
            if not (password and limits.is_utf8(password)):
                # Without its name: the user may have written the password itself.
                text = f"{named('container_login')} names an unknown secret for {user}. Export that variable"
                missing.append(Problem(database.id, "container_login", text))
            elif password != stored:
                values[name] = password
    log.conceal(values.values())
    return values, missing
