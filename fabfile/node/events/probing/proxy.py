"""The dangers of this node's proxy."""

from ...proxy import look
from ...shared.messages import Danger


def dangers(node: str) -> list[Danger]:
    """There are none on a node without a proxy."""
    found = [Danger("certificate", name, node, text) for name, text in look.expiries().items()]
    if look.is_down():
        found.append(Danger("proxy", node, node, f"the proxy of {node} does not respond"))
    return found
