"""Compare a cluster file with the cluster: read what the file names, and list the differences."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path

from ...core.alerts import settings as alert_settings
from ...core.clusterfile import plan
from ...core.clusterfile.edits import Edits, edits
from ...core.clusterfile.read import ClusterFile
from ...core.errors import ClusterError, Problem, UsageError
from ...core.look import Question
from ...core.pacemaker import foreign
from ...core.postgresql import status as database_status
from ...core.postgresql.status import Sight
from ...core.preview import Step
from ...core.releases import updates
from ...core.services import change, difference
from ...core.spec import software as software_checks
from ...core.spec.database import Database
from ...core.spec.node import Node
from ...core.spec.service import Service
from ...core.spec.service_checks import AUTO
from ...core.spec.software import KeptFile, Software
from ...effects import keys
from ...effects.store import log
from ..alerts import phase as alerts
from ..facts import pacemaker, postgresql
from ..machines import data_restore
from ..postgresql import phase as databases
from ..services import delivery
from ..services.delivery import Delivery
from ..session import Session
from ..software import code, files


@dataclass(frozen=True, kw_only=True)
class Comparison:
    """The differences between a file and a cluster, in the order in which they are removed.

    secrets    new values of those that the receivers of alerts need, by name
    delivery   the services of the file, with their releases and secrets
    services   how they differ from Pacemaker's configuration
    unmanaged  what other tools have made there
    """

    edits: Edits
    secrets: Mapping[str, str]
    setting_steps: Sequence[Step]
    software_steps: Sequence[Step]
    database_steps: Sequence[Step]
    delivery: Delivery
    services: difference.Plan
    service_steps: Sequence[Step]
    removal_steps: Sequence[Step]
    unmanaged: Sequence[str]

    @property
    def later_steps(self) -> list[Step]:
        """The steps that need a running cluster."""
        return [*self.software_steps, *self.database_steps, *self.service_steps, *self.removal_steps]


def compare(session: Session, file: ClusterFile) -> Comparison:
    """Changes only the archives of the home.  Raises UsageError with every problem, each with its line."""
    existing = session.spec
    edited = edits(existing, file)
    problems = data_restore.change_problems(session, file.spec.services)
    secrets = _alert_secrets(session, edited, problems)
    software = existing.software
    with _collecting(problems):
        software = read_software(session, file.spec.software)
    prepared = Delivery(())
    with _collecting(problems):
        planned = replace(session, spec=replace(existing, databases=tuple(edited.databases)))
        prepared = prepare(planned, [_with_known_address(session, service) for service in file.spec.services])
    if problems:
        raise file.error(problems)

    cib = _cib(session)
    present = pacemaker.parsed(session, cib, session.members()) if cib else {}
    # Services that only Pacemaker has are differences, too.
    known = {**present, **{service.id: service for service in existing.services}}
    halted = change.halted(cib) if cib else ()
    services = difference.plan(prepared.services, present, list(known.values()), halted=halted)
    problems += updates.problems(services)
    if cib:
        problems += change.id_problems([service.id for service in prepared.services], cib)
    if problems:
        raise file.error(problems)

    steps_of_databases = []
    for database in edited.databases:
        steps_of_databases += database_steps(session, database, is_running=bool(cib))
    return Comparison(
        edits=edited,
        secrets=secrets,
        setting_steps=[
            *plan.setting_steps(existing, edited),
            *(Step(name, "save its value") for name in secrets),
        ],
        software_steps=plan.software_steps(existing.name, existing.software, software),
        database_steps=steps_of_databases,
        delivery=prepared,
        services=services,
        service_steps=[*delivery.steps(session, prepared), *services.steps()],
        removal_steps=plan.removal_steps(existing, edited),
        unmanaged=unmanaged(session, cib) if cib else (),
    )


@contextmanager
def _collecting(problems: list[Problem], field: str = "") -> Iterator[None]:
    """Add the problems of a UsageError to a list; with `field`, as those of that key."""
    try:
        yield
    except UsageError as error:
        for problem in error.problems:
            problems.append(Problem("", field, problem.spelled()) if field else problem)


def _cib(session: Session) -> str:
    """Pacemaker's configuration; empty while no node has one."""
    if not session.store.state().certified:
        return ""
    try:
        return pacemaker.cib(session, session.running())
    except ClusterError:  # the phases of machines and membership have the steps that repair it
        return ""


