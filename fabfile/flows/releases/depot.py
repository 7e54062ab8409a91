"""Publish the manifest and the proxy's files to every machine that runs.  The others fetch them later."""

import time
from collections.abc import Mapping

from ...core import depot
from ...core.errors import NodeError
from ...core.spec.node import Node
from ...node.shared.contract import DEPOT_FOLDER
from ..puppet import host
from ..session import Session

# Seconds without an answer after which a node counts as lost.
_SILENCE = 30


def publish(
    session: Session, document: str, content: bytes, others: Mapping[str, bytes] | None = None
) -> list[Node]:
    """Replace a document on the nodes and on the Puppet master.  Returns the nodes that have it.

    `others`: more files for the nodes, by name.  Raises ClusterError.
    """
    # The time also exceeds the serials of machines that are off.
    now = time.time_ns() // 1_000_000
    answers = _put(session, depot.put_script(document, now), {document: content, **(others or {})})
    if not host.is_down(session):
        serial = max(map(int, answers.values()), default=now)
        script = depot.master_script(session.spec, document, len(content), serial)
        host.find(session).sudo(script, stdin=content)
    return [node for node in session.running() if node.name in answers]


def put(session: Session, contents: Mapping[str, bytes]) -> list[Node]:
    """Give the nodes files without a serial, by name.  Returns the nodes that have them."""
    answers = _put(session, depot.put_script("", 0), contents)
    return [node for node in session.running() if node.name in answers]


def _put(session: Session, script: str, contents: Mapping[str, bytes]) -> dict[str, str]:
    """Returns the output of each node that responds, by name."""
    stdin = depot.put_input(contents)

    def send(node: Node) -> str | None:
        try:
            result = session.remote.sudo(node, script, stdin=stdin, check=False, timeout=_SILENCE)
        except NodeError as error:
            session.remote.forget(node)
            session.report.warn(f"{error}. It catches up when it is back")
            return None
        if not result.ok:
            raise NodeError(node.name, f"cannot write to {DEPOT_FOLDER}", result.last_words)
        return result.out

    outputs = session.remote.fan_out(session.running(), "send the cluster's files", send)
    return {name: output for name, output in outputs.items() if output is not None}
