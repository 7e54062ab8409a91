"""The phase of host names: /etc/hosts on each node lists all machines."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any

from ...core.look import Question
from ...core.preview import Step
from ...core.spec import replicas
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...node.shared.contract import SAVED_HOSTS
from ..phase import Operation, Phase
from ..session import Session
from . import hosts

_HOSTS = Question("cat /etc/hosts", lambda result: result.out.splitlines(), checked=False)
# The lines that the host restores after a boot or a renaming.
_LASTING = Question(f"grep -Fxf {SAVED_HOSTS} /etc/hosts", _HOSTS.read, checked=False)


def _question(session: Session) -> Question[list[str]]:
    """Only own hosts may have user-data that are not ours."""
    return _LASTING if session.spec.provider == "adhoc" else _HOSTS


@dataclass(frozen=True)
class Facts:
    """The lines that /etc/hosts needs, and the lines that it has on each node, by name."""

    wanted: Sequence[str]
    present: Mapping[str, Sequence[str]]


def questions(session: Session, node: Node) -> list[Question[Any]]:
    return [_question(session)] if node.role == "node" else []


def gather(session: Session) -> Facts:
    wanted = hosts.lines(session, session.living()).splitlines()
    return Facts(wanted, session.answers(session.running(), _question(session)))


def plan(spec: ClusterSpec, facts: Facts) -> list[Operation]:
    steps = []
    for name, lines in facts.present.items():
        missing = tuple(line for line in facts.wanted if line not in lines)
        if missing and all(line.split()[-1] in replicas.hosts(spec) for line in missing):
            steps.append(Step(name, "learn which nodes have the replicas"))
        elif missing:
            steps.append(Step(name, "repair /etc/hosts", missing))
    return [Operation(steps, partial(_repair, names={step.subject for step in steps}))]


def _repair(session: Session, names: Collection[str]) -> None:
    nodes = [node for node in session.running() if node.name in names]
    hosts.write_names(session, nodes, session.living())


PHASE = Phase(questions=questions, gather=gather, plan=plan)
