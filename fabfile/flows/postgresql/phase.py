"""The phase of databases: each of them runs, with a server on every node."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ...core.look import Question
from ...core.postgresql import resources, status
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ..facts import pacemaker, postgresql
from ..phase import Phase
from ..session import Session
from . import copies


@dataclass(frozen=True)
class Facts:
    """The ids of the databases that Pacemaker has, and the files that each node lacks, by its name."""

    configured: Collection[str]
    missing: Mapping[str, Sequence[str]]


def questions(session: Session, node: Node) -> list[Question[Any]]:
    if node.role != "node":
        return []
    return [
        status.question(database, postgresql.files_on(session, database, node))
        for database in session.spec.databases
    ]


def gather(session: Session) -> Facts:
    nodes = session.running()
    cib = pacemaker.cib(session, nodes)
    configured = {database.id for database in session.spec.databases if resources.present(cib, database.id)}
    return Facts(configured, postgresql.lacks(session, nodes))


def plan(spec: ClusterSpec, facts: Facts) -> list[Step]:
    steps = []
    for database in spec.databases:
        if database.id not in facts.configured:
            steps.append(Step(database.id, "start it"))
    for name, files in facts.missing.items():
        steps.append(Step(name, "repair its copies of databases", tuple(files)))
    return steps


def apply(session: Session, steps: Sequence[Step]) -> list[str]:
    return copies.reconcile_databases(session)


PHASE = Phase(questions=questions, gather=gather, plan=plan, apply=apply)
