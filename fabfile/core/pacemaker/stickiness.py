"""Keeps a single instance on its node between the stop and the start of a restart.

The resource agent marks that node: node/service/place.py.  Pacemaker Explained, "Rules".
"""

import xml.etree.ElementTree as ET

from ...node.shared.contract import STOPPED_PREFIX
from . import edit
from .cib import AGENT
from .constraints import PREFERENCE, STAYS

# Like stickiness, it outweighs the preferred node.
_SCORE = PREFERENCE + 10


def keep_restarts_in_place(cib: ET.Element) -> set[str]:
    """Give each single instance of our agent its rule.  Returns the ids of those that lacked it."""
    constraints = edit.section(cib, "constraints")
    present = {constraint.get("id") for constraint in constraints}
    lacking = set()
    for primitive in edit.section(cib, "resources").iterfind("primitive"):
        service_id = primitive.get("id", "")
        own = f"{service_id}.{STAYS}"
        is_ours = all(primitive.get(name) == value for name, value in AGENT.items())
        if own in present or not is_ours or primitive.find(f"*[@id='{service_id}.parameters']") is None:
            continue
        location = ET.SubElement(constraints, "rsc_location", id=own, rsc=service_id)
        rule = ET.SubElement(location, "rule", id=f"{own}.rule", score=str(_SCORE))
        marked = {"attribute": f"{STOPPED_PREFIX}{service_id}", "operation": "defined"}
        ET.SubElement(rule, "expression", marked, id=f"{own}.marked")
        lacking.add(service_id)
    return lacking
