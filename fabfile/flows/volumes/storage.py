"""Refuse the first volume of a cluster on a file system that could undo its writes."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from ...core.errors import Problem, UsageError
from ...core.look import Question
from ...core.spec.cluster import ClusterSpec
from ...core.spec.volume import Volume
from ...core.templates import script
from ...node.shared.contract import VOLUMES_FOLDER
from ...node.shared.messages import storage_weakness
from ..phase import UNSTATED, Operation, Phase
from ..session import Session


def check(entries: Sequence[Volume] | None) -> Phase[Any]:
    """A phase without steps.  The survey of own hosts does the same before they are nodes."""
    if not entries or any(entry.created for entry in entries):
        return UNSTATED
    phase = Phase(gather=_file_systems, plan=partial(plan, entries=entries), runs_once=True)
    return replace(phase, forecast=phase.operations)


def _file_systems(session: Session) -> dict[str, str]:
    if any(volume.created for volume in session.spec.volumes) or session.unused:
        return {}
    holders = [node for node in session.members() if node.running and node.index in session.spec.holders]
    question = Question(script("volumes/storage.sh", volumes=VOLUMES_FOLDER), lambda done: done.out)
    return session.answers(holders, question)


def plan(_spec: ClusterSpec, file_systems: Mapping[str, str], entries: Sequence[Volume]) -> list[Operation]:
    """Raises UsageError with each node whose file system is unfit."""
    problems = [
        Problem(entries[0].subject, "", f"a power cut could undo its writes on {node}, since {weakness}")
        for node, file_system in file_systems.items()
        if (weakness := storage_weakness(file_system))
    ]
    if problems:
        raise UsageError(problems)
    return []
