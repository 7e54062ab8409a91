"""Keeps a service that fails from moving its leader, which is the service that its option `with` names.

Pacemaker Explained, "Colocation Influence".  The ids of the constraints are those of constraints.py.
"""

import xml.etree.ElementTree as ET

from . import edit

# The score that draws an address to a node: more than the stickiness of all its services.  It is not
# INFINITY, which would stop the address, and other services at it, together with the leader.
_ATTRACTION = "10000"


def limit(cib: ET.Element) -> set[str]:
    """Let services follow their leaders, but never move them.  Returns the ids of those that have changed.

    A service that is bound to a node keeps its influence: its leader has to come to that node, and no failure
    can draw it elsewhere.  Nothing that runs is moved or restarted.
    """
    constraints = edit.section(cib, "constraints")
    by_id = {constraint.get("id", ""): constraint for constraint in constraints}
    at_address = {}
    with_leader = {}
    for constraint in constraints.iterfind("rsc_colocation"):
        service_id, _, rest = constraint.get("id", "").partition(".")
        kind, _, other = rest.partition(".")
        if kind == "at" and constraint.get("rsc") == service_id:  # copies lead their address
            at_address[service_id] = constraint
        elif kind == "with" and f"{service_id}.pinned" not in by_id:
            with_leader[service_id, other] = constraint

    changed = set()
    for (service_id, leader), colocation in with_leader.items():
        if colocation.get("influence") != "false":
            changed.add(service_id)
        colocation.set("influence", "false")
        if service_id not in at_address:
            continue

        # Through an address that both have, the service would still move its leader.
        at_address[service_id].set("influence", "false")
        address = at_address[service_id].get("with-rsc", "")
        attraction_id = f"{service_id}.bound.{leader}"
        if attraction_id in by_id:
            constraints.remove(by_id[attraction_id])
        if f"{leader}.at.{address}" not in by_id:
            # Otherwise Pacemaker may place its address and its leader on different nodes.
            attraction = {"id": attraction_id, "rsc": address, "score": _ATTRACTION}
            ET.SubElement(constraints, "rsc_colocation", colocation.attrib | attraction)
    return changed


def follower(constraint: ET.Element) -> str:
    """The service whose address a constraint draws to its leader; empty for other constraints."""
    service_id, _, rest = constraint.get("id", "").partition(".")
    return service_id if constraint.tag == "rsc_colocation" and rest.startswith("bound.") else ""