def unmanaged(session: Session, cib: str) -> list[str]:
    """The resources, constraints and options of other tools."""
    phrases = []
    for resource, agent in change.foreign(cib).items():
        if resource not in session.spec.database_ids:
            phrases.append(f"the resource {resource} ({agent})")
    return phrases + foreign.foreign(cib)


def lost_databases(session: Session) -> Sequence[str]:
    """The ids of the databases that have neither data nor backups."""
    return databases.gather(session).lost if session.spec.databases else ()


def database_questions(session: Session, node: Node) -> list[Question[Sight]]:
    """The questions of database_steps() that no phase asks."""
    if node.role != "node":
        return []
    return [database_status.question(database, node) for database in session.spec.databases]


def database_steps(session: Session, wanted: Database, *, is_running: bool = True) -> list[Step]:
    """The steps for a database of the file.  Unless the cluster `is_running`, only its options count."""
    known = next((other for other in session.spec.databases if other.id == wanted.id), None)
    if known is None or not is_running:
        return plan.database_steps(known, wanted, is_lost=False)
    is_lost = wanted.id in lost_databases(session)
    pending = postgresql.view(session, known).restart
    return plan.database_steps(known, wanted, is_lost=is_lost, pending=pending)


def _alert_secrets(session: Session, edited: Edits, problems: list[Problem]) -> dict[str, str]:
    """The values in the environment that differ from the stored secrets of the receivers."""
    stored = alerts.stored_secrets(session, edited.grown)
    offered = {}
    for _, _, name in alert_settings.needed_secrets(edited.grown):
        value = keys.of_environment(name)
        if value and value != stored.get(name):
            offered[name] = value
    log.conceal(offered.values())
    problems += alert_settings.problems(edited.grown, stored | offered)
    return offered


def _with_known_address(session: Session, service: Service) -> Service:
    known = session.spec.service(service.id)
    if service.address == AUTO and known and known.address:
        return replace(service, address=known.address)
    return service


def prepare(session: Session, services: Sequence[Service]) -> Delivery:
    """Read the sources and secrets of services.  Raises UsageError."""
    prepared = delivery.prepare(session, services, renew_secrets=True)
    kept = []
    for service in prepared.services:
        known = session.spec.service(service.id)
        # The same files in the checkout of another operator are no change.
        is_same = known and known.release and known.release == service.release
        kept.append(replace(service, source=known.source) if known and is_same else service)
    return replace(prepared, services=kept)


def read_software(session: Session, wanted: Software) -> Software:
    """The software with the contents of its files and code.  Raises UsageError.

    Parts that are unchanged are those of the cluster, from wherever they were read.
    """
    known = session.spec.software
    problems: list[Problem] = []
    kept_files = []
    for entry in wanted.files:
        with _collecting(problems, f"files/{entry.path}"):
            kept_files.append(_read_file(session, entry))
    software = replace(wanted, files=tuple(kept_files))
    if wanted.code and wanted.code == known.code and _is_gone(session, wanted.code):
        software = replace(software, code_sha256=known.code_sha256)
    elif wanted.code:
        with _collecting(problems, "puppet_code"):
            software = replace(software, code_sha256=code.pack(session, wanted.code))
    if problems := problems + software_checks.problems(software):
        raise UsageError(problems)

    if software.code_sha256 == known.code_sha256:
        software = replace(software, code=known.code)
    if set(software.needs) == set(known.needs):
        software = replace(software, needs=known.needs)
    if set(software.files) == set(known.files):
        software = replace(software, files=known.files)
    return software


def _read_file(session: Session, entry: KeptFile) -> KeptFile:
    known = session.spec.software.files
    for kept in known:
        if replace(kept, entries=()) == entry and _is_gone(session, entry.source):
            return kept
    read, _ = files.read(session, entry.source, entry.path, sudo=entry.sudo, node_type=entry.type)
    return next((kept for kept in known if replace(kept, source=read.source) == read), read)


def _is_gone(session: Session, source: str) -> bool:
    if Path(source).exists():
        return False
    session.report.warn(f"{source} does not exist, so the nodes keep what was read from there")
    return True
