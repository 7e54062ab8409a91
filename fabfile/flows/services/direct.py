"""The check that the nodes can give services a volume with direct I/O."""

from collections.abc import Sequence

from ...core.errors import Problem, UsageError
from ...core.report import listed
from ...core.spec import mounts
from ...core.spec.service import Service
from ...core.volumes.files import DIRECT_UNIT_FILE
from ..facts import volumes
from ..session import Session


def require_support(session: Session, services: Sequence[Service]) -> None:
    """Raise UsageError if a node of an earlier version would ignore the mode `direct` of a service."""
    ids = [service.id for service in services if _has_direct_mount(service)]
    if not ids:
        return
    states = volumes.states(session)
    if outdated := [name for name, state in states.items() if DIRECT_UNIT_FILE not in state.files]:
        text = f"cannot get a direct mount on {listed(outdated)} yet. First run: fab up {session.spec.name}"
        raise UsageError([Problem(service_id, "volumes", text) for service_id in ids])


def _has_direct_mount(service: Service) -> bool:
    return any(mounts.parse(text).is_direct for text in service.volumes)
