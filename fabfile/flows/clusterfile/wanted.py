"""Turn a cluster file into what `up` is to make of a cluster: read all that the file names, and check it."""

import json
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

from ...core.alerts import settings as alert_settings
from ...core.clusterfile import applied, ownership
from ...core.clusterfile.edits import Edits, edits
from ...core.clusterfile.plan import setting_steps
from ...core.clusterfile.read import ClusterFile
from ...core.clusterfile.storage import with_used_databases
from ...core.clusterfile.wanted import Wanted
from ...core.corosync.device import device_problems
from ...core.errors import Problem, UsageError, as_problems
from ...core.preview import Step
from ...core.proxy import bundle
from ...core.releases import history
from ...core.services.plan import Goal, with_known_source
from ...core.spec import software as software_checks
from ...core.spec.backup import RestoreRequest
from ...core.spec.cluster import ClusterSpec
from ...core.spec.database import Database
from ...core.spec.routes import routes_of
from ...core.spec.software import KeptFile, Software
from ...effects import keys
from ...effects.providers import provider_for, room_problems
from ...effects.store import log
from .. import settings
from ..alerts import phase as alerts
from ..backups import access as backup_access
from ..backups import restore as restores
from ..backups import secrets as backed_up_secrets
from ..data import restore as data_restore
from ..dns import access as dns_access
from ..machines import boot, memory
from ..postgresql.add import offered_passwords
from ..proxy import certificates
from ..releases import secrets
from ..services import goals
from ..services.phase import with_known_address
from ..session import Session
from ..software import code, files
from . import private

# The checksums of the cluster's values after a file was last applied.  They cover secrets, too.
_APPLIED = "applied.json"


def without_contents(file: ClusterFile) -> ClusterSpec:
    """The cluster that is created for a file: its options and hosts.  The rest is checked on its nodes."""
    empty = ClusterSpec(name=file.spec.name, uid=file.spec.uid, size=file.spec.size)
    later = (
        "types",
        "services",
        "databases",
        "volumes",
        "redis",
        "backup",
        "dns",
        "software",
        "operators",
        "alerts",
        "heartbeat",
        "applications",
        "allowed",
        "shared_needs",
    )
    return replace(file.spec, **{name: getattr(empty, name) for name in later})


def is_blank(session: Session) -> bool:
    """Whether a cluster has neither had machines nor has contents, so that a file defines it from scratch."""
    return settings.is_unused(session) and not (session.spec.services or session.spec.software)


def read_and_check(
    session: Session, file: ClusterFile, *, force: bool, restore: RestoreRequest | None = None
) -> Wanted:
    """Like read_wanted(), and check that the machines and their provider allow the result."""
    saved = session.spec
    if file.has_cluster and is_blank(session):
        redefined = provider_for(replace(without_contents(file), uid=saved.uid), session.store).pinned()
        session = session.reopen(redefined)
    if ("ec2",) in file.lines and file.spec.provider == "local":
        session.report.warn("'ec2:' is empty, so the machines are on this host. For EC2, add its 'region'")
    wanted = read_wanted(session, file, restore)
    target = wanted.settings
    assert target is not None

    problems = settings.problems_of(session, target)
    if target.size > session.spec.size and not force:
        problems += room_problems(target)
    if target.quorum_device not in ("", session.spec.quorum_device):
        final = edits(session.spec, file).final
        refusals = device_problems(final, target.quorum_device, [] if session.unused else session.members())
        problems += [Problem("", "quorum_device", text) for text in refusals]
    if problems:
        raise file.error(as_problems(problems))
    if not force:
        boot.require_room(target, session)
    memory.warn(session, edits(session.spec, file).final)
    return wanted


def read_wanted(session: Session, file: ClusterFile, restore: RestoreRequest | None = None) -> Wanted:
    """Read all that a file states or names.  Raises UsageError with every problem.

    Only the archives of the home change.
    """
    existing = session.spec
    edited = edits(existing, file, is_new=session.unused)
    problems = data_restore.change_problems(session, file.spec.services)
    access, refusals = backup_access.read(session, edited.final, file.secrets, only_new=not file.has_cluster)
    problems += refusals
    if restore:
        problems += restores.problems(existing, edited.final, restore)
    elif not file.declines_key:  # a restore finds the backups as they are
        problems += backup_access.encryption_problems(existing, edited.final)
    if existing.restore:  # it has begun, and the phases go on with it
        restore = None
    awaited = set()
    if restore and file.spec.backup.key:
        awaited = {(subject, field) for subject, field, _ in backed_up_secrets.unknown(session, edited.final)}

    cluster_secrets, refusals = _offered_secrets(session, file, edited, restores=bool(restore))
    problems += [problem for problem in refusals if (problem.subject, problem.field) not in awaited]
    problems += bundle.wildcard_problems(edited.final, routes_of(file.spec.services))
    problems += bundle.open_port_problems(edited.final, edited.final.services)
    software = existing.software
    with _collecting(problems):
        software = read_software(session, edited.final.software, has_sources=file.has_cluster)
    goal = Goal(services=())
    stated_ids = set(file.spec.ids)
    with _collecting(problems):
        suppliers = replace(existing, databases=tuple(edited.databases), redis=edited.final.redis)
        planned = replace(session, spec=private.remembered(suppliers, file))
        goal = goals.read_goal(
            planned,
            [service for service in edited.final.services if service.id in stated_ids],
            renew_secrets=True,
            keep_others=False,
            awaited=awaited,
            filed=file.secrets,
        )
    if problems:
        raise file.error(problems)

    goal = with_known_source(existing, goal)
    services = tuple(with_known_address(existing, service) for service in goal.services)
    others = [service for service in edited.final.services if service.id not in stated_ids]
    final = replace(edited.final, services=(*others, *services), software=software)
    untouched = {service.id for service in others}
    return Wanted(
        settings=_with_recovered_releases(session, private.remembered(edited.grown, file), goal),
        secrets=cluster_secrets,
        leaving=edited.leaving,
        software=software,
        databases=_databases(existing, file),
        volumes=edited.final.volumes,
        redis=edited.final.redis,
        services=replace(
            goal, remove_others=True, remove_strays=file.has_cluster, untouched=untouched, start_stopped=True
        ),
        repaired=untouched if file.has_cluster else (),
        applications=() if file.has_cluster else file.owners,
        final=final,
        access=access,
        restore=restore,
        undone=_undone_commands(session, final, {**cluster_secrets, **goal.secrets}),
        error=file.error,
    )


