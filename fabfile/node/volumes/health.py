"""The dangers that follow from the state of a node's volumes.  No side effects."""

from collections.abc import Iterator

from ..events.review import listed
from ..shared.contract import BACKUP_OVERDUE
from ..shared.messages import Danger, VolumeState
from ..shared.volumes import layout
from ..shared.volumes.settings import Settings
from ..shared.volumes.state import State

# Seconds in which the healer must finish some file.
STALLED = 600
# The part of the disk that should be left for volumes.
_ROOM = 0.1


def dangers(known: Settings, state: State, now: float) -> Iterator[Danger]:
    """`now` is in seconds since 1970."""
    node = known["node"]
    if state.is_formatted and state.free < state.disk * _ROOM:
        text = f"the disk of {node} has only {state.free >> 20} MiB left for volumes"
        yield Danger("volume-space", node, node, text)
    if state.is_outdated:
        text = f"the replica of the volumes on {node} has returned in an older state. Run `up` to replace it"
        yield Danger("replica", f"volumes {node}", node, text)
    if not state.works:
        text = f"{node} cannot use the volumes, since it reaches too few current replicas"
        yield Danger("mount", node, node, text)
        return

    for replica, holder in enumerate(known["holders"]):
        if replica not in state.connected:
            yield Danger("replica", f"volumes {holder}", node, f"the volumes lack their replica on {holder}")
        elif disks := [name for name, volume in state.volumes.items() if volume.lacks(replica)]:
            text = f"the replica on {holder} gets no writes of {listed(disks)} until their services restart"
            yield Danger("replica", f"volumes {holder}", node, text)
    if state.has_weak_locks:
        text = (
            f"a replica of the volumes has forgotten the lock of a program on {node}, which would fail with"
            " the next loss of a node. Run `up` to restart its service"
        )
        yield Danger("volume-lock", node, node, text)
    if state.split:
        paths = listed(layout.names(state.split))
        yield Danger("split-brain", node, node, f"the replicas disagree about {paths} (split brain)")
    elif state.disputed:
        paths = listed(layout.names(state.disputed))
        yield Danger("split-brain", node, node, f"the replicas disagree about {paths} (no majority)")
    elif state.comparison_error:
        text = f"{node} cannot compare the replicas of the volumes: {state.comparison_error}"
        yield Danger("healing", node, node, text)
    elif state.stalled >= STALLED:
        text = (
            f"the healing of volumes from {node} makes no progress ({state.pending} files and folders wait)"
        )
        yield Danger("healing", node, node, text)
    yield from _dangers_of_volumes(known, state, now)


def _dangers_of_volumes(known: Settings, state: State, now: float) -> Iterator[Danger]:
    node = known["node"]
    for name, volume in state.volumes.items():
        if known["volumes"][name] and (text := _backup_problem(name, volume, now)):
            yield Danger("volume-backup", name, node, text)
        if volume.databases:
            yield Danger("sqlite", name, node, f"volume {name}: {volume.sqlite_problem(volume.databases[0])}")


def _backup_problem(name: str, volume: VolumeState, now: float) -> str:
    if volume.backup_error:
        return f"the last backup of the volume {name} has failed: {volume.backup_error}"
    age = now - volume.backed_up
    if volume.backed_up and age > BACKUP_OVERDUE:
        return f"the last backup of the volume {name} is {age // 3600:.0f} hours old"
    return ""
