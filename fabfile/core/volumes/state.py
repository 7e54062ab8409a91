"""What the nodes say of the volumes, and what follows from all their answers."""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace

from ...node.shared.contract import FULL
from ...node.shared.messages import VolumeState
from ...node.shared.volumes.state import State
from ..backups.times import iso_time
from ..errors import Problem
from ..look import Question, json_reader
from ..spec.cluster import ClusterSpec
from ..templates import script

# Those of the nodes that answer, by name.
States = Mapping[str, State]


def question() -> Question[State]:
    return Question(script("volumes/look.sh", max_age=0), json_reader(State, "the volumes"))


def replica_states(spec: ClusterSpec, states: States) -> dict[str, str]:
    """For each node with a replica: current, healing, empty, unreachable or unknown."""
    quorate = [state for state in states.values() if state.connected]
    by_node = {}
    for number, node in enumerate(spec.holder_names):
        if node not in states:
            by_node[node] = "unknown"
        elif not states[node].is_formatted:
            by_node[node] = "empty"
        elif not quorate or any(number not in state.connected for state in quorate):
            by_node[node] = "unreachable"
        elif any(number in state.blamed for state in states.values()) or _misses_writes(number, states):
            by_node[node] = "healing"
        else:
            by_node[node] = "current"
    return by_node


def _misses_writes(replica: int, states: States) -> bool:
    """Whether the holder of a disk has yet to lock that replica again, which it does by itself."""
    volumes = [volume for state in states.values() for volume in state.volumes.values()]
    return any(volume.locked and replica not in volume.locked for volume in volumes)


def disk_node(states: States, volume: str) -> str:
    """The node that has a volume mounted as a replicated disk; empty if none has."""
    return next(
        (node for node, state in states.items() if state.volumes.get(volume, VolumeState()).locked), ""
    )


def present(states: States) -> dict[str, VolumeState] | None:
    """The volumes that exist, as a node with a replica sees them; None if no node can tell."""
    working = [state for state in states.values() if state.works]
    if not working:
        return None
    # Only a replica with all files blames others.
    return dict(max(working, key=lambda state: (state.has_data, bool(state.blamed))).volumes)


@dataclass(frozen=True, kw_only=True)
class VolumeView:
    """A volume.

    state      protected, healing, degraded (it lacks a replica, or cannot rely on one), unprotected (one
               node), missing, or unavailable
    size       bytes on the disk of a replica
    free       bytes that all volumes together can still use
    replicas   the state of each, by its node: current, healing, empty, unreachable or unknown
    healing    how many files and folders wait to be healed, of all volumes; a folder counts as one
    backup     the repository of its backups; `backed_up`: the time of the last one, in ISO 8601
    disk       the bytes of its replicated disk, or 0.  `size` and `free` are then those inside that disk
    node       the node that has that disk mounted
    pause      the seconds for which the last backup has paused the services of that disk
    """

    name: str
    state: str
    size: int | None = None
    free: int | None = None
    replicas: dict[str, str] = field(default_factory=dict)
    healing: int = 0
    backup: str = ""
    backed_up: str = ""
    disk: int = 0
    node: str = ""
    pause: float = 0

    @property
    def usable(self) -> bool:
        return self.state not in ("missing", "unavailable")


def views(spec: ClusterSpec, states: States) -> list[VolumeView]:
    replicas = replica_states(spec, states)
    existing = present(states)
    if existing is None:
        states = {node: replace(state, volumes=state.still_usable) for node, state in states.items()}
    usable = {name: own for state in states.values() for name, own in state.volumes.items()}
    found = []
    for volume in spec.volumes:
        if existing is None:
            own = usable.get(volume.name)
            word = "degraded" if own else "unavailable"
        else:
            own = existing.get(volume.name)
            word = checked_protection(spec, states) if own else "missing"
        view = VolumeView(
            name=volume.name,
            state=word,
            size=own.size if own else None,
            free=min((state.free for state in states.values() if state.is_formatted), default=None),
            replicas=replicas,
            healing=max((state.pending for state in states.values()), default=0),
            backup=volume.backup,
            backed_up=iso_time(own.backed_up) if own and own.backed_up else "",
        )
        if own and own.disk:
            view = _as_disk(view, own, states)
        elif own is None and volume.disk:
            # The room on the nodes says nothing about the room inside a disk.
            view = replace(view, disk=volume.disk_bytes, free=None)
        found.append(view)
    return found


