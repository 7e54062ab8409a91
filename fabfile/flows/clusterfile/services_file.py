"""Apply a file of services and databases, and write it."""

from collections.abc import Callable
from dataclasses import replace

from ...core.clusterfile import ownership
from ...core.clusterfile.read import ClusterFile, read_services
from ...core.clusterfile.wanted import Wanted
from ...core.consent import Consent
from ...core.errors import Problem
from ...core.postgresql import file, options
from ...core.services.difference import Plan
from ...core.spec.application import CLUSTER
from ...core.spec.database import Database
from ...effects import changes
from ...effects.files import surroundings
from ...effects.files import text as files
from ..loop import Loop
from ..metrics.phase import follow_databases
from ..postgresql import edits
from ..postgresql import phase as repairs
from ..replicas.kind import Added
from ..services import apply
from ..session import Session
from ..upgrades.postgresql_agent import phase as postgresql_agent
from . import private


def apply_file(
    session: Session,
    path: str,
    *,
    keep_others: bool = False,
    show: Callable[[Plan], None] = lambda plan: None,
    added: Added = lambda found, passwords: None,
) -> Plan:
    """Run the databases of a file, and then exactly its services.

    No database is removed, and no server restarts.  `added` receives each new or changed database with its
    new passwords; otherwise like services.apply.apply().  UsageError has the lines of the problems.
    """
    text = files.read_text(path)
    described = read_services(path, text, surroundings.of_file(path), session.spec, keep=keep_others)
    remembered = private.remembered(session.spec, described)
    if remembered != session.spec:
        session.save_spec(remembered)
    services = described.spec.services
    databases = described.spec.databases
    loop = Loop(session, consent=Consent(yes=True), locate=described.error)
    if databases:
        _require_valid(session, described, keep_others=keep_others)
        wanted = Wanted(databases=[_with_lasting_options(session, entry) for entry in databases])
        loop.phases = [postgresql_agent.PHASE, repairs.PHASE, edits.additions(wanted, added, restarts=False)]

    if changes.active():
        with changes.journal() as steps:
            loop.rehearse()
    else:
        steps = loop.take_once()
        if steps:
            follow_databases(session)

    def with_databases(plan: Plan) -> Plan:
        return replace(plan, others=(*steps, *plan.others))

    plan = apply.apply(
        session, services, keep_others=keep_others, show=lambda plan: show(with_databases(plan))
    )
    return with_databases(plan)


def _require_valid(session: Session, described: ClusterFile, *, keep_others: bool) -> None:
    """Raise UsageError with the problems of the databases or the services, before anything changes."""
    problems: list[Problem] = []
    new = []
    for entry in described.spec.databases:
        if known := session.spec.database(entry.id):
            problems += options.problems(known, entry)
        else:
            new.append(entry)
    planned = replace(session, spec=replace(session.spec, databases=(*session.spec.databases, *new)))
    apply.apply(planned, described.spec.services, keep_others=keep_others, compare=True)
    if problems:
        raise described.error(problems)


def _with_lasting_options(session: Session, entry: Database) -> Database:
    """An entry with what a services file never removes: databases, the files of `--conf`, and backups."""
    known = session.spec.database(entry.id)
    if known is None:
        return entry
    conf = dict(known.files) | dict(entry.files)
    databases = entry.databases or known.databases
    return replace(entry, databases=databases, files=tuple(conf.items()), backup=known.backup)


def export(session: Session) -> str:
    """A file of the cluster's services and databases: applied, it changes only what its comments mention."""
    services = apply.export(session)
    databases = file.write(ownership.part(session.spec, [CLUSTER]).databases)
    return "\n".join((services.removesuffix("{}\n"), databases)) if databases else services
