"""Give a volume the files of a backup, or of this home's archive."""

import posixpath
from dataclasses import replace
from datetime import datetime

from ...core.errors import ClusterError, Problem, UsageError, named, shown
from ...core.preview import Step
from ...core.spec import volume as volumes
from ...core.spec.volume import Volume
from ...core.volumes import files
from ...core.volumes.backups import BEFORE_RESTORE, VolumeBackup
from ...effects import changes
from ...node.shared.backups import Repository
from ..facts import volumes as facts
from ..pacemaker import quorum, settling
from ..pacemaker.suspension import suspended
from ..replicas import places, snapshots
from ..replicas.actions import VOLUMES
from ..replicas.archives import Archive
from ..session import Session
from . import backups, replicas


def restore(
    session: Session,
    name: str,
    moment: datetime | None = None,
    *,
    path: str = "",
    source: str = "",
    delete_data: bool = False,
) -> VolumeBackup:
    """Replace the files of a volume, or those at one `path`, by its last backup up to a moment.

    `source`: the place of other backups than its own.  What is replaced is backed up first; a volume without
    backups needs `delete_data`.  May be interrupted and repeated.  Returns the backup.
    """
    volume = backups.find(session, name)
    path = _checked_path(volume, path, source)
    origin = replace(volume, backup=source.rstrip("/") or volume.backup)
    backups.require_backups(origin)
    access = places.for_entry(session, origin.backup, volume.subject, "source")
    node = replicas.working_node(session, name)
    users = [] if path else [service.id for service in volumes.users(name, session.spec.services)]
    if users:
        settling.require_free(session, quorum.require(session), users)

    action = f"replace {path or 'all of its files'} by a backup in {origin.backup}"
    stops = [Step(user, "stop it meanwhile", effect="restart") for user in users]
    changes.begin(Step(volume.subject, action, effect="delete"), *stops)

    places.share(session, origin.backup)
    if origin != volume:
        places.connect_entries(session, origin.backup, access, [volume.repository], writes=False)
    repository = facts.repository(session, origin)
    backup = _choose(session, volume, repository, moment)
    is_occupied = VOLUMES.call(session, node, "is_occupied", volume=name, path=path)
    if is_occupied and not (volume.backup or delete_data):
        text = f"this replaces files that have no backup. To lose them, add {named('delete_data')}"
        raise UsageError(Problem(volume.subject, "delete_data", text))

    _fetch(session, volume, repository, backup, path)
    with suspended(session, users):
        if is_occupied and volume.backup:
            _back_up_first(session, volume, may_fail=delete_data and bool(volume.disk))
        _commit(session, volume, path)
    VOLUMES.call(session, node, "clean", volume=name)
    return backup


def _back_up_first(session: Session, volume: Volume, *, may_fail: bool) -> None:
    """A damaged disk cannot be backed up, and is the one that needs a restore most."""
    try:
        backups.back_up(session, volume, BEFORE_RESTORE)
    except ClusterError as error:
        if not may_fail:
            raise
        session.report.warn(f"the present files of the {volume.subject} are not backed up: {error}")


def _checked_path(volume: Volume, path: str, source: str) -> str:
    """A path below the top of a volume.  Raises UsageError with its problem and that of a source."""
    problems = [
        Problem(volume.subject, "source", problem.text.replace(named("backup"), named("source")))
        for problem in volumes.problems([replace(volume, backup=source.rstrip("/"))])
    ]
    inner = posixpath.normpath(path) if path else ""
    if inner.split("/")[0] in (".", "..") or inner.startswith("/"):
        text = (
            f"{named('path')} must be below the top of the volume, such as images/logo.png, got {shown(path)}"
        )
        problems.append(Problem(volume.subject, "path", text))
    if problems:
        raise UsageError(problems)
    return inner


def _choose(
    session: Session, volume: Volume, repository: Repository, moment: datetime | None
) -> VolumeBackup:
    listed = snapshots.listing(session, repository)
    return snapshots.choose(listed, moment, volume.subject, repository["place"])


def _fetch(session: Session, volume: Volume, repository: Repository, backup: VolumeBackup, path: str) -> None:
    node = replicas.working_node(session)
    arguments = {**files.arguments(volume), "repository": repository, "snapshot": backup.id, "path": path}
    with session.report.step(f"restore the backup of {backup.time} beside the {volume.subject}"):
        if not VOLUMES.call(session, node, "fetch", **arguments):
            text = f"the backup of {backup.time} has no {path}. To choose an earlier one, add {named('time')}"
            raise UsageError(Problem(volume.subject, "path", text))


def _commit(session: Session, volume: Volume, path: str = "") -> None:
    # The users of a container are not those of its node, and it takes its files at its start.
    programs = [service for service in session.spec.services if not service.image]
    user = next(iter(volumes.writers(volume.name, programs)), "")
    node = replicas.working_node(session, volume.name)
    VOLUMES.call(session, node, "commit", volume=volume.name, user=user, path=path)


def from_last_backup(session: Session, volume: Volume) -> None:
    """Create a volume that the nodes lack."""
    repository = facts.repository(session, volume)
    _fetch(session, volume, repository, _choose(session, volume, repository, None), "")
    _commit(session, volume)


def from_source(session: Session, volume: Volume) -> None:
    """Create a volume from the backups that `up --restore` has found."""
    spec = session.spec
    assert spec.restore
    repository = facts.repository(session, replace(volume, backup=spec.source(volume.repository)))
    _fetch(session, volume, repository, _choose(session, volume, repository, spec.restore.moment), "")
    _commit(session, volume)
    backups.save(session, replace(volume, created=True))


def from_archive(session: Session, volume: Volume) -> None:
    """Create a volume that the nodes lack, and delete its archive."""
    archive = Archive("volume", volume.name)
    node = replicas.working_node(session)
    with session.report.step(f"restore the {volume.subject}"):
        archive.upload(
            session, node, VOLUMES.call(session, node, "clear_incoming", **files.arguments(volume))
        )
        _commit(session, volume)
    archive.delete(session)
