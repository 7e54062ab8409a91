"""The nodes that keep away from the others, since one of their links is broken: node/quorum/."""

from collections.abc import Sequence

from ...core.look import Question
from ...core.spec.node import Node
from ...node.shared.contract import QUORUM_ISOLATED
from ...node.shared.messages import broken_link
from ..session import Session

_UNREACHED = Question(f"cat {QUORUM_ISOLATED}", lambda result: result.out.split(), checked=False)


def problems(session: Session, offline: Sequence[Node]) -> list[str]:
    """A sentence for each of those nodes that has left for this reason."""
    answers = session.answers(offline, _UNREACHED)
    return [broken_link(name, unreached) for name, unreached in answers.items() if unreached]
