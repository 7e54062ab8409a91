"""The phase that converts the databases which `up` has to repair, and warns of the others."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial

from ....core.spec.cluster import ClusterSpec
from ....core.spec.database import Database
from ...phase import Operation, Phase
from ...postgresql import phase as databases
from ...session import Session
from . import state, steps


@dataclass(frozen=True, kw_only=True)
class Facts:
    """The databases whose conversion is not complete.

    due         those that need a repair, or whose conversion was interrupted or has missed a node
    left_alone  those that run undisturbed; a conversion interrupts their clients, so the user picks its time
    """

    due: Sequence[Database] = ()
    left_alone: Sequence[Database] = ()


def gather(session: Session) -> Facts:
    due = []
    left_alone = []
    for database in session.spec.databases:
        if state.is_left_alone(session, database):
            left_alone.append(database)
        elif not (state.is_complete(session, database) or databases.is_lost(session, database)):
            due.append(database)
    return Facts(due=due, left_alone=left_alone)


def plan(spec: ClusterSpec, facts: Facts) -> list[Operation]:
    return [
        Operation([steps.step(database)], partial(steps.convert, database=database)) for database in facts.due
    ]


def warnings(spec: ClusterSpec, facts: Facts) -> list[str]:
    return [
        f"{database.id} is not converted to Patroni, and can lose acknowledged writes if two faults"
        f" overlap. To convert it: fab postgresql.convert {spec.name} {database.id}"
        for database in facts.left_alone
    ]


PHASE = Phase(questions=databases.questions, gather=gather, plan=plan, warnings=warnings)
