"""One version for the tool and the nodes: a change first brings the nodes' programs to this version."""

from functools import partial

from ...core.errors import ClusterError, StoreError
from ...core.look import Question
from ...core.preview import Step
from ...core.puppet.master import python_digest
from ...core.report import listed
from ...core.spec.node import Node
from ...core.team import versions
from ...effects import changes
from ...node.shared.contract import LAUNCH, VERSION
from ..session import Session
from . import agents, host, master

# The launcher names the folder of its package, which manifests/python.pp names after the package's digest.
INSTALLED = Question(
    f"grep -o 'python/[0-9a-f]*' {LAUNCH}",
    lambda done: done.out.strip().removeprefix("python/"),
    checked=False,
)


def refuse_newer_cluster(session: Session) -> None:
    """Raise StoreError if a newer version of this tool has set the cluster up."""
    version = session.store.state().version
    if versions.is_newer(version, VERSION):
        raise StoreError(
            f"{session.spec.name!r} runs sirikata-cluster {version}, which this version ({VERSION}) must not"
            f" change. Install version {version} or later"
        )


def require_current(session: Session) -> None:
    """Give this version's programs to the nodes that respond; a lost node gets them from its next Puppet run.

    Raises ClusterError if that is necessary and fails.
    """
    nodes = _outdated_nodes(session)
    if not nodes:
        return
    if host.is_down(session):
        raise ClusterError(
            f"{listed([node.name for node in nodes])} must first get the programs of this version"
            f" ({VERSION}), but the Puppet master is down. Use the version that has set the cluster up, or,"
            f" once the master is back or replaced: fab up {session.spec.name}"
        )
    steps = [Step(node.name, f"update its programs to version {VERSION}") for node in nodes]
    changes.do(partial(_update, session, nodes), *steps)


def update_if_possible(session: Session) -> None:
    """Like require_current(), for the removal of machines, which must also work in a broken cluster."""
    try:
        require_current(session)
    except ClusterError as error:
        session.report.warn(f"going on with the programs that the nodes have: {error}")


def _outdated_nodes(session: Session) -> list[Node]:
    """The nodes that Puppet has set up, and that respond with the digest of another package."""
    certified = session.store.state().certified
    if not certified:
        return []
    nodes = [node for node in session.members() if node.running and node.id in certified]
    installed = session.answers(nodes, INSTALLED)
    return [node for node in nodes if installed.get(node.name, package()) != package()]


def package() -> str:
    """The name of this version's package on the nodes: the start of its digest."""
    return python_digest(master.data())[:16]


def _update(session: Session, nodes: list[Node]) -> None:
    master.configure(session)
    agents.run(session, nodes)
