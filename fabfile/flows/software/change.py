"""Change the software of the nodes: Puppet applies it first, and only then it is saved."""

from dataclasses import replace

from ...core.errors import ClusterError, NodeFailures, Problem, UsageError
from ...core.puppet.runs import explain
from ...core.spec.software import Software
from ..nodes import commands
from ..puppet import agents, archives, host
from ..puppet import master as puppet_master
from ..session import Session


def apply(session: Session, wanted: Software) -> None:
    """Let Puppet apply the software on all running nodes, and save it.

    Raises UsageError if a catalog does not compile.  Raises NodeFailures if Puppet fails on a node: a saved
    catalog that fails would keep new nodes from joining.  After an interruption, `up` returns the master and
    the nodes to the specification.
    """
    spec = replace(session.spec, software=wanted)
    if not any(node.running for node in session.members()):
        session.save_spec(spec)
        session.report.note(
            f"no node is running, so this is not checked yet. To apply it: fab up {spec.name}"
        )
        return

    host.require(session)
    chosen = commands.choose(session)
    candidate = replace(session, spec=spec)
    try:
        puppet_master.configure(candidate)
        if _may_not_compile(session.spec.software, wanted):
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


def _may_not_compile(before: Software, after: Software) -> bool:
    """Whether the user's own resources may be invalid now, or declared twice."""
    changed = {*before.needs} ^ {*after.needs}
    if before.code_sha256 != after.code_sha256 or any(need.kind == "class" for need in changed):
        return True
    places = {(kept.path, kept.type) for kept in before.files}
    if any((kept.path, kept.type) not in places for kept in after.files):
        return True
    return bool(after.code or after.files) and not changed.isdisjoint(after.needs)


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
