"""Keep the services of volumes off a node while its mount is replaced."""

from collections.abc import Iterator
from contextlib import contextmanager

from ...core.pacemaker.constraints import copies_id
from ...core.templates import script
from ..facts import pacemaker
from ..pacemaker import configuration, member, settling
from ..session import Session


@contextmanager
def vacated(session: Session, node: str) -> Iterator[None]:
    """Stop or move those services for a block, so that none sees its mount end, and let them return."""
    status = pacemaker.look(session, session.running()).found
    running = status.on(node) if status and status.quorate else []
    services = [service for service in session.spec.services if service.volumes and service.id in running]
    if not services:
        yield
        return

    def set_bans(ban: str) -> None:
        resources = [copies_id(service.id) if service.copies else service.id for service in services]
        scripts = [script("services/restart-copy.sh", clone=name, node=node, ban=ban) for name in resources]
        member.run(session, session.running(), "\n".join(scripts))
        configuration.until(session, seconds=settling.seconds_for(services))

    try:
        set_bans("yes")
        yield
    finally:
        set_bans("")
