"""Maintenance also holds for Patroni: it must not elect a primary that the address cannot follow."""

from ..effects import changes
from .facts import patroni
from .pacemaker import maintenance
from .postgresql import servers
from .session import Session


def switch(session: Session, *, on: bool, index: int | None = None, service: str = "") -> str:
    """Like pacemaker.maintenance.switch(); then Patroni pauses or resumes, or avoids a node."""
    target = maintenance.switch(session, on=on, index=index, service=service)
    for database in patroni.running(session):
        changes.begin()
        servers.configure(session, database)
        config = patroni.config(session, database)
        if patroni.election(session, database).config != config:
            member = patroni.etcd_member(session)
            patroni.configure(session, database)
            patroni.request(session, member, "await_pause", database=database.id, paused=config["pause"])
    return target
