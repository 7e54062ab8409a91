"""`up --restore`: record from where each entry comes.  The phases of the kinds then restore their data."""

from collections.abc import Mapping
from dataclasses import replace

from ...core.alerts import settings as alert_settings
from ...core.backups.places import Entry
from ...core.clusterfile import drill
from ...core.clusterfile.wanted import Wanted
from ...core.errors import Problem, UsageError, named
from ...core.preview import Step
from ...core.report import listed
from ...core.services.plan import Goal
from ...core.spec.backup import Restore, RestoreRequest
from ...core.spec.cluster import ClusterSpec
from ...core.spec.relations import in_start_order
from ...core.upgrades import root_services
from ..facts import places
from ..phase import Operation, Phase
from ..replicas import snapshots
from ..session import Session
from ..storage import entries
from . import secrets, survey


def problems(spec: ClusterSpec, final: ClusterSpec, request: RestoreRequest) -> list[Problem]:
    """Why a cluster cannot be made from the backups of a file.  The same request may be repeated."""
    again = f"Remove it first: fab down {spec.name} cluster.destroy {spec.name}; or choose another name"
    flag = named("drill" if request.drill else "restore")
    if spec.restore and spec.restore.drill and request.drill:
        again = f"Remove it first: {_removal(spec)}"
    is_real = not spec.restore.drill if spec.restore else survey.has_data(spec)

    if request.drill and is_real:
        text = (
            f"{flag} makes the cluster {spec.name}, which exists and is no drill. Remove that cluster, or use"
            " another state directory"
        )
    elif spec.restore:
        if spec.restore.moment == Restore(time=request.time).moment:
            return []
        text = f"{spec.name} is restored to {spec.restore.time or 'the last moment of its backups'}. {again}"
    elif survey.has_data(spec):
        text = (
            f"{named('restore')} makes a new cluster, but {spec.name} exists. {again}. If only its machines"
            " are lost, `up` restores their data without that flag"
        )
    elif not (final.backup.to or any(entry.place for entry in entries(final))):
        text = f"{flag} needs the backup repository: add 'backup: {{to: REPOSITORY, key: SECRET}}'"
    else:
        return []
    return [Problem("", "backup", text)]


def _removal(spec: ClusterSpec) -> str:
    return f"fab down {spec.name} --delete-data cluster.destroy {spec.name}"


def steps(final: ClusterSpec, request: RestoreRequest) -> list[Step]:
    when = (f"as it was at {request.time}",) if request.time else ()
    if request.drill:
        planned = [
            Step(final.name, "only read the backups"),
            Step(final.name, "turn outbound access off before migrations and services run"),
        ]
    else:
        action = "take over the backups if their cluster has this name; otherwise only read them"
        warning = _copy_warning(final, "warning: if it only reads them, it is a copy, which")
        details = [warning] if warning else []
        if drill.held_in_copy(final) or final.heartbeat:
            details.append("in a copy, jobs, workers and the heartbeat stay stopped until you start them")
        planned = [Step(final.name, action, tuple(details))]
    if final.backup.key:
        planned.append(Step(final.name, f"restore its secrets: {final.backup.to}"))
    for entry in entries(final):
        if entry.place:
            planned.append(Step(entry.subject, f"restore it: {entry.place}", when))
        else:
            action = "create it empty, since the file gives it no backups"
            planned.append(Step(entry.subject, action, consent="" if request.drill else "delete_data"))
    return planned


def _copy_warning(final: ClusterSpec, subject: str) -> str:
    """Empty if the cluster does nothing but hold the data."""
    dangers = drill.dangers(final)
    if not dangers:
        return ""
    return f"{subject} {'; '.join(dangers)}. For a harmless copy, use the original file with --drill"


def predicted(spec: ClusterSpec, wanted: Wanted) -> ClusterSpec:
    """Only of a drill is it known beforehand that it will write no backups."""
    if wanted.restore and wanted.restore.drill:
        return replace(spec, restore=Restore(read_only=tuple(wanted.access), drill=True))
    return spec


