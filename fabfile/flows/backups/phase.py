"""The phase of backups: every node has the hourly timer, and the certificate that verifies the S3 server."""

from collections.abc import Sequence
from functools import partial
from typing import Any

from ...core.backups import files, folders
from ...core.backups.places import in_use
from ...core.errors import ClusterError
from ...core.files import answers
from ...core.files.contents import Files
from ...core.look import Question
from ...core.preview import Step
from ...core.services.data import Folder
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...core.templates import script
from ..data.backups import FIRST_BACKUPS
from ..facts import places as facts
from ..loop import Loop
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


def _pauses(spec: ClusterSpec) -> dict[tuple[Folder, str], int]:
    """The longest pause of each service whose folder has backups."""
    return {
        (data.folder, service.id): service.backup_pause
        for data in folders.backed_up(spec)
        for service in data.services
    }


def follow(session: Session, before: ClusterSpec) -> None:
    """After a command other than `up` that may have changed the data folders, or their pauses."""
    if _pauses(session.spec) == _pauses(before):
        return
    try:
        Loop(session, [PHASE, FIRST_BACKUPS]).take_once()
    except ClusterError as error:
        session.fall_short(f"the backups are not up to date ({error}). To repair it: fab up {before.name}")
