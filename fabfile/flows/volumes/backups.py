"""The backups of a volume: prepare their repository, make one, list them."""

from dataclasses import replace

from ...core.backups.places import Entry
from ...core.errors import ClusterError, NotFound, Problem, UsageError, named
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.volume import Volume
from ...core.volumes.backups import VolumeBackup
from ...effects import changes
from ...node.shared.backups import Repository
from ..facts import pacemaker
from ..facts import volumes as facts
from ..replicas import places, snapshots
from ..replicas.actions import VOLUMES
from ..session import Session
from . import replicas


def find(session: Session, name: str) -> Volume:
    """The volume of that name.  Raises NotFound."""
    volume = session.spec.volume(name)
    if volume is None:
        known = ", ".join(other.name for other in session.spec.volumes) or "none"
        raise NotFound(f"no volume {name!r} in {session.spec.name!r} (known: {known})")
    return volume


def save(session: Session, volume: Volume) -> None:
    """Replace the saved volume of its name."""
    volumes = tuple(volume if other.name == volume.name else other for other in session.spec.volumes)
    session.save_spec(replace(session.spec, volumes=volumes))


def entry(volume: Volume) -> Entry:
    return Entry(
        subject=volume.subject,
        repository=volume.repository,
        place=volume.backup,
        created=volume.created,
        command=f"fab volume.restore {{name}} {volume.name}",
    )


def require_backups(volume: Volume) -> None:
    if not volume.backup:
        remedy = f"In the cluster file, write 'volumes: {{{volume.name}: {{backup: REPOSITORY}}}}'"
        raise UsageError(Problem(volume.subject, "", f"has no backups. {remedy}"))


def move(session: Session, name: str, place: str) -> None:
    """Let the backups of a volume go to another place, which is saved only if it works; empty: to none."""
    volume = replace(find(session, name), backup=place)
    if place:
        with session.report.step(f"prepare {place}"):
            _prepare(session, volume, facts.repository(session, volume))
    save(session, volume)


def _prepare(session: Session, volume: Volume, repository: Repository) -> None:
    """Create the repository, unless it is another cluster's, and make sure that every node reaches it."""
    places.share(session, volume.backup)
    first, *others = [node.name for node in pacemaker.responsive(session)]
    writer = snapshots.writer(session, entry(volume))
    if writer not in (None, session.spec.id):
        text = (
            f"{volume.backup} has its backups from the cluster {writer}. Choose another repository for"
            f" {named('backup')}. To get those files then: fab volume.restore {session.spec.name}"
            f" {volume.name} --source={volume.backup}"
        )
        raise UsageError(Problem(volume.subject, "backup", text))
    identity = VOLUMES.call(session, first, "open_repository", repository=repository, may_create=True)
    seen = VOLUMES.call_on(session, others, "open_repository", repository=repository)
    if differing := [name for name, other in seen.items() if other != identity]:
        raise ClusterError(
            f"{volume.backup} on {listed(differing)} is not the same folder as on {first}. Mount a folder of"
            " a file server on all nodes, or use s3://BUCKET/FOLDER"
        )


def listed_backups(session: Session, name: str) -> list[VolumeBackup]:
    """The backups of a volume, oldest first.  Raises NotFound, UsageError if it has none, ClusterError."""
    volume = find(session, name)
    require_backups(volume)
    return snapshots.listing(session, facts.repository(session, volume))


def back_up_now(session: Session, name: str) -> list[VolumeBackup]:
    """Make and check a backup.  Returns and raises like listed_backups()."""
    volume = find(session, name)
    require_backups(volume)
    replicas.working_node(session)
    changes.begin(Step(volume.subject, f"back it up to {volume.backup}"))
    back_up(session, volume)
    return listed_backups(session, name)


def back_up(session: Session, volume: Volume, tag: str = "") -> None:
    repository = facts.repository(session, volume)
    node = replicas.working_node(session, volume.name)
    with session.report.step(f"back up the {volume.subject} to {volume.backup}, and verify the backup"):
        VOLUMES.call(session, node, "back_up", volume=volume.name, repository=repository, tag=tag)
