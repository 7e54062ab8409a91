"""The objects in the spaces of a Sirikata world, as the nodes count them: node.sirikata.objects."""

import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import partial

import msgspec

from ...core.alerts import monitor
from ...core.look import Question
from ...core.result import Result
from ...core.spec.node import Node
from ...node.shared.contract import LAUNCH
from ..session import Session
from . import pacemaker, requirements

_SPACE = re.compile("space[1-9][0-9]*")


def _counts(result: Result) -> dict[str, int]:
    try:
        return msgspec.json.decode(result.out, type=dict[str, int])
    except ValueError:  # the node's programs are older
        return {}


_COUNTS = Question(f"{LAUNCH} sirikata.objects", _counts, checked=False)


@dataclass(frozen=True, kw_only=True)
class World:
    """A cluster's world.

    objects   their number in each space, by its id; None for one that does not run or does not answer
    problems  the loss of objects that the monitors have reported: node.events.incidents.world
    """

    objects: dict[str, int | None] = field(default_factory=dict)
    problems: list[str] = field(default_factory=list)


def world(session: Session, nodes: Sequence[Node]) -> World:
    """The world as those nodes see it.  A cluster without spaces is not asked."""
    spaces = [
        service.id
        for service in session.spec.services
        if _SPACE.fullmatch(service.id) and "--command.commander=http" in service.command
    ]
    if not (spaces and nodes) or session.key_problem():
        return World(objects=dict.fromkeys(spaces))

    # With the other questions of a status, so that one command asks them all.
    others = (pacemaker.STATUS, pacemaker.CIB, pacemaker.UNITS, _COUNTS, monitor.question())
    session.ask(nodes, partial(requirements.question, session), *others)

    counts: dict[str, int] = {}
    for node_counts in session.answers(nodes, _COUNTS).values():
        counts |= node_counts
    loss = monitor.latest(session.answers(nodes, monitor.question())).incidents.get("objects world")
    return World(objects={space: counts.get(space) for space in spaces}, problems=[loss.text] if loss else [])
