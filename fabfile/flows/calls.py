"""Calls of functions in the nodes' programs.  Every new call to a node goes this way.

On the node, the module's `main` hands its functions to `actions.dispatch`.  The keywords and the result cross
SSH as JSON, so secrets appear in no command line.  Their types belong in node/shared/.
"""

import json
from collections.abc import Collection
from dataclasses import dataclass
from typing import Any

from ..core.errors import ClusterError, NodeError
from ..core.spec.node import Node
from ..core.templates import script
from .session import Session

# Seconds without a heartbeat after which a node counts as lost.
_SILENCE = 60


@dataclass(frozen=True)
class Program:
    """A module of the nodes' package, with actions."""

    module: str

    def call(self, session: Session, node: str, action: str, **arguments: object) -> Any:
        """The result of an action on the node of that name.  Raises ClusterError."""
        text = script("sh/heartbeat.sh", "nodes/action.sh", program=self.module, action=action)
        stdin = json.dumps(arguments).encode()
        target = running_node(session, node)
        result = session.remote.sudo(target, text, stdin=stdin, check=False, timeout=_SILENCE)
        if not result.ok:
            raise NodeError(node, result.err.strip() or f"a command {result.ending}", lasting=True)
        return json.loads(result.out)

    def call_on(
        self, session: Session, nodes: Collection[str], action: str, **arguments: object
    ) -> dict[str, Any]:
        """The same on several nodes at once; the results by node."""

        def call(node: Node) -> Any:
            return self.call(session, node.name, action, **arguments)

        targets = [running_node(session, name) for name in nodes]
        return session.remote.fan_out(targets, action.replace("_", " "), call)


def running_node(session: Session, name: str) -> Node:
    """Raises ClusterError if it does not run."""
    for node in session.running():
        if node.name == name:
            return node
    raise ClusterError(f"{name} does not run. To repair it: fab up {session.spec.name}")
