"""The phase of machines: each of them exists, runs and accepts SSH."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from ...core.errors import ClusterError
from ...core.look import Question
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node, members
from ..facts import pacemaker
from ..phase import Phase
from ..session import Session
from . import boot

_RESPONDS = Question("true", lambda result: None)


@dataclass(frozen=True, kw_only=True)
class Facts:
    """The state of the machines; none is contacted before all of them run.

    error    why the state is unknown
    boots    the provider's steps for machines that are missing, off, or not set up
    silent   the machines that do not answer, by name
    offline  the nodes that answer, but are not members
    """

    error: str = ""
    boots: Sequence[Step] = ()
    silent: Sequence[str] = ()
    offline: Sequence[str] = ()


def questions(session: Session, node: Node) -> list[Question[Any]]:
    return [_RESPONDS, *pacemaker.questions(session, node)]


def gather(session: Session) -> Facts:
    try:
        machines = session.living()
        boot.require_access(session, machines)
        if boots := boot.planned(session, machines):
            return Facts(boots=boots)
        answers = session.ask(machines, _RESPONDS)
    except ClusterError as error:
        # The checks before a boot report it together with all other obstacles.
        return Facts(error=str(error))

    if silent := [name for name, error in answers.items() if error]:
        return Facts(silent=silent)
    online = pacemaker.online(session, members(machines))
    return Facts(offline=[name for name in session.spec.node_names if name not in online])


def plan(spec: ClusterSpec, facts: Facts) -> list[Step]:
    if facts.error:
        return [Step(spec.name, f"repair its machines, since {facts.error}")]
    steps = list(facts.boots)
    steps += [Step(name, "reach it") for name in facts.silent]
    steps += [Step(name, "check its machine and network") for name in facts.offline]
    return steps


def rehearse(session: Session, steps: Sequence[Step]) -> None:
    if gather(session).offline:
        boot.check(session)
    else:
        boot.launch(session)  # makes its checks, and ends the dry run


def phase(timeout: float | None, expected: Callable[[Session], ClusterSpec]) -> Phase[Facts]:
    """`timeout`: seconds for the machines to respond; the default depends on the provider.

    `expected`: the specification whose packages new nodes are going to need.
    """

    def apply(session: Session, steps: Sequence[Step]) -> None:
        boot.boot(session, timeout=timeout, expected=expected(session))

    return Phase(questions=questions, gather=gather, plan=plan, apply=apply, rehearse=rehearse)
