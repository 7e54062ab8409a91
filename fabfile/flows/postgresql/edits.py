"""The phases for the databases of a file: additions and changes before its services, removals after them."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from ...core import preinstall
from ...core.clusterfile import plan as edits
from ...core.clusterfile.edits import completed, unset
from ...core.clusterfile.plan import BackUp, PutDatabase, RestartDatabase
from ...core.clusterfile.wanted import Wanted
from ...core.look import Question
from ...core.postgresql import status
from ...core.postgresql.status import DatabaseView, Sight
from ...core.preview import Step, of_kind
from ...core.spec.cluster import ClusterSpec
from ...core.spec.database import NO_ADDRESS, Database
from ...core.spec.node import Node
from ...core.spec.service import database_of
from ..facts import pacemaker, postgresql
from ..phase import Phase, edit
from ..session import Session
from ..software import phase as software
from . import add, backups, recovery, remove, restart, views
from . import phase as repairs

# Receives a new database, and its passwords by role.
Added = Callable[[DatabaseView, Mapping[str, str]], None]


@dataclass(frozen=True)
class Facts:
    """The databases of the specification.

    lost     the ids of those with neither data nor backups
    pending  the settings that wait for a restart, by the id of their database
    """

    lost: Sequence[str] = ()
    pending: Mapping[str, Sequence[str]] = field(default_factory=dict)


def questions(session: Session, node: Node) -> list[Question[Sight]]:
    if node.role != "node":
        return []
    return [status.question(database, node) for database in session.spec.databases]


def gather(session: Session) -> Facts:
    databases = session.spec.databases
    if not databases:
        return Facts()
    pending = {database.id: postgresql.view(session, database).restart for database in databases}
    return Facts(repairs.gather(session).lost, pending)


def _gather_early(session: Session) -> Facts:
    """The facts that are known before the machines are repaired."""
    databases = session.spec.databases
    if databases and not session.members():
        return Facts([database.id for database in databases if not recovery.is_possible(session, database)])
    return gather(session) if pacemaker.cib_if_formed(session) else Facts()


def plan(entries: Sequence[Database], spec: ClusterSpec, facts: Facts) -> list[Step]:
    steps = []
    for entry in entries:
        # Completed now, since new local machines may be in another network, with other addresses.
        wanted = completed(spec, entry)
        pending = facts.pending.get(entry.id, ())
        steps += edits.database_steps(
            spec.database(entry.id), wanted, is_lost=entry.id in facts.lost, pending=pending
        )
    return steps


def apply(added: Added, session: Session, steps: Sequence[Step]) -> None:
    for step in steps:
        if isinstance(step, PutDatabase):
            _put(session, step, added)
        elif isinstance(step, RestartDatabase):
            restart.restart(session, step.subject)
        elif isinstance(step, BackUp):
            backups.backup(session, step.subject, step.place)


def _put(session: Session, step: PutDatabase, added: Added) -> None:
    known = session.spec.database(step.subject)
    if step.is_lost:
        session.save_spec(_without_releases(session.spec, step.subject))
    # With a place for backups, a new database would be restored from there.
    entry = replace(step.database, backup="")
    view, passwords = add.add(session, entry, unset=unset(known, step.database) if known else ())
    if passwords:
        added(view, passwords)

    may_restart = step.effect == "restart" or known is None or step.is_lost
    if may_restart and postgresql.view(session, views.find(session, step.subject)).restart:
        restart.restart(session, step.subject)


def _without_releases(spec: ClusterSpec, database_id: str) -> ClusterSpec:
    """Let the services of a database that is created again be deployed again, with their migrations."""
    services = []
    for service in spec.services:
        services.append(replace(service, release="") if database_of(service) == database_id else service)
    return replace(spec, services=tuple(services))


def predict(spec: ClusterSpec, steps: Sequence[Step]) -> ClusterSpec:
    for step in of_kind(steps, PutDatabase):
        others = [database for database in spec.databases if database.id != step.subject]
        spec = replace(spec, databases=(*others, step.database))
        if step.is_lost:
            spec = _without_releases(spec, step.subject)
    return spec


def additions(entries: Sequence[Database], added: Added) -> Phase[Facts]:
    return Phase(
        questions=questions,
        gather=gather,
        plan=partial(plan, entries),
        apply=partial(apply, added),
        forecast=lambda session: plan(entries, session.spec, _gather_early(session)),
        predict=predict,
    )


def can_precede_puppet(session: Session, wanted: Wanted) -> bool:
    """Whether the first databases of a cluster need nothing from its first Puppet run.

    A database may need any of the user's software.  Without an address it needs the proxy, whose files a node
    gets only with its certificate.
    """
    spec = session.spec
    entries = [completed(spec, entry) for entry in wanted.databases or ()]
    if not software.is_blank(session) or spec.types or wanted.software != spec.software:
        return False
    if any(entry.address == NO_ADDRESS for entry in entries):
        return False

    answers = session.ask(session.running(), preinstall.has_database_packages(spec))
    return all(answer is True for answer in answers.values())


def removals(entries: Sequence[Database]) -> Phase[None]:
    def drop(session: Session, steps: Sequence[Step]) -> None:
        for step in steps:
            remove.remove(session, step.subject, delete_data=True)

    return edit(partial(edits.database_removals, wanted=entries), drop)
