"""Who can read the metrics.  Exporters ask for no password, so strangers must not reach them."""

from collections.abc import Sequence

from ..look import Question
from ..spec.cluster import Specification
from ..spec.names import is_private
from ..spec.node import Node
from ..templates import script

LOOPBACK = "127.0.0.1"


def listening_address(spec: Specification, node: Node) -> str:
    """The address at which a node's exporters listen.

    Local networks and those of EC2 are closed anyway.  On own hosts, the firewall closes a private address.
    """
    if spec.provider != "adhoc" or spec.metrics_clients:
        return node.address
    return node.address if is_private(node.address) else LOOPBACK


def clients(spec: Specification, nodes: Sequence[Node]) -> list[str]:
    """The only networks and addresses that may connect; empty if any may."""
    if not spec.metrics_clients:
        return []
    return [*spec.metrics_clients, *(node.address for node in nodes if node.address)]


def can_restrict() -> Question[bool]:
    """Whether a node can keep others than the clients from its exporters."""
    return Question(script("metrics/can-restrict.sh"), lambda result: result.out.strip() == "yes")


def closed(spec: Specification, nodes: Sequence[Node]) -> list[str]:
    """The names of the nodes whose metrics no other machine can read."""
    return [node.name for node in nodes if listening_address(spec, node) == LOOPBACK]
