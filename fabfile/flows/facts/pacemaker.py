"""Pacemaker's facts on the nodes: the cluster's status, its configuration, its services."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ...core.errors import ClusterError, NodeError
from ...core.look import Question
from ...core.pacemaker import views
from ...core.pacemaker.cib import QUERY, parse_services
from ...core.pacemaker.status import STATUS_COMMAND, ClusterStatus, NotRunning, status_of
from ...core.pacemaker.views import ServiceView
from ...core.services import jobs
from ...core.spec.node import Node
from ...core.spec.service import Service
from ...core.templates import script
from ...effects import changes
from ...node.shared import units
from ..session import Session

STATUS = Question(STATUS_COMMAND, status_of, checked=False)
CIB = Question(QUERY, lambda result: result.out)
# The services that have processes on a node, and the jobs that have their timer.
UNITS = Question(
    script(
        "services/units.sh", roots=units.CGROUP_ROOTS, groups=units.SERVICE_GROUPS, timers=units.JOB_TIMERS
    ),
    lambda result: units.resource_ids(result.out.split()),
)


@dataclass(frozen=True, kw_only=True)
class Look:
    """The cluster's status, as the running nodes report it.

    found     Pacemaker's status; None if no node has a status
    problems  why nodes have no status
    answered  whether a node reported on its Pacemaker, or no node runs; else the status is unknown
    """

    found: ClusterStatus | None
    problems: Sequence[str]
    answered: bool = True


def questions(session: Session, node: Node) -> list[Question[Any]]:
    """The questions behind these facts, for a phase."""
    return [STATUS, CIB, UNITS] if node.role == "node" else []


def look(session: Session, nodes: Sequence[Node]) -> Look:
    """The status that Pacemaker reports on the running nodes."""
    running = [node for node in nodes if node.running]
    if running and (problem := session.key_problem()):
        return Look(found=None, problems=[problem], answered=False)

    answers = session.ask(running, STATUS, CIB, UNITS)
    problems = []
    for name, answer in answers.items():
        if isinstance(answer, NotRunning):
            problems.append(f"{name}: {answer}. Start it: fab up {session.spec.name}")
        elif isinstance(answer, ClusterError):
            problems.append(str(answer) if isinstance(answer, NodeError) else f"{name}: {answer}")
    return Look(
        found=_best(answers)[1],
        problems=problems,
        answered=not all(isinstance(answer, NodeError) for answer in answers.values()) or not answers,
    )


def checked_look(session: Session, nodes: Sequence[Node]) -> Look:
    """Like look(), but a service runs only where its node has a process of it."""
    looked = look(session, nodes)
    if looked.found is None:
        return looked
    running = [node for node in nodes if node.running]
    status = looked.found.checked(session.answers(running, UNITS))
    doubted = {name for resource in status.resources if resource.has_vanished for name in resource.nodes}
    if not doubted:
        return looked
    # Such a node may have answered before the start that the coordinator has reported.
    present = session.poll([node for node in running if node.name in doubted], UNITS)
    return replace(looked, found=looked.found.checked(present))


def online(session: Session, nodes: Sequence[Node]) -> Collection[str]:
    """The names of the members that are online; none while there is no coordinator."""
    status = look(session, nodes).found
    return status.online if status and status.coordinator else ()


def _best(answers: Mapping[str, ClusterStatus | ClusterError]) -> tuple[str, ClusterStatus | None]:
    """The name and status of the node that knows most: a quorate cluster's coordinator, if it answers."""
    statuses = {name: answer for name, answer in answers.items() if isinstance(answer, ClusterStatus)}

    def rank(name: str) -> tuple[bool, bool]:
        return statuses[name].quorate, statuses[name].coordinator == name

    best = max(statuses, key=rank, default="")
    return best, statuses.get(best)


def member(session: Session, nodes: Sequence[Node]) -> Node:
    """The node whose Pacemaker knows most of the cluster.

    Raises NodeError if no node can be reached, ClusterError if there is none, or if Pacemaker runs on none.
    """
    answers = session.ask(nodes, STATUS, CIB, UNITS)
    if best := _best(answers)[0]:
        return next(node for node in nodes if node.name == best)
    idle = [name for name, answer in answers.items() if isinstance(answer, NotRunning)]
    if idle:
        raise ClusterError(
            f"the cluster {session.spec.name!r} is not formed: Pacemaker does not run on {', '.join(idle)}."
            f" Form it: fab up {session.spec.name}"
        )
    for answer in answers.values():
        if isinstance(answer, ClusterError):
            raise answer
    raise ClusterError(f"no node of {session.spec.name!r} is running")


def cib(session: Session, nodes: Sequence[Node]) -> str:
    """The cluster's configuration and state as XML.  Raises the same errors as member()."""
    node = member(session, nodes)
    answer = session.ask([node], CIB)[node.name]
    if isinstance(answer, ClusterError):
        raise answer
    return answer


def cib_if_formed(session: Session) -> str:
    """Like cib(), for a cluster that may need repairs first: empty while no node has a configuration."""
    if not session.store.state().certified:
        return ""
    try:
        return cib(session, session.running())
    except ClusterError:
        return ""


def services(session: Session, nodes: Sequence[Node]) -> dict[str, Service]:
    """The cluster's services, by id.  Raises the same errors as member()."""
    return parsed(session, cib(session, nodes), nodes)


def parsed(session: Session, xml: str, nodes: Sequence[Node]) -> dict[str, Service]:
    return changes.services(session.spec.name, parse_services(xml, nodes))


def service_views(session: Session, nodes: Sequence[Node], looked: Look) -> list[ServiceView]:
    """Every service that is defined, and every resource without a definition."""
    if looked.found is not None:
        return _with_runs(session, nodes, views.services(session.spec, nodes, looked.found))
    why = tuple(looked.problems) or (session.none_runs(),)
    return [views.unknown(service, why) for service in session.spec.services]


def _with_runs(session: Session, nodes: Sequence[Node], found: list[ServiceView]) -> list[ServiceView]:
    """The views, those of jobs with their last and their next run."""
    if not any(view.schedule for view in found):
        return found
    runs = jobs.runs(cib(session, [node for node in nodes if node.running]))
    return [
        replace(view, runs=jobs.sentence(runs[view.id]), last_result=runs[view.id].result)
        if view.schedule and view.id in runs
        else view
        for view in found
    ]


def responsive(session: Session) -> list[Node]:
    """The running nodes, without those that are frozen."""
    nodes = session.running()
    if session.batch:
        return nodes
    statuses = session.ask(nodes, STATUS, CIB, UNITS)
    return [node for node in nodes if not isinstance(statuses[node.name], NodeError)]
