"""Constraints in the CIB, which decide where and when a service may run.

Their ids hold a dot, which no service's id can, so they never are another resource's.
Schema: constraints-*.rng in /usr/share/pacemaker.
"""

import xml.etree.ElementTree as ET
from collections.abc import Mapping, Sequence
from dataclasses import replace

from ...node.shared.contract import COPIES_SUFFIX, READY_PREFIX
from ..errors import NotFound
from ..spec.agents import agent_of
from ..spec.node import Node
from ..spec.service import Service, database_of
from ..spec.types import CAPABILITY, required_capability
from . import addresses, edit

# The score of a service's preferred node.  It is less than the stickiness of 100: a service that has moved
# stays there when its node returns, since moving back would interrupt it without need.
PREFERENCE = 50

# The id of our constraints is the service's id, a dot and one of these; a second service's id may follow.
_AFTER, _WITH, _APART, _PREFERS, _PINNED = "after", "with", "apart", "prefers", "pinned"
CAPABLE = "capability"
# The address with which a service shares a node, and the order of both if it binds to that.
_AT, _BOUND, _LEAVES = "at", "bound", "leaves"
# Keeps an address off the nodes whose copy is not ready.
READY = "ready"
# The same for the proxy's address: core/proxy/address.py.  No id of a service starts with `_`.
PROXY_GUARD = f"_proxy.{READY}"
# The order of a service and its database.
_USES = "uses"
# Keeps a restart on its node: stickiness.py.
STAYS = "stays"
# Holds a service back until its dependencies are ready, and is removed once it has run: orders.py.
DEPENDS = "depends"
# Stops services before others start, for as long as their removal takes: services/change.py.
BEFORE = "before"
# Shares the nodes between a service on trial and the one that it replaces: services/trial.py.
TRIAL = "trial"
# Where a database runs: postgresql/resources.py.
DATABASE = "postgresql"
_KINDS = {
    _AFTER,
    _WITH,
    _APART,
    _PREFERS,
    _PINNED,
    CAPABLE,
    _AT,
    _BOUND,
    _LEAVES,
    READY,
    _USES,
    STAYS,
    DEPENDS,
    BEFORE,
    TRIAL,
    DATABASE,
}

# The meta attributes of a clone with a number of copies.
CLONE_MAX = "clone-max"
CLONE_NODE_MAX = "clone-node-max"
UNIQUE = "globally-unique"

# A capability's attribute on a node has this prefix; its value is `true`.
ATTRIBUTE = "sirikata-capability-"


def copies_id(service_id: str) -> str:
    """The id of the clone that contains the copies of a service."""
    return service_id + COPIES_SUFFIX


def ready_attribute(service_id: str) -> str:
    """The attribute that is 1 on each node whose copy is ready: node/service/readiness.py."""
    return f"{READY_PREFIX}{service_id}"


def service_of(resource: str) -> str:
    """The id of the service that a constraint names, which may be that of its clone."""
    return resource.removesuffix(COPIES_SUFFIX)


def service_constraints(service: Service, nodes: Sequence[Node]) -> list[ET.Element]:
    """The constraints of a service, by its place and its relations.

    An order holds at every start and stop of either service: when the first one stops, the other has stopped
    before.  Raises NotFound if its node is not in `nodes`.
    """
    own = service.id

    def order(how: str, first: str) -> ET.Element:
        values = {"id": f"{own}.{how}.{first}", "first": first, "then": own}
        return ET.Element("rsc_order", values | {"kind": "Mandatory", "symmetrical": "true"})

    def colocation(how: str, known: str, score: str) -> ET.Element:
        values = {"id": f"{own}.{how}.{known}", "rsc": own, "with-rsc": known, "score": score}
        return ET.Element("rsc_colocation", values)

    found = [order(_AFTER, first) for first in service.after]
    address = addresses.resource_id(service.address)
    if service.database:
        # Not symmetrical, so that the service keeps running while the database fails over.
        uses = order(_USES, database_of(service))
        uses.attrib |= {"first-action": "promote", "then-action": "start", "symmetrical": "false"}
        found.append(uses)
    if service.address and service.copies not in ("", "promotable"):
        found += _address_of_copies(service, address)
    elif service.address and service.copies:
        # The address follows the leading copy.  It starts while a copy is promoted, and leaves after the
        # demotion, which ends clients' connections.  A mandatory order would keep it from leaving a copy
        # whose promotion was called off.
        near = {"id": f"{own}.{_AT}.{address}", "rsc": address, "with-rsc": own}
        leaves = {"id": f"{own}.{_LEAVES}.{address}", "kind": "Optional", "symmetrical": "false"}
        actions = {"first": own, "first-action": "demote", "then": address, "then-action": "stop"}
        found += [
            ET.Element("rsc_colocation", near | {"with-rsc-role": "Promoted", "score": "INFINITY"}),
            ET.Element("rsc_order", leaves | actions),
        ]
    elif service.address:
        found.append(colocation(_AT, address, "INFINITY"))
        found += [order(_BOUND, address)] if addresses.binds(service) else []
    found += [colocation(_WITH, known, "INFINITY") for known in service.beside]
    found += [colocation(_APART, known, "-INFINITY") for known in service.apart_from]

    if word := required_capability(service.on):
        # A rule, so that the service moves if the node loses the capability.
        attribute = {"attribute": f"{ATTRIBUTE}{word}"}
        missing = {**attribute, "operation": "not_defined"}
        off = {**attribute, "operation": "ne", "value": "true"}
        found.append(edit.excluded(f"{own}.{CAPABLE}", own, none=missing, other=off))
    elif service.on is not None:
        name = next((node.name for node in nodes if node.index == service.on and node.role == "node"), None)
        if name is None:
            raise NotFound(f"service {own}: no node {service.on}")
        if service.failover:
            where = {"id": f"{own}.{_PREFERS}", "rsc": own, "node": name, "score": str(PREFERENCE)}
            found.append(ET.Element("rsc_location", where))
        else:
            elsewhere = {"attribute": "#uname", "operation": "ne", "value": name}
            found.append(edit.excluded(f"{own}.{_PINNED}", own, elsewhere=elsewhere))
    return found


