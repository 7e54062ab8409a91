"""What the nodes say of the volumes, and what they should have."""

import json

from ...core.postgresql.files import Files
from ...core.spec.node import Node
from ...core.spec.volume import Volume
from ...core.volumes import backups, files, state
from ...core.volumes.backups import Repository
from ...core.volumes.state import State
from ..session import Session
from . import authorities, pacemaker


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


def key_of(volume: Volume) -> str:
    """The name of the file with the access key of S3 for its backups."""
    return f"volume.{volume.name}-s3.json"


def repository(session: Session, volume: Volume) -> Repository:
    """That of a volume's backups, with the stored access key."""
    stored = session.store.secret(key_of(volume))
    key = tuple(json.loads(stored)) if stored else None
    return backups.repository(volume.backup, volume.name, session.spec.id, key)
