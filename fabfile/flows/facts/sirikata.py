"""The objects in the spaces of a Sirikata world, as the nodes count them: sirikata_node.sirikata.objects."""

import re
from collections.abc import Sequence
from functools import partial

import msgspec

from ...core.alerts.monitor import LAUNCH
from ...core.look import Question
from ...core.result import Result
from ...core.spec.node import Node
from ..session import Session
from . import pacemaker, requirements

_SPACE = re.compile("space[1-9][0-9]*")


def _counts(result: Result) -> dict[str, int]:
    try:
        return msgspec.json.decode(result.out, type=dict[str, int])
    except ValueError:  # the node's programs are older
        return {}


_COUNTS = Question(f"{LAUNCH} sirikata.objects", _counts, checked=False)


def objects(session: Session, nodes: Sequence[Node]) -> dict[str, int | None]:
    """The number of objects in each space, by its id; None for one that does not run or does not answer."""
    spaces = [
        service.id
        for service in session.spec.services
        if _SPACE.fullmatch(service.id) and "--command.commander=http" in service.command
    ]
    counts: dict[str, int] = {}
    if spaces and nodes and not session.key_problem():
        # With the other questions of a status, so that one command asks them all.
        session.ask(nodes, partial(requirements.question, session), pacemaker.STATUS, pacemaker.CIB, _COUNTS)
        for node_counts in session.answers(nodes, _COUNTS).values():
            counts |= node_counts
    return {space: counts.get(space) for space in spaces}