def begin(session: Session, wanted: Wanted) -> None:
    """Check all backups, take them over, and record the restore.  Raises UsageError before any change."""
    final = wanted.final
    assert final and wanted.restore and wanted.services
    restore = Restore(time=wanted.restore.time, drill=wanted.restore.drill)
    with session.report.step("read the backups"):
        writers = survey.writers(session, final, wanted.access, restore)
        content = secrets.Content(root_services=[])
        if secrets.entry(final.backup.to) in writers:
            content = secrets.fetch(session, final.backup.to, restore.moment)
    if not writers:
        where = listed(list(wanted.access))
        otherwise = "" if restore.drill else f", or leave {named('restore')} out"
        text = f"there are no backups in {where}. Check the repository{otherwise}"
        raise UsageError(Problem("", "backup", text))
    refusals = _lacking_data(final, writers, wanted.restore)
    refusals += _lacking_secrets(session, final, content)
    refusals += _lacking_applications(final, content, wanted.restore)
    if refusals:
        raise UsageError(refusals)

    read_only = {entry.place for entry, writer in writers.items() if writer.rpartition("-")[0] != final.name}
    if restore.drill:
        read_only = set(wanted.access)
    elif read_only:
        restore = replace(restore, held_jobs=drill.held_in_copy(final), holds_heartbeat=bool(final.heartbeat))
        if warning := _copy_warning(final, f"{final.name} is a copy, which"):
            session.report.warn(warning)

    # Before the data are read: what a returning cluster added later would be a second history.
    for entry in writers:
        if entry.place not in read_only:
            snapshots.call(session, "take_over", places.repository(session, entry.place, entry.repository))

    secrets.install(session, content, wanted.services.secrets)
    if final.backup.to not in read_only:
        secrets.install_identity(session, content, final)
    sources = tuple((entry.repository, entry.place) for entry in entries(final) if entry in writers)
    restore = replace(restore, sources=sources, read_only=tuple(sorted(read_only)))
    restore = replace(restore, root_services=_root_services(session, wanted.services, content))
    session.save_spec(replace(session.spec, restore=restore))


def _root_services(session: Session, goal: Goal, content: secrets.Content) -> tuple[str, ...]:
    """The ids of the services that keep root, which their files and their programs may need."""
    as_root = root_services.of_backup(goal, content.root_services)
    for sentence in root_services.warnings(as_root):
        session.report.warn(sentence)
    return tuple(service.id for service in as_root)


def _lacking_data(final: ClusterSpec, writers: Mapping[Entry, str], request: RestoreRequest) -> list[Problem]:
    if request.may_lack:
        return []
    remedy = f"Check its name. To create it empty, add {named('delete_data')}"
    lacking = [entry for entry in entries(final) if entry.place and entry not in writers]
    return [Problem(entry.subject, "", f"{entry.place} has no backup of it. {remedy}") for entry in lacking]


def _lacking_applications(
    final: ClusterSpec, content: secrets.Content, request: RestoreRequest
) -> list[Problem]:
    """They could not be restored together with the rest later.  A drill may try only some."""
    lacking = [name for name in content.applications if final.application(name) is None]
    if not lacking or request.may_lack or request.drill:
        return []
    text = (
        f"the backups also have the data of {listed(lacking)}. Name the file of each application, as in"
        f" --file=cluster.yaml,{lacking[0]}.yaml. To go on without them, add {named('delete_data')}"
    )
    return [Problem("", "backup", text)]


def _lacking_secrets(session: Session, final: ClusterSpec, content: secrets.Content) -> list[Problem]:
    return [
        Problem(subject, field, f"{named(field)} names {name}, which is in no backup. Export that variable")
        for subject, field, name in secrets.unknown(session, final)
        if name not in content.secrets
    ]


def end(final: ClusterSpec | None) -> Phase[None]:
    """The phase after those of the kinds.  It forgets the sources that no entry waits for any more."""

    def plan(spec: ClusterSpec, _: None) -> list[Operation]:
        if spec.restore is None:
            return []
        # Without a file, a database that is still to be added is unknown.
        named_ones = (
            {entry.repository for entry in entries(final)} if final else set(dict(spec.restore.sources))
        )
        waiting = named_ones - {entry.repository for entry in entries(spec) if entry.created}
        rest = replace(
            spec.restore, sources=tuple(pair for pair in spec.restore.sources if pair[0] in waiting)
        )
        if rest == spec.restore:
            return []
        step = Step(spec.name, "record what is restored")
        return [Operation([step], lambda session: session.save_spec(replace(session.spec, restore=rest)))]

    return Phase(gather=lambda session: None, plan=plan, warnings=_warnings, shortfalls=_shortfalls)


def _shortfalls(spec: ClusterSpec, _: None) -> list[str]:
    if not (spec.restore and spec.restore.sources):
        return []
    flag = " --drill" if spec.restore.drill else ""
    return [f"{spec.name} is not restored yet. To go on: fab up --file=FILE{flag}"]


def _warnings(spec: ClusterSpec, _: None) -> list[str]:
    if spec.restore and spec.restore.drill:
        return [f"{spec.name} is a drill, with the real data and secrets. To remove it: {_removal(spec)}"]
    lines = []
    if held := [service.id for service in in_start_order(spec.services) if service.id in spec.held_services]:
        command = f"fab service.start {spec.name} {held[0]}"
        lines.append(f"these services of this copy are stopped: {listed(held)}. To start one: {command}")
    if spec.holds_heartbeat:
        lines.append(alert_settings.held_heartbeat(spec))
    if spec.restore and spec.restore.read_only and not spec.writable(spec.backup.to):
        lines.append(
            f"{spec.name} only reads {listed(spec.restore.read_only)}, which belongs to a cluster with"
            " another name. To give it backups, name another repository in its file"
        )
    return lines