def _address_of_copies(service: Service, address: str) -> list[ET.Element]:
    """The constraints that keep an address with a copy that serves.

    An order would stop the address whenever any copy restarts.  So our agent marks the nodes that are ready.
    """
    near = {
        "id": f"{service.id}.{_AT}.{address}",
        "rsc": address,
        "with-rsc": service.id,
        "score": "INFINITY",
    }
    constraints = [ET.Element("rsc_colocation", near)]
    if agent_of(service.command):
        after = {"id": f"{service.id}.{READY}.{address}", "first": service.id, "then": address}
        constraints.append(ET.Element("rsc_order", after | {"kind": "Optional"}))
    else:
        unmarked = {"attribute": ready_attribute(service.id), "operation": "not_defined"}
        constraints.append(edit.excluded(f"{service.id}.{READY}", address, unmarked=unmarked))
    return constraints


def follow_promotions(cib: ET.Element) -> None:
    """Let relations to a promotable resource mean its promoted instance: a standby would satisfy them, too.

    Pacemaker Explained, "Promotable Clone Constraints".
    """
    clones = {clone.get("id"): clone for clone in edit.section(cib, "resources").iter("clone")}
    promotable = {name for name, clone in clones.items() if edit.meta(clone, "promotable") == "true"}
    numbered = {name for name, clone in clones.items() if edit.meta(clone, CLONE_MAX)}
    everywhere = clones.keys() - promotable
    for constraint in edit.section(cib, "constraints"):
        waits_for_other_nodes = (
            _kind(constraint) in (_AFTER, _USES, DEPENDS) and constraint.get("first") in promotable | numbered
        )
        if waits_for_other_nodes and constraint.get("then") in everywhere:
            # Interleaved, each copy would wait for a promotion, or for a copy, on its own node.
            edit.set_meta(clones[constraint.get("then")], "interleave", "false")
        if _kind(constraint) == _LEAVES:  # earlier versions made it mandatory
            constraint.set("kind", "Optional")
        if _kind(constraint) not in (_AFTER, DEPENDS, _WITH, _APART):
            continue
        for name in ("first-action", "then-action", "rsc-role", "with-rsc-role"):
            constraint.attrib.pop(name, None)
        if constraint.get("first") in promotable:
            constraint.attrib |= {"first-action": "promote", "then-action": "start"}
        # A service on all nodes accompanies every instance.
        if constraint.get("with-rsc") in promotable and constraint.get("rsc") not in everywhere:
            constraint.set("with-rsc-role", "Promoted")
            if constraint.get("rsc") in promotable:
                constraint.set("rsc-role", "Promoted")


def _kind(constraint: ET.Element) -> str:
    _, _, rest = constraint.get("id", "").partition(".")
    return rest.partition(".")[0]


def guarded_service(constraint: ET.Element) -> str:
    """The service for whose readiness a constraint holds its address back; empty for other constraints."""
    return constraint.get("id", "").partition(".")[0] if _kind(constraint) == READY else ""


def tried_service(constraint: ET.Element) -> str:
    """The service on trial that a constraint belongs to; empty for other constraints."""
    return constraint.get("id", "").partition(".")[0] if _kind(constraint) == TRIAL else ""


def is_own(constraint: ET.Element) -> bool:
    """Whether a constraint is one that this tool creates for services."""
    return _kind(constraint) in _KINDS


def constrained(service: Service, root: ET.Element, places: Mapping[str, int]) -> Service:
    """A service with the place and relations of its constraints; `places`: nodes' indices, by name."""
    on: int | str | None = None
    failover, address, start = True, service.address, f"{service.id}."
    related: dict[str, list[str]] = {_AFTER: [], _WITH: [], _APART: []}
    for each in root.iterfind(".//constraints/*"):
        if not each.get("id", "").startswith(start):
            continue
        kind, _, other = each.get("id", "").removeprefix(start).partition(".")
        expression = each.find("rule/expression")
        if kind in related:
            related[kind].append(service_of(each.get("first" if kind == _AFTER else "with-rsc", "")))
        elif kind == _AT and agent_of(service.command):  # others have a parameter for it
            provides = root.find(f".//primitive[@id='{other}']")
            address = "" if provides is None else addresses.address_of(provides)
        elif kind == _PREFERS:
            on = places.get(each.get("node", ""))
        elif kind == _PINNED and expression is not None:
            on, failover = places.get(expression.get("value", "")), False
        elif kind == CAPABLE and expression is not None:
            on = CAPABILITY + expression.get("attribute", "").removeprefix(ATTRIBUTE)
    after, beside, apart = map(tuple, related.values())
    return replace(
        service, on=on, failover=failover, address=address, after=after, beside=beside, apart_from=apart
    )
