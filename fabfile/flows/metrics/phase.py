"""The phase of metrics: every node runs the exporters of the specification, and no others."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from ...core.errors import ClusterError, Problem, UsageError
from ...core.files.contents import packed
from ...core.look import Question
from ...core.metrics import access, exporters, state
from ...core.metrics.state import State
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.cluster import ClusterSpec
from ...core.spec.database import Database
from ...core.spec.node import Node
from .. import loop
from ..phase import Operation, Phase
from ..session import Session

_INSTALL_TIMEOUT = 900  # seconds; apt may wait ten minutes for a lock


@dataclass(frozen=True, kw_only=True)
class Facts:
    """The exporters of a cluster.

    nodes         the state of each node that responds, by name
    silent        why the other running nodes do not respond, by name
    lacking_role  the node of the primary of each database that lacks the exporter's role, by its id
    """

    nodes: Mapping[str, State] = field(default_factory=dict)
    silent: Mapping[str, ClusterError] = field(default_factory=dict)
    lacking_role: Mapping[str, str] = field(default_factory=dict)
    members: Sequence[Node] = ()


def _scraped_databases(spec: ClusterSpec) -> Sequence[Database]:
    return spec.databases if spec.metrics else ()


def questions(session: Session, node: Node) -> list[Question[Any]]:
    if node.role != "node":
        return []
    roles = [state.lacks_role(database) for database in _scraped_databases(session.spec)]
    return [
        state.question(exporters.wanted(session.spec), access.listening_address(session.spec, node)),
        *roles,
    ]


def gather(session: Session) -> Facts:
    running = session.running()
    wanted = exporters.wanted(session.spec)
    roles = {database.id: state.lacks_role(database) for database in _scraped_databases(session.spec)}
    answers = session.ask(
        running,
        lambda node: state.question(wanted, access.listening_address(session.spec, node)),
        *roles.values(),
    )

    lacking_role = {}
    for database_id, question in roles.items():
        for name, lacks_role in session.answers(running, question).items():
            if lacks_role:
                lacking_role[database_id] = name
    return Facts(
        nodes={name: answer for name, answer in answers.items() if isinstance(answer, State)},
        silent={name: answer for name, answer in answers.items() if isinstance(answer, ClusterError)},
        lacking_role=lacking_role,
        members=session.members(),
    )


def plan(spec: ClusterSpec, facts: Facts) -> list[Operation]:
    steps = _steps(spec, facts)
    names = [name for name in facts.nodes if any(step.subject == name for step in steps)]
    set_up = partial(_set_up, facts=facts, names=names)
    return [Operation(steps, set_up, rehearse=partial(_require_possible, facts=facts))]


def _steps(spec: ClusterSpec, facts: Facts) -> list[Step]:
    wanted = exporters.wanted(spec, facts.members)
    steps = [Step(database_id, f"create the role {exporters.USER}") for database_id in facts.lacking_role]
    for name, node in facts.nodes.items():
        if missing := node.missing(wanted):
            steps.append(Step(name, "install exporters", tuple(missing)))
        if surplus := node.surplus(wanted):
            steps.append(Step(name, "remove exporters", tuple(surplus)))
        if idle := node.idle(wanted):
            details = [f"{exporter.name} on {exporter.endpoint(node.address)}" for exporter in idle]
            steps.append(Step(name, "start exporters", tuple(details)))
    return steps


def require_room(spec: ClusterSpec, facts: Facts) -> None:
    """Raise UsageError with everything that is in the way of the exporters."""
    problems = exporters.problems(spec)
    for exporter in exporters.wanted(spec):
        if busy := [name for name, node in facts.nodes.items() if node.is_blocked(exporter)]:
            text = (
                f"port {exporter.port}, which the exporter {exporter.name} needs, is in use on"
                f" {listed(busy)}. Stop the program that uses it, then: fab metrics.on {spec.name}; or do"
                f" without metrics: fab metrics.off {spec.name}"
            )
            problems.append(Problem("", "", text))
    if problems:
        raise UsageError(problems)


def _require_enforced_clients(session: Session) -> None:
    """Raise UsageError if the exporters of a node would be open to more than their clients."""
    if session.spec.firewall or not (session.spec.metrics and session.spec.metrics_clients):
        return
    nodes = session.running()
    answers = session.patient().answers(nodes, access.can_restrict())
    if unable := [node.name for node in nodes if not answers.get(node.name)]:
        text = (
            f"systemd cannot filter addresses on {listed(unable)}, as in most containers, so everyone could"
            " read the metrics. Remove metrics-clients, and reach the exporters by a private network or SSH"
        )
        raise UsageError(Problem("", "metrics_clients", text))


def _require_possible(session: Session, facts: Facts) -> None:
    require_room(session.spec, facts)
    _require_enforced_clients(session)


def _set_up(session: Session, facts: Facts, names: Sequence[str]) -> None:
    """Create the missing roles, and update the exporters of the nodes with those names."""
    spec = session.spec
    _require_possible(session, facts)
    running = {node.name: node for node in session.running()}

    for database in spec.databases:
        if database.id in facts.lacking_role:
            session.remote.sudo(running[facts.lacking_role[database.id]], state.role_script(database))

    if names:
        action = "set up the exporters" if spec.metrics else "remove the exporters"
        nodes = [running[name] for name in names]
        with session.report.step(action):
            session.remote.fan_out(nodes, action, lambda node: _update(session, node, facts.nodes[node.name]))
    if spec.metrics and (closed := access.closed(spec, facts.members)):
        session.report.warn(
            f"the exporters of {listed(closed)} listen only on 127.0.0.1, since the addresses are public. To"
            " let your Prometheus read them, name its address in metrics-clients of the cluster file"
        )


def _update(session: Session, node: Node, present: State) -> None:
    """Give a node the exporters of the specification."""
    wanted = exporters.wanted(session.spec, session.members())
    if missing := present.missing(wanted):
        session.report.node(node.name, f"installing {', '.join(missing)}")
        # The user ids of your own hosts are yours.
        install = state.install_script(missing, reserve_postgres=session.spec.provider != "adhoc")
        session.remote.sudo(node, install, timeout=_INSTALL_TIMEOUT)

    idle = present.idle(wanted)
    switch = state.switch_script([exporter.unit for exporter in idle], present.surplus(wanted))
    session.remote.sudo(node, switch, stdin=packed(exporters.files(idle, present.address)))


PHASE = Phase(questions=questions, gather=gather, plan=plan)


def follow_databases(session: Session) -> None:
    """Adapt the exporters to a database that has changed.

    The command goes on after a failure: the database is complete, and its new passwords have yet to be shown.
    """
    if not session.spec.metrics or not any(node.running for node in session.members()):
        return
    try:
        loop.take(session, PHASE)
    except ClusterError as error:
        session.fall_short(
            f"the exporters are not up to date (fab up {session.spec.name} repeats it): {error}"
        )
