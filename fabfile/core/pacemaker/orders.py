"""Orders that hold a start back, but restart nothing.

Pacemaker Explained, "Specifying the Order in which Resources Should Start/Stop".  The ids of the constraints
are those of constraints.py.
"""

import xml.etree.ElementTree as ET
from collections.abc import Collection, Sequence

from ..spec.service import Service, outlasts_restart
from . import edit
from .cib import AGENT
from .constraints import CLONE_MAX, DEPENDS, copies_id, follow_promotions, service_of

# The parameters of a service that its clients reach through the proxy.
_PROXIED = {"port", "container", "publish", "expose"}


def await_dependencies(cib: ET.Element, services: Sequence[Service], held: Collection[str] = ()) -> None:
    """Let services start only when those that they name in `depends_on` are ready, unless `held`."""
    resources = {}
    for resource in edit.section(cib, "resources"):
        resources[service_of(resource.get("id", ""))] = resource.get("id", "")

    constraints = edit.section(cib, "constraints")
    for service in services:
        for first in service.depends_on:
            if first not in resources or first in held:
                continue
            order = {"id": f"{service.id}.{DEPENDS}.{first}", "kind": "Mandatory", "symmetrical": "false"}
            ET.SubElement(constraints, "rsc_order", order, first=resources[first], then=resources[service.id])
    follow_promotions(cib)


def awaiting(cib: ET.Element) -> set[str]:
    """The ids of the services that cannot start without their dependencies."""
    return {_dependent(order) for order in cib.iter("rsc_order")} - {""}


def release(cib: ET.Element, ids: Collection[str]) -> None:
    """Let services that have run start again without their dependencies."""
    edit.erase(edit.section(cib, "constraints"), lambda constraint: _dependent(constraint) in ids)


def _dependent(constraint: ET.Element) -> str:
    service_id, _, rest = constraint.get("id", "").partition(".")
    return service_id if rest.startswith(f"{DEPENDS}.") else ""


def spare_clients(cib: ET.Element) -> set[str]:
    """Keep services running while one of the copies that they start after restarts, if others answer.

    Returns the ids of the services whose orders have changed.
    """
    proxied = set()
    numbered = set()
    for clone in edit.section(cib, "resources").iterfind("clone"):
        names = {pair.get("name") for pair in clone.iterfind("primitive/instance_attributes/nvpair")}
        number = edit.meta(clone, CLONE_MAX)
        if number == "1":
            continue
        if number:
            numbered.add(clone.get("id"))
        elif clone.find(f"primitive[@provider='{AGENT['provider']}']") is not None and names & _PROXIED:
            proxied.add(clone.get("id"))

    constraints = edit.section(cib, "constraints")
    constraint_ids = {constraint.get("id") for constraint in constraints}
    changed = set()
    for order in constraints.iterfind("rsc_order"):
        service_id, _, first = order.get("id", "").partition(".after.")
        if not first:
            continue
        is_spared = outlasts_restart(
            has_copies=order.get("then") != service_id,
            is_beside=f"{service_id}.with.{first}" in constraint_ids,
            of_numbered=copies_id(first) in numbered,
            of_proxied=copies_id(first) in proxied,
        )
        symmetrical = "false" if is_spared else "true"
        if order.get("symmetrical") != symmetrical:
            order.set("symmetrical", symmetrical)
            changed.add(service_id)
    return changed
