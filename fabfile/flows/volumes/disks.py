"""The phase after which each volume of a file has the replicated disk that it asks for, or none."""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from ...core.errors import ClusterError, Problem, UsageError, named, shown
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.volume import Volume, disk_problems, users
from ...core.volumes import files, state
from ...core.volumes.state import States
from ..facts import pacemaker
from ..facts import volumes as facts
from ..pacemaker import quorum, settling
from ..pacemaker.suspension import suspended
from ..phase import UNSTATED, Operation, Phase
from ..replicas.actions import VOLUMES
from ..session import Session
from . import replicas


def changes(entries: Sequence[Volume] | None) -> Phase[Any]:
    if entries is None:
        return UNSTATED
    return Phase(
        gather=facts.states,
        plan=partial(plan, entries=entries),
        forecast=lambda session: plan(session.spec, {}, entries),
    )


def plan(spec: ClusterSpec, states: States, entries: Sequence[Volume]) -> list[Operation]:
    """Raises UsageError if the present services of a volume cannot share a disk."""
    present = state.present(states) or {}
    operations = []
    for entry in entries:
        known = spec.volume(entry.name)
        if known is None:
            continue
        # An interrupted command may have changed the nodes, and not the specification.
        size = present[entry.name].disk if entry.name in present else known.disk_bytes
        predict = partial(_with_options, entry=entry)
        if size != entry.disk_bytes:
            convert = partial(_convert, entry=entry)
            rehearse = partial(_warn_of_room, entry=entry)
            operations.append(Operation(_steps(spec, entry), convert, rehearse=rehearse, predict=predict))
        elif (known.disk, known.backup_pause) != (entry.disk, entry.backup_pause):
            step = Step(entry.subject, "save the options of its disk")
            operations.append(Operation([step], partial(_finish, entry=entry), predict=predict))
    return operations


def _steps(spec: ClusterSpec, entry: Volume) -> list[Step]:
    problems = [
        replace(problem, text=f"{problem.text}. Apply that change before you add the disk")
        for problem in disk_problems(spec.services, [entry])
    ]
    if problems:
        raise UsageError(problems)
    action = (
        f"copy its files to a new disk of {entry.disk}" if entry.disk else "copy its files off their disk"
    )
    stops = [
        Step(user.id, "stop it meanwhile", effect="restart") for user in users(entry.name, spec.services)
    ]
    return [Step(entry.subject, action, entry.disk_details), *stops]


def _with_options(spec: ClusterSpec, entry: Volume) -> ClusterSpec:
    volumes = [
        replace(known, disk=entry.disk, backup_pause=entry.backup_pause)
        if known.name == entry.name
        else known
        for known in spec.volumes
    ]
    return replace(spec, volumes=tuple(volumes))


def _convert(session: Session, entry: Volume) -> None:
    configured = pacemaker.services(session, session.running())
    ids = [user.id for user in users(entry.name, session.spec.services) if user.id in configured]
    settling.require_free(session, quorum.require(session), ids)
    _require_room(session, entry)
    node = replicas.working_node(session, entry.name)
    _require_no_sqlite(session, node, entry)
    reached = list(facts.states(session))
    with suspended(session, ids), session.report.step(f"copy the files of the {entry.subject}"):
        VOLUMES.call(session, node, "begin_copy", volume=entry.name)
        _require_unused(session, entry, reached)
        VOLUMES.call(session, node, "copy", **files.arguments(entry))
        if not VOLUMES.call(session, node, "finish_copy", volume=entry.name):
            raise ClusterError(
                f"a command has used the {entry.subject} during the copy, so its files stay where they are."
                " Try again"
            )
    _finish(session, entry)


def _require_no_sqlite(session: Session, node: str, entry: Volume) -> None:
    """Before a volume loses its disk."""
    if not entry.disk and (path := VOLUMES.call(session, node, "first_database", volume=entry.name)):
        text = (
            f"{shown(path)} is an SQLite database, which needs a replicated disk. Keep {named('disk')}."
            " If no program changes that file, make it read-only instead: chmod a-w"
        )
        raise UsageError(Problem(entry.subject, "disk", text))


def _require_unused(session: Session, entry: Volume, nodes: Sequence[str]) -> None:
    """A running job would keep writing to the old files.  Only a disk has a lock that prevents that."""
    is_unused = VOLUMES.call_on(session, nodes, "await_unused", volume=entry.name)
    busy = ", ".join(node for node in nodes if not is_unused[node])
    if busy:
        raise ClusterError(f"a job or a command on {busy} still uses the {entry.subject}. Try again later")


def _require_room(session: Session, entry: Volume) -> None:
    """Before any service stops."""
    VOLUMES.call(session, replicas.working_node(session), "clean", volume=entry.name)
    if text := _lack_of_room(entry, facts.states(session)):
        raise UsageError(Problem(entry.subject, "disk", text))


def _warn_of_room(session: Session, entry: Volume) -> None:
    """No refusal, since `up` first deletes what an interrupted copy has left."""
    if text := _lack_of_room(entry, facts.states(session)):
        session.report.warn(f"{entry.subject}: {text}")


def _lack_of_room(entry: Volume, states: States) -> str:
    """Why a new disk does not fit; empty if it does, or if no replica answers."""
    free = min((of_node.free for of_node in states.values() if of_node.is_formatted), default=None)
    if free is None or entry.disk_bytes <= free:
        return ""
    return (
        f"a new disk of {entry.disk} does not fit beside the present files: {free >> 20} MiB are left for"
        " volumes. Choose a smaller size, or free some space"
    )


def _finish(session: Session, entry: Volume) -> None:
    VOLUMES.call(session, replicas.working_node(session), "clean", volume=entry.name)
    session.save_spec(_with_options(session.spec, entry))
