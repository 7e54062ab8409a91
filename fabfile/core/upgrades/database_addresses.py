"""Two entries of earlier versions in the CIB that could leave an address on a former primary."""

import xml.etree.ElementTree as ET

from ..pacemaker import edit
from ..pacemaker.constraints import copies_id
from ..spec.database import Database


def permanently_scored(cib: str, database_id: str) -> list[str]:
    """The nodes with a promotion score that outlasts a power cut."""
    score = f".//nvpair[@name='master-{database_id}']"  # crm_attribute(8), --promotion
    nodes = edit.section(ET.fromstring(cib), "nodes")
    return [node.get("uname", "") for node in nodes if node.find(score) is not None]


def address_can_stick(cib: str, database: Database) -> bool:
    """Whether the address leaves a node only after a demotion."""
    return any(order.get("kind") == "Mandatory" for order in _leaving(ET.fromstring(cib), database))


def unstick_address(cib: ET.Element, database: Database) -> None:
    """Let the address also leave a node that was never promoted."""
    for order in _leaving(cib, database):
        order.set("kind", "Optional")


def _leaving(cib: ET.Element, database: Database) -> list[ET.Element]:
    return cib.findall(f".//rsc_order[@first='{copies_id(database.id)}'][@first-action='demote']")
