"""Services on trial in Pacemaker's configuration: they run, but no specification has them yet.

change.put() ends the trial of a service, and change.drop() removes all of it.
"""

import xml.etree.ElementTree as ET
from collections.abc import Collection, Sequence

from ..pacemaker import edit
from ..pacemaker.cib import ON_TRIAL
from ..pacemaker.constraints import TRIAL, copies_id, service_of
from .change import stop_before_start


def marked(cib: str) -> dict[str, str]:
    """The ids of the services on trial, each with that of the service that it replaces, if there is one."""
    root = edit.parse(cib)
    bans = {ban.get("id"): service_of(ban.get("rsc", "")) for ban in root.iter("rsc_location")}
    ids = [primitive.attrib["id"] for primitive in root.iter("primitive") if edit.meta(primitive, ON_TRIAL)]
    return {service_id: bans.get(f"{service_id}.{TRIAL}.ban", "") for service_id in ids}


def mark(cib: ET.Element, ids: Collection[str]) -> None:
    """After change.put(), note that those services are on trial."""
    for primitive in edit.primitives(cib, ids):
        edit.set_meta(primitive, ON_TRIAL, "true")


def first_nodes(serving: Collection[str]) -> list[str]:
    """The half of those nodes on which new copies replace the old ones first; the rest keeps serving."""
    return sorted(serving)[: max(len(serving) // 2, 1)]


def replace_copies(cib: ET.Element, old_id: str, new_id: str, nodes: Sequence[str]) -> None:
    """After change.put(), run the new copies only on those nodes, once the old ones have stopped there."""
    own = f"{new_id}.{TRIAL}"
    elsewhere = {node: {"attribute": "#uname", "operation": "ne", "value": node} for node in nodes}
    confined = edit.excluded(f"{own}.only", copies_id(new_id), **elsewhere)
    for rule in confined.iter("rule"):
        rule.set("boolean-op", "and")

    there = {node: {"attribute": "#uname", "operation": "eq", "value": node} for node in nodes}
    banned = edit.excluded(f"{own}.ban", copies_id(old_id), **there)
    order = stop_before_start(f"{own}.order", copies_id(old_id), copies_id(new_id))
    edit.section(cib, "constraints").extend([confined, banned, order])
