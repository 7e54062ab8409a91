"""Runs of the nodes' Puppet agents, each watched until it ends."""

from collections.abc import Sequence

from ...core.errors import NodeError, NodeFailures
from ...core.look import Question
from ...core.preview import Step
from ...core.puppet import runs
from ...core.puppet.runs import AgentRun
from ...core.spec.node import Node
from ...effects import changes
from ..nodes import commands
from ..nodes.commands import Chosen
from ..session import Session
from . import host, master

PLANNED = "run the Puppet agent, which updates the node from the master's files"
RUN_TIMEOUT = 900.0  # seconds without output: a first run installs packages
_SHOWN = 3  # the number of skipped resources that are named


def run_all(session: Session) -> dict[str, AgentRun]:
    """The command: like run(), for all running nodes.  Its NodeFailures also have each absent node."""
    host.require(session)
    chosen = commands.choose(session)
    changes.begin(*(Step(node.name, PLANNED) for node in chosen.nodes))
    return _run(session, chosen, new_master=False)


def run(session: Session, nodes: Sequence[Node], *, new_master: bool = False) -> dict[str, AgentRun]:
    """Run the agents of those nodes at once, and watch each until it ends.

    `new_master`: the master is the cluster's own and new, so agents need not ask it for their environment.
    Returns the runs by node name.  Raises NodeFailures with each node's failures and their reasons;
    ClusterError if the cluster's own master does not run.
    """
    return _run(session, Chosen(list(nodes)), new_master=new_master)


def _run(session: Session, chosen: Chosen, *, new_master: bool) -> dict[str, AgentRun]:
    environment = session.spec.environment if new_master else ""
    script = runs.run_script(session.spec, catalog=master.catalog(session), environment=environment)
    token = (session.store.secret("token") or b"").strip() + b"\n"

    def watch(node: Node) -> AgentRun:
        session.report.node(node.name, "Puppet agent runs")
        result = session.remote.sudo(node, script, stdin=token, check=False, timeout=RUN_TIMEOUT)
        if not result.out.startswith("exit "):
            raise NodeError(node.name, "its Puppet agent could not be run", result.last_words)
        agent_run = runs.parse_run(node.name, result.out, result.err)
        if agent_run.outcome == "failed":
            raise NodeError(node.name, *runs.explain(agent_run, session.spec.name))
        if skipped := agent_run.left_out:
            examples = ", ".join(skipped[:_SHOWN])
            if len(skipped) > _SHOWN:
                examples += ", ..."
            session.report.warn(
                f"{node.name}: Puppet skipped {len(skipped)} of its resources, because of their schedule or"
                f" noop: {examples}"
            )
        changed = f"{len(agent_run.changed)} resources changed" if agent_run.changed else "unchanged"
        session.report.node(node.name, f"{changed} in {agent_run.seconds:.1f} s")
        return agent_run

    try:
        with session.report.step("run the Puppet agents"):
            return commands.everywhere(session, "run the Puppet agents", chosen, watch)
    except NodeFailures:
        # A master that died meanwhile is the reason.
        session.list_machines()
        host.require(session)
        raise


def steps(session: Session) -> list[Step]:
    """The steps of run_all()."""
    return [Step(node.name, PLANNED) for node in session.running()]


def due(session: Session, nodes: Sequence[Node]) -> list[Node]:
    """The nodes with changes since their last run, there or on the master; after a boot always."""
    answers = session.ask(nodes, drift(session))
    return [node for node in nodes if answers[node.name] != ()]


def drift(session: Session) -> Question[tuple[str, ...]]:
    """The changes since the last run of a node's agent, there or on the master."""
    return runs.drift(master.catalog(session), master.corosync_files(session))


def problems(session: Session, nodes: Sequence[Node]) -> list[str]:
    """The agents whose periodic runs fail."""
    errors = session.answers(nodes, runs.periodic_failure())
    return [
        f"the Puppet agent of {name} fails, so it gets no new packages, users or files: {error}. To repair"
        f" it: fab up {session.spec.name}"
        for name, error in errors.items()
        if error
    ]


def compile_catalogs(session: Session, nodes: Sequence[Node]) -> dict[str, AgentRun]:
    """Let each of those nodes fetch and check its catalog without applying it.  Raises NodeFailures."""
    script = runs.run_script(session.spec, trial=True)

    def fetch(node: Node) -> AgentRun:
        result = session.remote.sudo(node, script, stdin=b"\n", check=False, timeout=RUN_TIMEOUT)
        return runs.parse_run(node.name, result.out, result.err)

    with session.report.step("compile the catalogs"):
        return session.remote.fan_out(nodes, "compile the catalogs", fetch)
