"""The phase of volumes: three nodes have a replica, every node has the mount, and each volume exists."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from ...core.errors import ClusterError
from ...core.look import Question
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...core.spec.volume import Volume
from ...core.volumes import files, state
from ...core.volumes.state import States
from ...node.shared.contract import MOUNT_UNIT
from ...node.shared.messages import VolumeState
from ..facts import volumes as facts
from ..phase import Operation, Phase, steps_of
from ..replicas.actions import VOLUMES
from ..replicas.archives import Archive
from ..session import Session
from . import backups, replicas, restore


@dataclass(frozen=True, kw_only=True)
class Facts:
    """The volumes of a cluster.

    outdated  the nodes that must be configured, with the paths of the files that differ
    archived  the names of the volumes that this home has saved
    """

    states: States = field(default_factory=dict)
    outdated: Mapping[str, Sequence[str]] = field(default_factory=dict)
    archived: Collection[str] = ()


def questions(session: Session, node: Node) -> list[Question[Any]]:
    return [state.question()] if node.role == "node" and session.spec.volumes else []


def gather(session: Session) -> Facts:
    if not session.spec.volumes:
        return Facts()
    states = facts.states(session)
    names = [volume.name for volume in session.spec.volumes]
    return Facts(
        states=states,
        outdated=replicas.outdated(session, states),
        archived=[name for name in names if Archive("volume", name).exists(session)],
    )


def plan(spec: ClusterSpec, found: Facts) -> list[Operation]:
    if not spec.volumes:
        return []
    operations = plan_replicas(spec, found)
    holders = [found.states.get(name) for name in spec.holder_names]
    is_blank = all(holder and not holder.has_data for holder in holders)
    existing = {} if is_blank else state.present(found.states)
    for volume in spec.volumes:
        if existing is not None or not volume.created:
            own = (existing or {}).get(volume.name)
            operations += _plan_volume(spec, volume, own, is_archived=volume.name in found.archived)
    return operations + _plan_users(found.states)


def plan_replicas(spec: ClusterSpec, found: Facts) -> list[Operation]:
    """The operations after which every node can use the volumes that exist."""
    words = state.replica_states(spec, found.states)
    operations = []
    # Before any restart, after which the healer might copy a damaged replica.
    if state.was_never_compared(spec, found.states) and set(words.values()) <= {"current", "healing"}:
        step = Step(spec.name, "compare the replicas of the volumes, and repair them from their majority")
        operations.append(Operation([step], replicas.compare))
    at_once, in_turn = _plan_configuration(found, words)
    operations.append(at_once)

    empty = [name for name, word in words.items() if word == "empty"]
    if empty and "unknown" not in words.values():
        operations.append(Operation(_filling_steps(spec, found, empty), partial(replicas.fill, empty=empty)))
        operations.append(in_turn)
    elif (
        found.outdated
        or "unreachable" in words.values()
        or not all(node.works for node in found.states.values())
    ):
        reached = [name for name, word in words.items() if word not in ("empty", "unknown")]
        step = Step(spec.name, "wait until its nodes reach the volumes")
        operations.append(in_turn)
        operations.append(Operation([step], partial(replicas.await_use, holders=reached)))
    return operations


def _plan_configuration(found: Facts, words: Mapping[str, str]) -> list[Operation]:
    """The operations for the nodes that are configured at once, and in turn.  `words`: of each replica."""
    # A cluster that grows to three replicas has no majority before the new ones are filled.
    keeps_majority = state.present(found.states) is not None and list(words.values()).count("empty") < 2
    steps = {}
    at_once = {}
    in_turn = {}
    # Those first whose replica is of no use, since the others are then needed for the majority.
    for name in sorted(found.outdated, key=lambda name: words.get(name) == "current"):
        paths = found.outdated[name]
        restarted = set(files.readers(paths)).intersection(found.states[name].active)
        steps[name] = Step(name, "configure the volumes")
        if MOUNT_UNIT in restarted:
            steps[name] = Step(
                name, "mount the volumes again, which restarts their services", effect="restart"
            )
        if restarted and keeps_majority:
            in_turn[name] = paths
        else:
            at_once[name] = paths
    return [
        Operation([steps[name] for name in at_once], partial(replicas.configure, differences=at_once)),
        Operation(
            [steps[name] for name in in_turn], partial(replicas.configure_in_turn, differences=in_turn)
        ),
    ]


def _filling_steps(spec: ClusterSpec, found: Facts, empty: Sequence[str]) -> list[Step]:
    survivors = [name for name in spec.holder_names if found.states[name].has_data]
    steps = []
    for name in empty:
        if not found.states[name].is_outdated:
            steps.append(Step(name, "give it a replica of the volumes"))
        elif survivors:
            steps.append(Step(name, "replace its outdated replica of the volumes"))
        else:
            action = "delete its outdated replica of the volumes, although no other replica is left"
            steps.append(Step(name, action, consent="delete_data"))
    # The single replica of a cluster that grows is still the whole of its file system.
    if len(survivors) == 1 and len(empty) > 1 and not found.states[survivors[0]].works:
        action = (
            "copy its replica of the volumes, the only one left, which may lack writes that the others had"
        )
        steps.insert(0, Step(survivors[0], action, consent="delete_data"))
    return steps


def _plan_volume(
    spec: ClusterSpec, volume: Volume, present: VolumeState | None, *, is_archived: bool
) -> list[Operation]:
    back_up = Operation([Step(volume.subject, "make a backup")], partial(_try_backup, name=volume.name))
    if present is None:
        return [_creation(spec, volume, is_archived=is_archived), *([back_up] if volume.backup else [])]

    operations = []
    if is_archived:
        step = Step(volume.subject, "keep the files that the nodes have, instead of its archive")
        operations.append(Operation([step], Archive("volume", volume.name).set_aside))
    if not volume.created:
        operations.append(Operation([Step(volume.subject, "create it")], partial(_create, volume=volume)))
    if volume.backup and not present.backed_up:
        operations.append(back_up)
    return operations


def _creation(spec: ClusterSpec, volume: Volume, *, is_archived: bool) -> Operation:
    if not volume.created and spec.source(volume.repository):
        step = Step(volume.subject, f"restore it: {spec.source(volume.repository)}")
        return Operation([step], partial(restore.from_source, volume=volume))
    if volume.created and is_archived:
        return Operation(
            [Step(volume.subject, "restore its files")], partial(restore.from_archive, volume=volume)
        )
    if volume.created and volume.backup:
        step = Step(volume.subject, f"restore its last backup: {volume.backup}")
        return Operation([step], partial(restore.from_last_backup, volume=volume))
    if volume.created:
        hint = "if another operator's `down` has saved them, let that operator run `up`"
        action = "create it again, empty, since no node has its files"
        step = Step(volume.subject, action, (hint,), consent="delete_data")
        return Operation([step], partial(_create, volume=volume))
    return Operation([Step(volume.subject, "create it")], partial(_create, volume=volume))


def _create(session: Session, volume: Volume) -> None:
    VOLUMES.call(session, replicas.working_node(session), "create", **files.arguments(volume))
    backups.save(session, replace(backups.find(session, volume.name), created=True))


def _try_backup(session: Session, name: str) -> None:
    """A repository that fails must not keep the services from starting."""
    try:
        backups.back_up(session, backups.find(session, name))
    except ClusterError as error:
        session.fall_short(str(error))


def _plan_locks(_spec: ClusterSpec, states: States) -> list[Operation]:
    action = "restart the services of volumes, since a replica has forgotten one of their locks"
    steps = [Step(node, action, effect="restart") for node, found in states.items() if found.has_weak_locks]
    return [Operation(steps, replicas.renew_locks)] if steps else []


def _plan_users(states: States) -> list[Operation]:
    operations = []
    for node, found in states.items():
        ids = {
            volume.misnumbered: volume.owner_id for volume in found.volumes.values() if volume.can_renumber
        }
        for user, uid in ids.items():
            step = Step(node, f"give the user {user} the id of its files in volumes: {uid}")
            operations.append(Operation([step], partial(_renumber, node=node, user=user, uid=uid)))
    return operations


def _renumber(session: Session, node: str, user: str, uid: int) -> None:
    VOLUMES.call(session, node, "renumber", user=user, uid=uid)


def _plan_mounts(spec: ClusterSpec, found: Facts) -> list[Operation]:
    """None where that needs consent, which is left to PHASE."""
    operations = plan_replicas(spec, found)
    return [] if any(step.consent for step in steps_of(operations)) else operations


PHASE = Phase(
    questions=questions,
    gather=gather,
    plan=plan,
    warnings=lambda spec, found: state.warnings(spec, found.states),
)
# Once, since the lock may be that of a job or a command, which keeps it.
LOCKS = Phase(questions=questions, gather=facts.states, plan=_plan_locks, runs_once=True)
# What a new node needs before it joins, since its copies then start at once.
BEFORE_JOINING = (
    Phase(questions=questions, gather=gather, plan=_plan_mounts),
    Phase(questions=questions, gather=gather, plan=lambda _, found: _plan_users(found.states)),
)
