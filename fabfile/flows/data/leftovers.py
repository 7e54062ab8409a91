"""The data folders of removed services.  Nothing saves them, so only the user may let them be deleted."""

from collections.abc import Collection, Sequence
from dataclasses import replace

from ...core.errors import ClusterError, Problem
from ...core.look import Question
from ...core.services import data
from ...core.services.data import Folder
from ...core.spec.node import Node
from ...core.templates import script
from ..session import Session
from .restore import deletion_command


def problems(session: Session, machines: Sequence[Node]) -> list[Problem]:
    """A problem for each such folder on those machines, unless it is known to be empty."""
    name = session.spec.name
    by_index = {node.index: node for node in machines if not node.gone}
    folders = [folder for folder in data.left_behind(session.spec) if folder.index in by_index]
    indexes = {folder.index for folder in folders}
    holders = [node for node in machines if node.running and node.index in indexes]
    if holders:
        session.ask(holders, *map(_has_files, folders))

    refusals = []
    for folder in folders:
        node = by_index[folder.index]
        answer = session.ask([node], _has_files(folder))[node.name] if node.running else None
        if answer is None or isinstance(answer, ClusterError):
            remedy = f"Bring the node back to copy it; or, to delete it: {deletion_command(name, folder)}"
        elif answer:
            remedy = (
                f"To copy it: fab cluster.nodes.get {name} {folder.path} FOLDER --on={folder.index} --sudo;"
                f" then empty it, or delete it with its machine: {deletion_command(name, folder)}"
            )
        else:
            continue
        text = f"this would delete {folder}, the data folder of a removed service. {remedy}"
        refusals.append(Problem("", "delete_data", text))
    return refusals


def _has_files(folder: Folder) -> Question[bool]:
    return Question(script("services/data-left.sh", path=folder.path), lambda result: bool(result.out))


def forget(session: Session, indexes: Collection[int]) -> None:
    """Forget the folders on those nodes, whose machines are about to be deleted."""
    others = tuple((index, path) for index, path in session.spec.left_folders if index not in indexes)
    if others != session.spec.left_folders:
        session.save_spec(replace(session.spec, left_folders=others))
