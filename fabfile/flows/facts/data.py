"""What the nodes say of the backups of their data folders."""

from typing import Any

from ...core.backups import folders
from ...core.backups.folders import RECORDS, DataFolder
from ...core.look import Question
from ...core.spec.node import Node
from ...node.shared.backups import Record
from ..session import Session


def questions(session: Session, node: Node) -> list[Question[Any]]:
    return [RECORDS] if any(data.node == node.name for data in folders.backed_up(session.spec)) else []


def records(session: Session) -> list[tuple[DataFolder, Record | None]]:
    """The folders with backups whose nodes answer, each with its record."""
    wanted = folders.backed_up(session.spec)
    if not wanted or session.key_problem():
        return []
    nodes = [node for node in session.members() if node.running and questions(session, node)]
    answers = session.answers(nodes, RECORDS)
    return [(data, folders.record_of(data, answers[data.node])) for data in wanted if data.node in answers]
