"""A database in Pacemaker's configuration: Patroni on every node, and the address beside the primary."""

import xml.etree.ElementTree as ET

from ..pacemaker import edit
from ..pacemaker.addresses import Agent, resource_id
from ..pacemaker.constraints import copies_id
from ..services import change
from ..spec.agents import written
from ..spec.database import Database
from ..spec.service import Service
from .patroni import ALERT

_ALERT_ID = "sirikata.patroni"
_TRUE = ("true", "on", "yes", "y", "1")


def configured(cib: str, database_id: str) -> bool:
    """Whether a configuration has the database of that id, even if a command has stopped it."""
    return any(each.get("id") == copies_id(database_id) for each in ET.fromstring(cib).iter("clone"))


def present(cib: str, database_id: str) -> bool:
    """Whether a configuration has the database of that id, and it is supposed to run."""
    primitives = edit.primitives(ET.fromstring(cib), [database_id])
    return configured(cib, database_id) and all(edit.meta(x, change.ROLE) != "Stopped" for x in primitives)


def has_address(cib: str, database: Database) -> bool:
    """Whether a configuration has the address that a database is supposed to have."""
    return not database.ip or bool(list(edit.primitives(ET.fromstring(cib), [resource_id(database.ip)])))


def held_nodes(cib: str) -> set[str]:
    """The nodes in maintenance."""
    nodes = edit.section(ET.fromstring(cib), "nodes")
    return {node.get("uname", "") for node in nodes if _is_set(node, "maintenance")}


def paused(cib: str, database_id: str, primary: str) -> bool:
    """Whether maintenance keeps the address on the `primary`, so that Patroni must not elect another."""
    root = ET.fromstring(cib)
    if primary in held_nodes(cib) or _is_set(edit.section(root, "crm_config"), "maintenance-mode"):
        return True
    clones = root.iterfind(f".//clone[@id='{copies_id(database_id)}']")
    return any(_is_set(clone, "maintenance") for clone in clones)


def _is_set(element: ET.Element, name: str) -> bool:
    pairs = element.iterfind(f".//nvpair[@name='{name}']")
    return any(pair.get("value", "").lower() in _TRUE for pair in pairs)


def put(cib: ET.Element, database: Database, agent: Agent) -> None:
    """Configure and start a database with its address, which that agent moves."""
    command = written("ocf:sirikata:patroni", {})  # templates/patroni/agent
    address = database.address if database.ip else ""
    service = Service(database.id, command, copies="promotable", address=address, monitor=10)
    change.put(cib, [service], (), agent)

    [clone] = cib.iterfind(f".//clone[@id='{copies_id(database.id)}']")
    # Notifications would only delay the address.
    edit.set_meta(clone, "notify", "false")
    edit.erase(clone, lambda element: element.tag == "op" and element.get("name") == "notify")
    # A timeout restarts the server, which a busy node must not cause.
    for operation in clone.iter("op"):
        operation.set("timeout", "120s")

    drop_alert(cib)
    alert = ET.SubElement(edit.section(cib, "alerts"), "alert", id=_ALERT_ID, path=ALERT)
    ET.SubElement(ET.SubElement(alert, "select"), "select_fencing")


def drop_alert(cib: ET.Element) -> None:
    """Remove the alert that tells all databases of fenced nodes."""
    edit.erase(cib, lambda element: element.tag == "alert" and element.get("id") == _ALERT_ID)
