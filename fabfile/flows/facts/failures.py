"""The whole reasons of failed operations.  Pacemaker keeps their first 128 bytes, the nodes' journals all."""

from collections.abc import Sequence
from dataclasses import replace

from ...core.look import Question
from ...core.pacemaker.reasons import completed, is_cut_off
from ...core.pacemaker.status import ClusterStatus, Failure
from ...core.templates import script
from ..session import Session


def with_whole_reasons(session: Session, status: ClusterStatus) -> ClusterStatus:
    """A status with the whole reasons of its failures, as far as their nodes are online and respond."""
    return replace(status, failures=tuple(whole(session, status.failures, status.online)))


def whole(session: Session, failures: Sequence[Failure], node_names: Sequence[str]) -> list[Failure]:
    """Failures with the reasons that those nodes have logged.  Asks no node if no reason is cut off."""
    cut_off = [failure for failure in failures if is_cut_off(failure.reason) and failure.node in node_names]
    if not cut_off:
        return list(failures)

    places = {failure.node for failure in cut_off}
    nodes = [node for node in session.members() if node.running and node.name in places]
    ids = sorted({failure.resource for failure in cut_off})
    question = Question(script("services/last-errors.sh", ids=ids), lambda result: result.out.splitlines())
    logged = session.answers(nodes, question)
    return [completed(failure, logged.get(failure.node, [])) for failure in failures]
