"""What the nodes say of the volumes, and what they should have."""

from ...core.backups.places import Repository
from ...core.files.contents import Files
from ...core.spec.node import Node
from ...core.spec.volume import Volume
from ...core.volumes import files, state
from ...core.volumes.state import State
from ..session import Session
from . import authorities, pacemaker, places


def states(session: Session) -> dict[str, State]:
    """Those of the nodes that answer, by name."""
    if not (session.spec.volumes and any(node.running for node in session.members())):
        return {}
    return session.patient().answers(pacemaker.responsive(session), state.question())


def wanted_files(session: Session, node: Node) -> Files:
    repositories = {
        volume.name: repository(session, volume) for volume in session.spec.volumes if volume.backup
    }
    return files.files(
        session.spec, node, authorities.node_files(session, "volumes", node.name), repositories
    )


def repository(session: Session, volume: Volume) -> Repository:
    return places.repository(session, volume.backup, volume.repository)
