"""Keep the files of volumes while the cluster has no machines."""

from ...core.errors import Problem, named
from ...core.preview import Step
from ...core.spec.volume import Volume
from ...core.volumes import state
from ...node.shared.volumes import layout
from ..facts import volumes as facts
from ..replicas.actions import VOLUMES
from ..replicas.archives import Archive
from ..session import Session
from . import backups, replicas


def present(session: Session) -> list[Volume]:
    """The volumes whose files the nodes can deliver."""
    existing = state.present(facts.states(session)) or {}
    return [volume for volume in session.spec.volumes if volume.name in existing]


def problems(session: Session) -> list[Problem]:
    """The volumes that may have files which cannot be saved."""
    spec = session.spec
    states = facts.states(session)
    holders = [node.name for node in session.members() if node.index in spec.holders and not node.gone]
    is_blank = all(name in states and not states[name].has_data for name in holders)
    if is_blank or state.present(states) is not None:
        return []
    text = (
        f"its files cannot be saved, since no node reaches a majority of its replicas. Repair that first:"
        f" fab up {spec.name}. To give up the files that are not backed up, add {named('delete_data')}"
    )
    # With an archive, an interrupted `down` has saved them.
    unsaved = [volume for volume in spec.volumes if not Archive("volume", volume.name).exists(session)]
    return [Problem(volume.subject, "delete_data", text) for volume in unsaved if volume.created]


def step(session: Session, volume: Volume) -> Step:
    if _has_lasting_backups(session, volume):
        return Step(volume.subject, f"stop its services, and back it up to {volume.backup}")
    return Step(volume.subject, "stop its services, and save its files on this computer")


def save(session: Session, volume: Volume) -> None:
    """Save a volume whose services have stopped, as step() says."""
    if _has_lasting_backups(session, volume):
        backups.back_up(session, volume)
        return
    with session.report.step(f"save the {volume.subject}"):
        node = replicas.working_node(session, volume.name)
        VOLUMES.call(session, node, "compare_replicas", volume=volume.name)
        is_disk = facts.states(session)[node].volumes[volume.name].disk
        folder = f"{layout.DISKS}/{volume.name}" if is_disk else layout.home(volume.name)
        Archive("volume", volume.name).download(session, node, folder)


def _has_lasting_backups(session: Session, volume: Volume) -> bool:
    """A folder of a single instance may be on its own disk, and none is mounted on new instances."""
    return volume.backup.startswith("s3://") or (bool(volume.backup) and session.spec.provider != "ec2")
