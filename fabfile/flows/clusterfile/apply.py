"""Apply a cluster file: `up`, with all that the file states."""

from dataclasses import replace
from datetime import datetime

from ...core.clusterfile.ownership import needs_cluster as needs_cluster
from ...core.clusterfile.read import ClusterFile
from ...core.clusterfile.wanted import Wanted
from ...core.consent import Consent
from ...core.errors import ClusterError, Problem, UsageError, named
from ...core.pacemaker import foreign
from ...core.preview import Step
from ...core.puppet import archives
from ...core.report import Report
from ...core.services import change
from ...core.spec.application import Application
from ...core.spec.backup import RestoreRequest
from ...core.spec.cluster import new_spec
from ...effects import changes
from .. import applications, cluster, outage, up
from ..facts import pacemaker
from ..loop import Loop
from ..replicas.kind import Added
from ..session import Session, unsaved
from . import wanted


def restore_request(
    consent: Consent, *, restore: bool, time: datetime | None, drill: bool = False
) -> RestoreRequest | None:
    """The restore that the flags of `up --file` ask for.  Raises UsageError if they do not fit together."""
    restore = restore or drill
    problems = []
    if consent.keep_data and consent.delete_data:
        text = f"{named('keep_data')} contradicts {named('delete_data')}: leave one out"
        problems.append(Problem("", "keep_data", text))
    if time and not restore:
        problems.append(Problem("", "time", f"{named('time')} needs {named('restore')}"))
    if problems:
        raise UsageError(problems)
    if not restore:
        return None
    moment = time.astimezone().isoformat(sep=" ") if time else ""
    return RestoreRequest(time=moment, may_lack=consent.delete_data, drill=drill)


def require_new(file: ClusterFile, report: Report, restore: RestoreRequest | None = None) -> None:
    """In a dry run, raise UsageError with the problems of a file for a cluster that does not exist yet."""
    empty = wanted.without_contents(file)
    problems: list[Problem] = []
    # First, since reading the file saves keys, and keys without a specification look like a damaged folder.
    try:
        cluster.check_new(empty)
    except UsageError as error:
        problems += error.problems
    try:
        wanted.read_wanted(unsaved(empty, report), file, restore)
    except UsageError as error:
        problems += error.problems
    if problems:
        raise file.error(problems)


def plan(session: Session, file: ClusterFile) -> list[str]:
    """In a dry run, announce the steps of apply().  Returns what other tools have configured."""
    stated = wanted.read_and_check(session, file, force=True)
    wanted.save_local_parts(session, stated)
    loop, _ = _prepare_loop(session, stated, Consent(), lambda view, passwords: None)
    # First, since steps that boot machines leave them unknown.
    others = unmanaged(loop.batched())
    with session.store.keeping_archives():
        loop.rehearse()
    return others


def apply(
    session: Session,
    file: ClusterFile,
    consent: Consent,
    added: Added,
    *,
    force: bool,
    restore: RestoreRequest | None = None,
) -> list[Step]:
    """Make the cluster match a file, like up.bring_up().  Returns the steps.

    `force`: allow more nodes than this host bears.
    """
    if file.is_drill and session.spec.restore and session.spec.restore.isolated:
        file = replace(file, spec=replace(file.spec, outbound=False))
    stated = wanted.read_and_check(session, file, force=force, restore=restore)
    wanted.save_local_parts(session, stated)
    loop, waiting = _prepare_loop(session, stated, consent, added)
    try:
        with session.store.keeping_archives():
            up.bring_up(loop, foreign=set(session.spec.ids).difference(file.spec.ids))
    except BaseException as error:
        # A missing package may be the reason.
        if waiting.steps and isinstance(error, ClusterError):
            session.report.warn(waiting.text())
        # What the file has saved so far is no change by a command.
        if loop.steps and session.turn.is_current:
            _remember_and_prune(session, file, stated)
        raise
    _remember_and_prune(session, file, stated)
    waiting.require_none()
    applications.release_claims(session, stated.final or session.spec)
    return loop.steps


def remove_application(session: Session, name: str, *, delete_data: bool) -> None:
    """Apply the file of an application that has nothing.  Raises NotFound, and otherwise like apply()."""
    known = applications.find(session.spec, name)
    spec = replace(
        new_spec(session.spec.name), applications=(Application(name=name, has_prefix=known.has_prefix),)
    )
    file = ClusterFile(path="", spec=spec, has_cluster=False)
    apply(
        session,
        file,
        Consent(yes=True, delete_data=delete_data),
        lambda view, passwords: None,
        force=True,
    )


def _prepare_loop(
    session: Session, stated: Wanted, consent: Consent, added: Added
) -> tuple[Loop, outage.Waiting]:
    """The loop for a file, and the steps that it leaves out because hosts are down."""
    lost = outage.lost_hosts(session)
    if not lost:
        return up.prepare(session, stated, consent, added=added), outage.Waiting()
    loop, waiting = outage.prepare(session, stated, consent, lost)
    if changes.active():
        changes.announce(*waiting.marked())
    return loop, waiting


def _remember_and_prune(session: Session, file: ClusterFile, stated: Wanted) -> None:
    wanted.remember_applied(session, stated, file.owners)
    if not session.turn.others:
        session.store.prune_archives(archives.subjects(session.spec))


def unmanaged(session: Session) -> list[str]:
    """The resources, constraints and options of other tools."""
    cib = pacemaker.cib_if_formed(session)
    if not cib:
        return []
    phrases = []
    for resource, agent in change.foreign(cib).items():
        if resource not in session.spec.database_ids:
            phrases.append(f"the resource {resource} ({agent})")
    return phrases + foreign.foreign(cib)