def _offered_secrets(
    session: Session, file: ClusterFile, edited: Edits, *, restores: bool
) -> tuple[dict[str, str], list[Problem]]:
    """The new values of the secrets that no service gets, and the problems of missing ones."""
    passwords, login_problems = offered_passwords(session, file.spec.databases, file.secrets)
    if not file.has_cluster:
        return passwords, login_problems

    offered, problems = certificates.offered(session, edited.grown, file.secrets)
    offered |= _alert_secrets(session, edited, file.secrets, problems)
    token, dns_problems = dns_access.offered(session, edited.final, file.secrets, restores=restores)
    return offered | token | passwords, problems + dns_problems + login_problems


def _databases(existing: ClusterSpec, file: ClusterFile) -> list[Database]:
    """Return the databases that a file sets.  The cluster's file also sets applications' backups."""
    entries = with_used_databases(existing, ownership.whole(existing, file).spec)
    return [entry for entry in entries if file.has_cluster or entry.id in file.spec.database_ids]


def _with_recovered_releases(session: Session, spec: ClusterSpec, goal: Goal) -> ClusterSpec:
    """Give releases the archives that were just packed, if theirs were lost with a Puppet master."""
    packed = {(service.id, service.release) for service in goal.services if service.source}
    releases = []
    for release in spec.releases:
        is_packed = (release.service.id, release.service.release) in packed
        if is_packed and release in history.stored(spec) and not goals.is_stored(session, release.content):
            release = replace(release, content=goal.contents[release.service.id])
        releases.append(release)
    return replace(spec, releases=tuple(releases))


def save_local_parts(session: Session, wanted: Wanted) -> None:
    """Save the settings at once if they differ only in this home's matters: paths of files, lost archives."""
    target = wanted.settings
    if target is not None and target != session.spec and not setting_steps(session.spec, target):
        session.save_spec(target)


def remember_applied(session: Session, wanted: Wanted, owners: Collection[str]) -> None:
    """Note the values of a file's owners, so that their next file can tell what commands have changed."""
    earlier = json.loads(session.store.secret(_APPLIED) or "{}")
    saved = applied.values(session.spec, _stored_secrets(session))
    noted = applied.after_file(earlier, saved, wanted.settings or session.spec, owners)
    content = json.dumps(noted, sort_keys=True).encode()
    if session.store.secret(_APPLIED) != content:
        session.store.save_secret(_APPLIED, content)


def _undone_commands(session: Session, final: ClusterSpec, new_secrets: dict[str, str]) -> list[Step]:
    """Return a step for each change by a command that the file would undo."""
    content = session.store.secret(_APPLIED)
    if content is None:
        return []
    stored = _stored_secrets(session)
    wanted = applied.values(final, stored | new_secrets)
    return applied.undone(json.loads(content), applied.values(session.spec, stored), wanted)


def _stored_secrets(session: Session) -> dict[str, str]:
    return {name: secrets.value(session, name) or "" for name in secrets.names(session)}


@contextmanager
def _collecting(problems: list[Problem], field: str = "") -> Iterator[None]:
    """Add the problems of a UsageError to a list; with `field`, as those of that key."""
    try:
        yield
    except UsageError as error:
        for problem in error.problems:
            problems.append(Problem("", field, problem.spelled()) if field else problem)


def _alert_secrets(
    session: Session, edited: Edits, filed: Mapping[str, str], problems: list[Problem]
) -> dict[str, str]:
    """The exported or filed values that differ from the stored secrets of the receivers."""
    stored = alerts.stored_secrets(session, edited.grown)
    offered = {}
    for _, _, name in alert_settings.needed_secrets(edited.grown):
        value = keys.of_environment(name) or filed.get(name)
        if value and value != stored.get(name):
            offered[name] = value
    log.conceal(offered.values())
    problems += alert_settings.problems(edited.grown, stored | offered)
    return offered


def read_software(session: Session, wanted: Software, *, has_sources: bool = True) -> Software:
    """The software with the contents of its files and code.  Raises UsageError.

    Parts that are unchanged are those of the cluster, from wherever they were read.
    `has_sources`: False if the files and the code are the saved ones.
    """
    known = session.spec.software
    if not has_sources:
        return known if set(wanted.needs) == set(known.needs) else wanted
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
    session.fall_short(f"{source} does not exist, so the nodes keep what was read from there")
    return True
