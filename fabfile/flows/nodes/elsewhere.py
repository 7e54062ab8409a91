"""Machines that were launched from another home of the same cluster, which has their keys."""

from collections.abc import Iterable

from ...core.errors import UsageError
from ...core.spec.node import Node
from ..session import Session


def problem(session: Session, machines: Iterable[Node]) -> str:
    """Why machines that another home launched cannot be accessed from this one; empty if there are none."""
    known = session.store.state().keyed
    name = session.spec.name
    foreign = [node for node in machines if node.foreign and not node.gone and node.id not in known]
    labels = ", ".join(f"{node.name} ({node.id})" for node in foreign)
    if not labels:
        return ""
    return (
        f"the SSH keys of {labels} of {name!r} are not on this computer: another one launched the machines."
        f" Once they have booted, run here: fab cluster.adopt {name}; add --pem=FILE if the SSH agent lacks"
        " the key of the key pair"
    )


def refuse(session: Session, machines: Iterable[Node]) -> None:
    """Raise UsageError if there are such machines."""
    if reason := problem(session, machines):
        raise UsageError(reason)