def _as_disk(view: VolumeView, own: VolumeState, states: States) -> VolumeView:
    node = disk_node(states, view.name)
    held = states[node].volumes[view.name] if node else own
    lacks_replica = 0 < len(held.locked) < len(view.replicas)
    return replace(
        view,
        state="degraded" if lacks_replica else view.state,
        size=held.size,
        free=held.free,
        disk=held.disk,
        node=node,
        pause=round(held.paused, 2),
    )


def protection(replicas: Mapping[str, str]) -> str:
    """The state of the volumes with those states of replicas.  GlusterFS heals only while all of them run."""
    if len(replicas) == 1:
        return "unprotected"
    if set(replicas.values()) == {"current"}:
        return "protected"
    return "healing" if set(replicas.values()) <= {"current", "healing"} else "degraded"


def checked_protection(spec: ClusterSpec, states: States) -> str:
    """Like protection(), but replicas that blame each other for nothing must also have proved equal."""
    word = protection(replica_states(spec, states))
    if word != "protected":
        return word
    if any(state.comparison == "due" and not state.comparison_error for state in states.values()):
        return "healing"
    if any(state.disputed or state.comparison_error or state.weakness for state in states.values()):
        return "degraded"
    return word


def was_never_compared(spec: ClusterSpec, states: States) -> bool:
    """Whether several replicas have files, and no node is configured to compare them."""
    holders = [states.get(name, State()) for name in spec.holder_names]
    return len(holders) > 1 and all(holder.has_data and not holder.comparison for holder in holders)


def warnings(spec: ClusterSpec, states: States) -> list[str]:
    """Why a power cut could undo changes of the volumes."""
    if was_never_compared(spec, states):
        return [f"a power cut can damage the volumes until they are upgraded: fab up {spec.name}"]
    return [
        f"a power cut can undo changes of the volumes' replica on {node}, since {state.weakness}"
        for node, state in states.items()
        if state.weakness
    ]


def remount_problems(states: States) -> list[Problem]:
    """The volumes whose SQLite databases would stop working if the mounts lost their cache."""
    if not any(state.is_cached for state in states.values()):
        return []
    volumes = {name: own for state in states.values() for name, own in state.volumes.items() if own.databases}
    return [
        Problem(f"volume {name}", "disk", own.sqlite_problem(own.databases[0]))
        for name, own in volumes.items()
    ]


def full_disks(states: States) -> list[str]:
    """A sentence for each replicated disk that is nearly full."""
    return [
        f"the disk {name} has only {volume.free >> 20} MiB left. Delete files, or give it a larger 'disk'"
        for state in states.values()
        for name, volume in state.volumes.items()
        if volume.free is not None and volume.size and volume.size >= FULL * (volume.size + volume.free)
    ]


def settling_files(states: States) -> list[str]:
    """A sentence if the services of plain volumes wait for the comparison of a file's replicas."""
    for node, state in states.items():
        if state.is_settling:
            return [
                f"a write to a volume is unfinished. Services start when {node} has compared its replicas"
            ]
    return []


def settling_disks(states: States) -> list[str]:
    """A sentence for each replicated disk whose services wait for the comparison of its replicas."""
    return [
        f"the disk {name} was lost in the middle of a write. Its services start when {node} has compared the"
        f" {volume.disk >> 20} MiB of its replicas, of which about {_percent_compared(volume)}% are done"
        for node, state in states.items()
        for name, volume in state.volumes.items()
        if volume.is_settling
    ]


def _percent_compared(volume: VolumeState) -> int:
    """The estimate is too high for an image with holes, which has smaller blocks."""
    return min(100 * volume.compared // volume.disk, 99)


def misnumbered(cluster: str, states: States) -> list[str]:
    """A sentence for each node on which the owner of a volume has another id."""
    sentences = []
    for node, state in states.items():
        for name, volume in state.volumes.items():
            if not volume.misnumbered:
                continue
            remedy = f"To renumber the user: fab up {cluster}"
            if not volume.can_renumber:
                remedy = (
                    "Remove the 'user' of the service: its own account has the same id on all nodes, and"
                    " takes over the files"
                )
            sentences.append(
                f"the user {volume.misnumbered} has another id on {node} than the files of the volume {name}"
                f" ({volume.owner_id}), so its services cannot run there. {remedy}"
            )
    return sentences
