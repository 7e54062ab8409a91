"""Take a node out of the DNS records before it is restarted or removed."""

from collections.abc import Sequence

from ...core.dns import files
from ...core.errors import ClusterError, NodeError
from ...core.spec.node import Node
from ...core.templates import script
from ...node.shared import dns_cib as cib
from ..facts import dns
from ..pacemaker import member
from ..session import Session
from . import facts


def begin(session: Session, node: Node) -> None:
    """Returns one TTL after the name servers have lost the node.  Raises ClusterError."""
    if not files.names(session.spec) or node.name not in dns.cluster(session).online:
        return
    try:
        with session.report.step(f"take {node.name} out of DNS, and wait until resolvers have forgotten it"):
            facts.ADMIN.call(session, node.name, "withdraw", name=node.name)
    except NodeError as error:
        end(session, [node.name])
        raise ClusterError(f"{node.name} cannot be taken out of the DNS records: {error.problem}") from error


def end(session: Session, nodes: Sequence[str]) -> None:
    """Let the keeper add those nodes again, once they are steady."""
    if session.spec.writes_dns:
        member.run(session, session.running(), script("dns/readmit.sh", attribute=cib.WITHDRAWN, nodes=nodes))
