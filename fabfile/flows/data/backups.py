"""The backups of data folders: the first one, and the restore to a machine that lacks the data.

The machine that has the data keeps a record of their backups, and its timer makes the later ones.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from functools import partial

from ...core.backups import files, folders
from ...core.backups.folders import DataFolder
from ...core.backups.times import age_text
from ...core.clusterfile.wanted import Wanted
from ...core.errors import ClusterError
from ...core.preview import Step
from ...core.services.data import Folder
from ...core.spec.cluster import ClusterSpec
from ...core.templates import script
from ...core.volumes import backups
from ...node.shared.backups import Folder as FolderSettings
from ...node.shared.backups import Snapshot
from ..calls import Program, running_node
from ..facts import pacemaker
from ..facts import places as facts
from ..facts.data import questions, records
from ..pacemaker import configuration
from ..phase import Operation, Phase
from ..replicas import places, snapshots
from ..replicas.actions import BACKUPS
from ..session import Session
from . import removals

_FOLDERS = Program("backups.folders")


def _mark(place: str, data: DataFolder) -> str:
    """What the state directory notes once the backups at a place are those of a folder."""
    return f"{place} {data.folder}"


def _has_backups(session: Session, data: DataFolder) -> bool:
    return facts.last_made(session, data.repository) == _mark(session.spec.backup.to, data)


def restorable(session: Session) -> set[Folder]:
    """The folders that a new machine gets from their backups."""
    return {data.folder for data in folders.backed_up(session.spec) if _has_backups(session, data)}


def supersede(session: Session, folder: Folder) -> None:
    """Note that the machine of a folder has newer data than its backups, although it has no record."""
    for data in folders.of(session.spec.services):
        if data.folder == folder:
            facts.note_made(session, data.repository, "")


def forget_others(session: Session) -> None:
    """Call it before backups or services are added: their folders are newer than any earlier backup."""
    current = {data.repository for data in folders.backed_up(session.spec)}
    for name in facts.all_made(session):
        if name.startswith(folders.PREFIX) and name not in current:
            facts.note_made(session, name, "")


def _settings(session: Session, data: DataFolder, place: str) -> FolderSettings:
    return folders.settings(data, facts.repository(session, place, data.repository))


# A machine lacks the data


@dataclass(frozen=True)
class _Lack:
    """A folder to restore from the backups at a `place`.  `users`: the services that run without it."""

    data: DataFolder
    place: str
    users: Sequence[str] = ()


def _lacks(session: Session, wanted: Wanted) -> list[_Lack]:
    spec = session.spec
    present = {data.folder for data in folders.of(spec.services)}
    lacks = []
    for data in folders.of(wanted.final.services if wanted.final else ()):
        if spec.source(data.repository) and data.folder not in present:
            lacks.append(_Lack(data, spec.source(data.repository)))

    for data, record in records(session):
        if record or not _has_backups(session, data):
            continue
        # The archive of a removal is newer than any backup.
        removal = removals.load(session, spec.services).get(data.folder)
        if not (removal and removal.archive):
            lacks.append(_Lack(data, spec.backup.to, _users(session, data)))
    return lacks


def _users(session: Session, data: DataFolder) -> list[str]:
    """There are none on a new machine, unless it has joined without this tool."""
    if data.node not in pacemaker.online(session, session.members()):
        return []
    configured = pacemaker.services(session, session.running())
    return [service.id for service in data.services if service.id in configured]


def _plan_restores(spec: ClusterSpec, lacks: Sequence[_Lack]) -> list[Operation]:
    operations = []
    for lack in lacks:
        step = Step(lack.data.subject, f"restore its data from their backup: {lack.place}")
        # Its machine may have lost nothing but the record.
        if lack.users:
            details = (
                f"{lack.data.node} has no record of these backups, so its files are moved aside",
                "to keep those files instead, remove the service and add it again",
            )
            step = replace(step, details=details, effect="delete", consent="delete_data")
        operations.append(Operation([step], partial(_restore, data=lack.data, place=lack.place)))
    return operations


def _restore(session: Session, data: DataFolder, place: str) -> None:
    _prepare_node(session, data.node, place)
    repository = facts.repository(session, place, data.repository)
    has_repository = BACKUPS.call(session, data.node, "identity", repository=repository)
    listed = BACKUPS.call(session, data.node, "snapshots", repository=repository) if has_repository else []
    if listed:
        _put_back(session, data, place, listed)
    elif has_repository and _is_given_up(session, data):
        session.report.warn(f"{data.subject} starts without its data, since no backup of them has succeeded")
    else:
        raise ClusterError(
            f"{data.node} finds no backup of the data of {data.subject} in {place}. If that is a file server,"
            f" mount it. To go on without the data: fab service.remove {session.spec.name} {data.subject}"
        )

    if _has_backups(session, data):
        _FOLDERS.call(session, data.node, "adopt", folder=_settings(session, data, place))
    if restore := session.spec.restore:
        rest = tuple(source for source in restore.sources if source[0] != data.repository)
        session.save_spec(replace(session.spec, restore=replace(restore, sources=rest)))


def _is_given_up(session: Session, data: DataFolder) -> bool:
    """Whether the user has removed the machine of a folder with `delete_data`."""
    removal = removals.load(session, session.spec.services).get(data.folder)
    return removal is not None and not removal.archive


def _prepare_node(session: Session, node: str, place: str) -> None:
    """A node that has yet to join has nothing for backups."""
    places.share(session, place)
    BACKUPS.call(session, node, "install_restic")
    if authority := files.authority(facts.access(session, place)):
        BACKUPS.call(session, node, "configure", wanted=authority)


def _put_back(session: Session, data: DataFolder, place: str, listed: Sequence[Snapshot]) -> None:
    restore = session.spec.restore
    moment = restore.moment if restore and session.spec.source(data.repository) else None
    backup = snapshots.choose(backups.parse(listed), moment, data.subject, place)
    [tags] = [snapshot["tags"] for snapshot in listed if snapshot["id"] == backup.id]
    folder = _settings(session, data, place)

    with session.report.step(f"restore the data of {data.subject} on {data.node}"):
        saved = _FOLDERS.call(session, data.node, "fetch", folder=folder, snapshot=backup.id, tags=tags)
        # The phase of services starts them again.
        if users := _users(session, data):
            configuration.remove(session, users)
        placing = script("services/data-place.sh", saved=saved, path=data.folder.path)
        moved_to = session.remote.sudo(running_node(session, data.node), placing).out.strip()
        _FOLDERS.call(session, data.node, "discard")

    age = age_text(datetime.now(UTC) - datetime.fromisoformat(backup.time))
    session.report.warn(
        f"the data of {data.subject} are from the backup of {backup.time}, which is {age} old. They lack all"
        " later changes"
    )
    if moved_to:
        session.report.warn(f"{data.subject}: {data.folder} had other files, which are now in {moved_to}")


def restores(wanted: Wanted) -> Phase[list[_Lack]]:
    return Phase(questions=questions, gather=partial(_lacks, wanted=wanted), plan=_plan_restores)


def _lacks_of_newcomers(session: Session) -> list[_Lack]:
    return [lack for lack in _lacks(session, Wanted()) if not lack.users]


BEFORE_JOINING = Phase(gather=_lacks_of_newcomers, plan=_plan_restores)


# The first backup


def _without_backup(session: Session) -> list[DataFolder]:
    """Also those with another pause, whose length the user wants to see now."""
    due = []
    for data, record in records(session):
        has_none = record and not record.time
        has_other_pause = record and record.limit != data.pause
        if has_none or has_other_pause or not _has_backups(session, data):
            due.append(data)
    return due


def _plan_backups(spec: ClusterSpec, due: Sequence[DataFolder]) -> list[Operation]:
    operations = []
    for data in due:
        details = (f"this pauses it, for {data.pause} s at most",)
        step = Step(data.subject, "make a backup of its data", details)
        operations.append(Operation([step], partial(_back_up, data=data)))
    return operations


def _back_up(session: Session, data: DataFolder) -> None:
    """The command goes on after a failure, since the service works."""
    place = session.spec.backup.to
    folder = _settings(session, data, place)
    try:
        with session.report.step(f"back up the data of {data.subject} to {place}, and verify the backup"):
            _FOLDERS.call(session, data.node, "adopt", folder=folder)
            facts.note_made(session, data.repository, _mark(place, data))
            _FOLDERS.call(session, data.node, "back_up", folder=folder)
    except ClusterError as error:
        session.fall_short(f"the data of {data.subject} were not backed up: {error}")


def _forecast_backups(session: Session, final: ClusterSpec) -> list[Operation]:
    """A folder that the file adds, or that gets another repository, has no record on its node yet."""
    spec = replace(session.spec, services=final.services, backup=final.backup)
    afterwards = replace(session, spec=spec, batch=())
    present = {data.folder for data in folders.backed_up(session.spec)}
    unrecorded = _without_backup(afterwards)
    due = [
        data
        for data in folders.backed_up(spec)
        if data.folder not in present or not _has_backups(afterwards, data) or data in unrecorded
    ]
    return _plan_backups(spec, due)


FIRST_BACKUPS = Phase(questions=questions, gather=_without_backup, plan=_plan_backups, runs_once=True)


def first_backups(wanted: Wanted) -> Phase[list[DataFolder]]:
    """That phase, with a forecast for the plan of a file."""
    if wanted.final is None or wanted.services is None:
        return FIRST_BACKUPS
    return replace(FIRST_BACKUPS, forecast=partial(_forecast_backups, final=wanted.final))
