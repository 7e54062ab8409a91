"""Remove a terminated or destroyed cluster from a user's own Puppet master."""

from ...core.errors import ClusterError
from ...core.preview import Step
from ...core.puppet.master import forget_script, remove_script
from ...core.spec.node import certname
from ..session import Session
from . import host


def forget_nodes(session: Session) -> None:
    """Remove the certificates of all nodes, also former ones, from the master, or warn if it is silent."""
    if nodes_steps(session):
        names = [certname(node, session.spec.name) for node in session.spec.node_names]
        # First, so that a node that remains, for example after an interruption, gets a new certificate by the
        # next `up`.
        session.store.update_state(certified=())
        _remove_or_warn(session, "certificates of its nodes", forget_script(names))


def nodes_steps(session: Session) -> list[Step]:
    """The steps of `forget_nodes`; none if the master is one of the released hosts."""
    known = cluster_steps(session) and session.members()
    return [Step(session.spec.puppet_master, "remove the certificates of the nodes")] if known else []


def cluster_steps(session: Session) -> list[Step]:
    """The steps of `forget_cluster`."""
    known = session.store.state().master_certname and not host.is_a_node(session.spec)
    return [Step(session.spec.puppet_master, "remove the files of the cluster")] if known else []


def forget_cluster(session: Session) -> None:
    """Remove the cluster's files from the master; if it does not respond, that is a warning."""
    if cluster_steps(session):
        _remove_or_warn(session, "the cluster's files", remove_script(session.spec))


def _remove_or_warn(session: Session, subject: str, script: str) -> None:
    name = session.spec.puppet_master
    try:
        with session.report.step(f"remove {subject} from the Puppet master {name}"):
            host.find(session).sudo(script)
    except ClusterError as error:
        session.report.warn(f"{name} may still have {subject}: {error}")
