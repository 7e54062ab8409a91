"""The phase in which all machines accept exactly the keys of the operators."""

from collections.abc import Collection, Mapping, Sequence
from functools import partial
from typing import Any

from ...core.errors import ClusterError
from ...core.look import Question
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...core.spec.operators import CREATOR, Operator, public_key
from ...core.team.operators import actions, keys_script
from ..phase import Operation, Phase
from ..session import Session

# What each machine has to change, by its name.
Facts = Mapping[str, Sequence[str]]


def overview(session: Session) -> list[Operator]:
    """The operators, after the creator if machines accept the key that its home has generated."""
    key = creator_key(session)
    creator = [Operator(CREATOR, key)] if key and key not in session.spec.revoked else []
    return [*creator, *session.spec.operators]


def creator_key(session: Session) -> str:
    if session.spec.provider == "adhoc":
        return ""
    return public_key((session.store.secret("ssh_key.pub") or b"").decode())


def deliver(session: Session) -> None:
    """Give all machines the saved keys.  Raises ClusterError with those that do not respond."""
    machines = [] if session.unused else session.living()
    answers = _ask(session, [node for node in machines if node.running])
    _correct(session, [name for name, answer in answers.items() if isinstance(answer, list)])
    if missed := [node.name for node in machines if not isinstance(answers.get(node.name), list)]:
        raise ClusterError(
            f"the change is saved, but {listed(missed)} did not respond and may accept the former keys. To"
            f" complete it: fab up {session.spec.name}"
        )


def _question(spec: ClusterSpec, node: Node) -> Question[list[str]]:
    return Question(keys_script(spec, node, "look"), lambda result: actions(spec, result.out))


def _ask(session: Session, machines: Sequence[Node]) -> dict[str, list[str] | ClusterError]:
    return session.ask(machines, lambda node: _question(session.spec, node))


def _correct(session: Session, names: Collection[str]) -> None:
    def correct(node: Node) -> None:
        session.remote.sudo(node, keys_script(session.spec, node, "apply"))

    machines = [node for node in session.living() if node.name in names] if names else []
    session.remote.fan_out(machines, "update the operators' keys", correct)


def questions(session: Session, node: Node) -> list[Question[Any]]:
    spec = session.spec
    return [_question(spec, node)] if spec.operators or spec.revoked else []


def gather(session: Session) -> Facts:
    if not (session.spec.operators or session.spec.revoked):
        return {}
    answers = _ask(session, [node for node in session.living() if node.running])
    return {
        name: [f"check its keys, which failed: {answer}"] if isinstance(answer, ClusterError) else answer
        for name, answer in answers.items()
    }


def plan(spec: ClusterSpec, facts: Facts) -> list[Operation]:
    steps = [Step(name, action) for name, differences in facts.items() for action in differences]
    return [Operation(steps, partial(_correct, names={step.subject for step in steps}))]


PHASE = Phase(questions=questions, gather=gather, plan=plan)
