"""Add a database to a cluster, or change its options."""

import json
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from dataclasses import replace
from datetime import datetime

from ...core.errors import ClusterError, Problem, UsageError
from ...core.fencing.configuration import in_force
from ...core.look import Question
from ...core.postgresql import settings
from ...core.postgresql.files import REPLICATOR
from ...core.postgresql.resources import present
from ...core.postgresql.status import DatabaseView
from ...core.preview import Step
from ...core.report import listed
from ...core.services.change import id_problems
from ...core.spec.database import LEAST_NODES, VERSIONS, Database, problems
from ...core.spec.node import Node
from ...effects import changes, keys
from ...effects.store import log
from ..facts import pacemaker
from ..facts import postgresql as facts
from ..pacemaker import quorum, settling
from ..services import addresses
from ..session import Session
from . import copies, servers

_VERSION = Question(
    "sed -n 's/^VERSION_CODENAME=//p' /etc/os-release", lambda done: VERSIONS.get(done.out.strip(), 0)
)


def add(
    session: Session, wanted: Database, moment: datetime | None = None
) -> tuple[DatabaseView, dict[str, str]]:
    """Run a database with a copy on every node.

    Returns it, and the passwords that were made now, by role.  An existing one gets the additional options.
    One with backups is restored from them, to its state at that `moment`, or the last one.
    May be interrupted and repeated.  Raises UsageError with every problem before anything is changed.
    """
    # Everything is checked first.
    spec = session.spec
    known = next((each for each in spec.databases if each.id == wanted.id), None)
    database = _merged(known, wanted) if known else wanted
    if not (known or wanted.databases or wanted.backup):  # a restored one has its own databases
        database = replace(wanted, databases=(wanted.id,))
    rest = tuple(each for each in spec.databases if each.id != wanted.id)
    found = [
        each
        for each in problems((*rest, database), {each.id for each in spec.services})
        if each.subject == database.id
    ]
    found += settings.problems(database)
    if spec.size < LEAST_NODES:
        remedy = f"To add nodes: fab up {spec.name} --size={LEAST_NODES}"
        text = f"a database needs {LEAST_NODES} nodes, and {spec.name!r} has {spec.size}. {remedy}"
        found.append(Problem(wanted.id, "", text))
    if found:
        raise UsageError(found)
    nodes = _members(session)
    if known is None:
        [database] = addresses.chosen(session, [database])
        versions = set(facts.answered(session.ask(nodes, _VERSION)).values())
        if len(versions) != 1 or 0 in versions:
            raise UsageError(f"PostgreSQL needs one Debian release on all nodes, {' or '.join(VERSIONS)}")
        database = replace(database, version=versions.pop())
        taken = id_problems([database.id], pacemaker.cib(session, nodes))
        if found := [*taken, *addresses.problems(session, nodes, [database])]:
            raise UsageError(found)
    there = facts.passwords(session, database)
    made = {role: keys.password() for role in (REPLICATOR, *database.logins) if role not in there}
    log.conceal((*there.values(), *made.values()))
    key = copies.s3_key(session, database, anew=known is None)
    new = not present(pacemaker.cib(session, nodes), database.id)

    _prepare(session, database, nodes)

    verb = "change its options" if known else f"run PostgreSQL {database.version} with {len(nodes)} copies"
    names = ", ".join(database.databases)
    details = (f"address {database.address}, port {database.port}", f"databases: {names}")
    if made:
        session.store.save_secret(facts.secret(database), json.dumps(there | made).encode())
    if key:
        session.store.save_secret(facts.key_of(database), json.dumps(key).encode())
    session = session.save_spec(replace(spec, databases=(*rest, database)))
    changes.begin(*([Step(database.id, verb, details)] if known != database else []))

    with nullcontext() if known else _explain_failure(session, database):
        copies.ensure(session, database, moment=moment)
    view = facts.view(session.clear_cache(), database)
    if known and view.primary:
        primary = next(node for node in nodes if node.name == view.primary)
        facts.run(session, database, primary, "sql.sh", stdin=copies.statements(session, database))
    return view, {role: each for role, each in ((there if new else {}) | made).items() if role != REPLICATOR}


def _prepare(session: Session, database: Database, nodes: list[Node]) -> None:
    """Do what fails most often while the specification is still unchanged."""
    copies.require_converted(session, database)
    servers.require_room(session, database)
    if not changes.active():
        servers.install(session, database, nodes)
        servers.require_open_ports(session, database)


@contextmanager
def _explain_failure(session: Session, database: Database) -> Iterator[None]:
    """Say how to go on if the creation of a database fails after it was saved."""
    try:
        yield
    except (ClusterError, KeyboardInterrupt):
        session.report.warn(
            f"{database.id} is not complete. To resume, run the same command again; to cancel: fab"
            f" postgresql.remove {session.spec.name} {database.id} --delete-data"
        )
        raise


def _merged(known: Database, given: Database) -> Database:
    """An existing database with additional options."""
    if given.address not in ("auto", "", known.address):
        text = f"it has the address {known.address}. To change it, remove the database first"
        raise UsageError(Problem(known.id, "address", text))

    return replace(
        known,
        databases=tuple(dict.fromkeys((*known.databases, *given.databases))),
        roles=tuple(dict.fromkeys((*known.roles, *given.roles))),
        clients=tuple(dict.fromkeys((*known.clients, *given.clients))),
        settings=tuple((dict(known.settings) | dict(given.settings)).items()),
        files=tuple((dict(known.files) | dict(given.files)).items()),
    )


def _members(session: Session) -> list[Node]:
    """The nodes, which must all run, in a cluster that can fence them."""
    found, name = quorum.require(session), session.spec.name
    if not in_force(found):
        raise UsageError(
            f"{name!r} has no fencing, without which two nodes could write at once. To enable it: fab"
            f" fencing.on {name}"
        )
    if missing := [each for each in session.spec.node_names if each not in found.online]:
        raise ClusterError(f"{listed(missing)} must be online for a first copy. To repair: fab up {name}")
    settling.require_free(session, found, ())
    return session.running()
