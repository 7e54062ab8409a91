"""Keep the services of volumes off a node while its mount is replaced."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from ...core.pacemaker.constraints import copies_id
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.service import Service
from ...core.templates import script
from ..facts import pacemaker
from ..pacemaker import configuration, member, settling
from ..phase import Operation, Phase
from ..session import Session

# The ids of the constraints begin with it.
_PREFIX = "sirikata.remount."


@contextmanager
def vacated(session: Session, node: str) -> Iterator[None]:
    """Stop or move those services for a block, so that none sees its mount end, and let them return."""
    status = pacemaker.look(session, session.running()).found
    running = status.on(node) if status and status.quorate else []
    services = [service for service in session.spec.services if service.volumes and service.id in running]
    if not services:
        yield
        return

    try:
        _ban(session, services, node)
        yield
    finally:
        _lift_bans(session)


def restart_services(session: Session, node: str) -> None:
    with vacated(session, node):
        pass


def _ban(session: Session, services: Sequence[Service], node: str) -> None:
    """Keep only those services off only that node, and wait until the cluster has settled."""
    resources = " ".join(copies_id(service.id) if service.copies else service.id for service in services)
    vacate = script("volumes/vacate.sh", prefix=_PREFIX, resources=resources, node=node)
    member.run(session, session.running(), vacate)
    with_volumes = [service for service in session.spec.services if service.volumes]
    configuration.wait_for_services(session, seconds=settling.seconds_for(with_volumes))


def _lift_bans(session: Session) -> None:
    _ban(session, [], "")


def _has_bans(session: Session) -> bool:
    return bool(session.spec.volumes) and f'id="{_PREFIX}' in pacemaker.cib_if_formed(session)


def _plan(spec: ClusterSpec, has_bans: bool) -> list[Operation]:
    step = Step(spec.name, "lift the bans that an interrupted remount has left on services")
    return [Operation([step], _lift_bans)] if has_bans else []


# A command that was killed has not lifted its bans.
PHASE = Phase(questions=pacemaker.questions, gather=_has_bans, plan=_plan)
