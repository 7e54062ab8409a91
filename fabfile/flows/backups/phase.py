"""The phase of backups: every node has the hourly timer, and the certificate that verifies the S3 server."""

from collections.abc import Sequence
from functools import partial
from typing import Any

from ...core.backups import files
from ...core.backups.places import in_use
from ...core.files import answers
from ...core.files.contents import Files
from ...core.look import Question
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...core.templates import script
from ..facts import places as facts
from ..phase import Operation, Phase
from ..replicas import places
from ..replicas.actions import BACKUPS
from ..session import Session


def _checksums() -> Question[dict[str, str]]:
    return Question(
        script("sh/units.sh", "backups/look.sh"), lambda done: answers.checksums(done.out.splitlines())
    )


def _wanted(session: Session) -> Files:
    return files.files(session.spec, {place: facts.access(session, place) for place in in_use(session.spec)})


def questions(session: Session, node: Node) -> list[Question[Any]]:
    return [_checksums()] if node.role == "node" and _wanted(session) else []


def gather(session: Session) -> list[str]:
    """The nodes whose files differ."""
    wanted = _wanted(session)
    if not wanted:
        return []
    present = session.answers(session.running(), _checksums())
    return [node for node, checksums in present.items() if answers.outdated(checksums, wanted)]


def plan(spec: ClusterSpec, nodes: Sequence[str]) -> list[Operation]:
    return [
        Operation([Step(node, "configure its backups") for node in nodes], partial(_configure, nodes=nodes))
    ]


def _configure(session: Session, nodes: Sequence[str]) -> None:
    places.share(session, session.spec.backup.to)
    BACKUPS.call_on(session, nodes, "configure", wanted=_wanted(session))


PHASE = Phase(questions=questions, gather=gather, plan=plan)
