"""What the nodes say of the volumes, and what they should have."""

from collections.abc import Sequence

from ...core.files.contents import Files
from ...core.spec.node import Node
from ...core.spec.service import Service
from ...core.spec.volume import Volume, users
from ...core.volumes import files, state
from ...node.shared.backups import Repository
from ...node.shared.volumes.state import State
from ..session import Session
from . import authorities, pacemaker, places


def states(session: Session) -> dict[str, State]:
    """Those of the nodes that answer, by name."""
    if not (session.spec.volumes and any(node.running for node in session.members())):
        return {}
    return session.patient().answers(pacemaker.responsive(session), state.question())


def disk_nodes(session: Session, service: Service) -> set[str]:
    """The nodes that have the replicated disks of a service mounted."""
    disks = [volume.name for volume in session.spec.volumes if volume.disk and users(volume.name, [service])]
    return {state.disk_node(states(session), disk) for disk in disks} - {""}


def claimed_disks(session: Session, services: Sequence[Service]) -> dict[str, str]:
    """The disks of those services that a job, a command or a backup holds, each with its node."""
    disks = [volume.name for volume in session.spec.volumes if volume.disk and users(volume.name, services)]
    claimed = {}
    for disk in disks:
        node = state.disk_node(states(session), disk)
        if node and states(session)[node].volumes[disk].is_claimed:
            claimed[disk] = node
    return claimed


def wanted_files(session: Session, node: Node) -> Files:
    repositories = {
        volume.name: repository(session, volume) for volume in session.spec.volumes if volume.backup
    }
    return files.files(
        session.spec, node, authorities.node_files(session, "volumes", node.name), repositories
    )


def repository(session: Session, volume: Volume) -> Repository:
    return places.repository(session, volume.backup, volume.repository)
