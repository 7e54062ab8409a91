"""The conversion of a database to Patroni, as Pacemaker's configuration records it.

During the handover, it is in maintenance, so that Pacemaker neither elects a primary nor moves the address.
"""

import xml.etree.ElementTree as ET
from collections.abc import Iterable
from dataclasses import dataclass

from ..pacemaker import edit
from ..pacemaker.addresses import Agent, resource_id
from ..pacemaker.constraints import copies_id
from ..postgresql import resources
from ..postgresql.patroni import Server
from ..services.change import ROLE
from ..spec.database import Database

_RECORD = "sirikata-handover"


@dataclass(frozen=True)
class Handover:
    """The nodes whose data Patroni gets: the primary, and a standby just cloned from it, if there is one."""

    primary: str
    standby: str = ""


def is_unconverted(cib: str, database_id: str, servers: Iterable[Server]) -> bool:
    """Whether a database is set up for the former agent, running or not, or its handover is unfinished."""
    if recorded(cib, database_id):
        return True
    if resources.configured(cib, database_id):
        return has_former_agent(cib, database_id)
    return any(server.unconverted for server in servers)


def has_former_agent(cib: str, database_id: str) -> bool:
    """Whether the resource agent of an earlier version runs the database, and not Patroni."""
    primitives = edit.primitives(ET.fromstring(cib), [database_id])
    return any(primitive.get("type") == "postgresql" for primitive in primitives)


def recorded(cib: str, database_id: str) -> Handover | None:
    """The handover that has begun and not ended."""
    clone = _clone(ET.fromstring(cib), database_id)
    if clone is None:
        return None
    names = edit.meta(clone, _RECORD)
    return Handover(*names.split()) if names else None


def begin(cib: ET.Element, database: Database, handover: Handover) -> None:
    """Record a handover, and keep the roles as they are."""
    _hold(cib, database, f"{handover.primary} {handover.standby}".strip())


def replace_agent(cib: ET.Element, database: Database, handover: Handover, agent: Agent) -> None:
    """Configure the database for Patroni.  From here on, the handover can only be completed."""
    clone = _clone(cib, database.id)
    if clone is not None:
        edit.section(cib, "resources").remove(clone)
    resources.put(cib, database, agent)
    begin(cib, database, handover)


def end(cib: ET.Element, database: Database) -> None:
    """Let Pacemaker run the database again."""
    _hold(cib, database, None)
    for primitive in edit.primitives(cib, [database.id]):
        edit.set_meta(primitive, ROLE, None)


def _hold(cib: ET.Element, database: Database, record: str | None) -> None:
    clone = _clone(cib, database.id)
    if clone is None:
        return
    edit.set_meta(clone, _RECORD, record)
    for resource in (clone, *edit.primitives(cib, [resource_id(database.address)])):
        edit.set_meta(resource, "maintenance", "true" if record else None)


def _clone(cib: ET.Element, database_id: str) -> ET.Element | None:
    return cib.find(f".//clone[@id='{copies_id(database_id)}']")
