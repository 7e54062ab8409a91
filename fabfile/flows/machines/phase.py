"""The phase of machines: each of them exists, runs and accepts SSH."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from ...core.clusterfile.wanted import Wanted
from ...core.errors import ClusterError
from ...core.look import Question
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node, members
from ..facts import pacemaker
from ..phase import Operation, Phase
from ..session import Session
from ..software import phase as software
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


def plan(spec: ClusterSpec, facts: Facts, *, bring_back: Callable[[Session], object]) -> list[Operation]:
    steps = [Step(spec.name, f"repair its machines, since {facts.error}")] if facts.error else []
    steps += facts.boots
    steps += [Step(name, "reach it") for name in facts.silent]
    steps += [Step(name, "check its machine and network") for name in facts.offline]
    # A launch makes its checks, and ends the dry run.
    return [Operation(steps, bring_back, rehearse=boot.check if facts.offline else boot.launch)]


def phase(wanted: Wanted, timeout: float | None) -> Phase[Facts]:
    """`timeout`: seconds for the machines to respond; the default depends on the provider."""

    def bring_back(session: Session) -> None:
        boot.boot(session, timeout=timeout, expected=_expected(session, wanted))

    return Phase(questions=questions, gather=gather, plan=partial(plan, bring_back=bring_back))


def _expected(session: Session, wanted: Wanted) -> ClusterSpec:
    """The specification whose packages new nodes need: for a blank cluster, that of its file."""
    spec = session.spec
    if wanted.software is None or wanted.databases is None or wanted.services is None:
        return spec
    if not software.is_blank(session):
        return spec
    services = tuple(wanted.services.services)
    if wanted.final:
        spec = replace(spec, backup=wanted.final.backup)
    return replace(spec, software=wanted.software, databases=tuple(wanted.databases), services=services)
