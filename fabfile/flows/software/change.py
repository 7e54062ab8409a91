"""Change the software of the nodes: Puppet applies it first, and only then it is saved."""

from collections.abc import Sequence
from dataclasses import replace

from ...core.errors import ClusterError, NodeFailures, Problem, UsageError, named, shown
from ...core.preview import Step
from ...core.puppet.runs import explain
from ...core.spec import software as specification
from ...core.spec.capabilities import holders
from ...core.spec.software import Software
from ...effects import changes
from ..nodes import commands
from ..puppet import agents, archives, host
from ..puppet import master as puppet_master
from ..session import Session


def check(session: Session, wanted: Software, node_type: str = "") -> None:
    """Raise UsageError with every problem of that software, and of the type of nodes that it is for."""
    problems = specification.problems(wanted)
    known = holders(session.spec)
    if node_type and node_type not in known:
        text = (
            f"{named('type')}: no node has the type {shown(node_type)} (known: {', '.join(known) or 'none'})."
            f" To set it: fab cluster.nodes.set-type {session.spec.name} INDEX {node_type}"
        )
        problems.append(Problem("", "type", text))
    if problems:
        raise UsageError(problems)


def apply(session: Session, wanted: Software, steps: Sequence[Step], *, trial: bool) -> None:
    """Let Puppet apply the software on all running nodes, and save it.

    `trial`: first compile every catalog, and raise UsageError if that fails.  Raises NodeFailures if Puppet
    fails on a node: a saved catalog that fails would keep new nodes from joining.  After an interruption,
    `up` returns the master and the nodes to the specification.
    """
    spec = replace(session.spec, software=wanted)
    if not any(node.running for node in session.members()):
        session.save_spec(spec)
        changes.begin(*steps)
        session.report.note(
            f"no node is running, so this is not checked yet. To apply it: fab up {spec.name}"
        )
        return

    host.require(session)
    chosen = commands.choose(session)
    if changes.active():
        session.save_spec(spec)
    changes.begin(*steps)

    candidate = replace(session, spec=spec)
    try:
        puppet_master.configure(candidate)
        if trial:
            _require_compiling(candidate)
        agents.run(candidate, agents.due(candidate, chosen.nodes))
    except ClusterError as error:
        puppet_master.configure(session)
        archives.prune(session, host.find(session))
        if isinstance(error, NodeFailures):
            remedy = f"Nothing was saved. To let Puppet undo what it can: fab up {spec.name}"
            raise ClusterError(f"{error}\n{remedy}") from error
        raise

    session.save_spec(spec)
    archives.prune(session, host.find(session))
    for absence in chosen.absent.values():
        session.report.warn(f"{absence}. It catches up when it is back")


def _require_compiling(session: Session) -> None:
    nodes_by_error: dict[str, list[str]] = {}
    for name, run in agents.compile_catalogs(session, session.running()).items():
        if run.outcome == "failed":
            problem, details = explain(run, session.spec.name)
            first = details.partition("\n")[0].replace(f" on node {name}.{session.spec.name}", "")
            nodes_by_error.setdefault(f"{problem}: {first}", []).append(name)
    if nodes_by_error:
        problems = [Problem(", ".join(names), "", text) for text, names in nodes_by_error.items()]
        raise UsageError([*problems, "Nothing was saved. Correct that, then run this again"])
