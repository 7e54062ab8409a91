"""Changes of services in Pacemaker's configuration."""

import xml.etree.ElementTree as ET
from collections.abc import Collection, Mapping, Sequence
from copy import deepcopy

from ...node.shared import dns_cib as dns
from ...node.shared.contract import PAUSED, PLACE_PREFIX, PLACES_SET, SUSPENDED
from ..errors import Problem
from ..pacemaker import edit, influence, orders, stickiness, unique
from ..pacemaker.addresses import IPADDR2, Agent, is_address
from ..pacemaker.cib import ADVISED, AGENT, META, ON_TRIAL, PREVIOUS, is_own, service_resource, services_xml
from ..pacemaker.constraints import (
    BEFORE,
    CLONE_MAX,
    CLONE_NODE_MAX,
    PROXY_GUARD,
    UNIQUE,
    copies_id,
    follow_promotions,
    guarded_service,
    service_of,
    tried_service,
)
from ..pacemaker.foreign import is_own_device
from ..spec.node import Node
from ..spec.service import Service
from . import jobs

# The `target-role` of a stopped resource.
ROLE = "target-role"
_NAMING = ("rsc", "with-rsc", "first", "then")


def halted(cib: str) -> set[str]:
    """The ids of our services that a command has stopped until another one starts them."""
    ids = set()
    for primitive in ET.fromstring(cib).iter("primitive"):
        is_temporary = edit.meta(primitive, PAUSED) or edit.meta(primitive, SUSPENDED)
        if is_own(primitive) and edit.meta(primitive, ROLE) == "Stopped" and not is_temporary:
            ids.add(primitive.get("id", ""))
    return ids


def satisfied_by_standbys(cib: str) -> set[str]:
    """The ids of the services whose relations to a promotable resource do not name its promoted instance."""
    root = edit.parse(cib)
    before = {constraint: dict(constraint.attrib) for constraint in root.iterfind(".//constraints/*")}
    if before:
        follow_promotions(root)
    return {old["id"].partition(".")[0] for constraint, old in before.items() if constraint.attrib != old}


def foreign(cib: str) -> dict[str, str]:
    """Other tools' resources: their agents, by id."""
    return {
        primitive.get("id", ""): ":".join(filter(None, map(primitive.get, AGENT)))
        for primitive in ET.fromstring(cib).iterfind(".//resources//primitive")
        if not (is_own(primitive) or is_own_device(primitive) or is_address(primitive.get("id", "")))
        and primitive.get("id") != dns.RESOURCE
    }


def id_problems(ids: Collection[str], cib: str) -> list[Problem]:
    """Those of the ids that other tools' resources have."""
    taken = foreign(cib)
    text = "the cluster already has a resource with that id, of the agent"
    return [Problem(each, "id", f"{text} {taken[each]}") for each in ids if each in taken]


def put(cib: ET.Element, services: Sequence[Service], nodes: Sequence[Node], agent: Agent = IPADDR2) -> None:
    """Configure and start services; other tools' settings stay.  Raises NotFound for an unknown node."""
    wanted = ET.fromstring(services_xml(services, nodes, agent))
    held, ids = {each.get("id") for each in wanted.iter()}, {service.id for service in services}
    resources, constraints = edit.section(cib, "resources"), edit.section(cib, "constraints")

    # A resource that gets another agent, or copies, or loses them, is replaced.
    new = {service_of(each.get("id", "")): each for each in map(service_resource, services)}
    for each in [each for each in resources if each.tag in ("primitive", "clone")]:
        other = new.get(service_of(each.get("id", "")), each)
        alike = each.tag == other.tag and edit.meta(each, "promotable") == edit.meta(other, "promotable")
        for name in (CLONE_MAX, CLONE_NODE_MAX, UNIQUE):
            if edit.meta(other, name) is None:
                edit.set_meta(each, name, None)
        if not alike or any(each.get(name) != other.get(name) for name in AGENT):
            resources.remove(each)

    present = {primitive.get("id", ""): primitive for primitive in edit.primitives(cib, ids)}
    for primitive in present.values():
        edit.erase(primitive, lambda element: PREVIOUS in element.get("id", ""))
        edit.erase(primitive, lambda pair: pair.get("name") in META and pair.get("id") not in held)
        for attributes in primitive.iterfind("instance_attributes"):
            edit.erase(attributes, lambda pair: pair.get("id") not in held)
        for operation in primitive.iterfind(f"operations/op[@description='{ADVISED}']"):
            del operation.attrib["description"]
        edit.set_meta(primitive, ROLE, None)
        edit.set_meta(primitive, PAUSED, None)
        edit.set_meta(primitive, SUSPENDED, None)
        edit.set_meta(primitive, ON_TRIAL, None)

    # Constraints of an earlier resource of that name, from any tool, are removed with it.
    added = ids - present.keys()
    edit.erase(
        constraints,
        lambda each: (
            (each.get("id", "").partition(".")[0] in ids and each.get("id") not in held)
            or (each.tag == "rsc_location" and each.get("rsc") in added)
        ),
    )
    for each in constraints:
        if each.get("id") in held:
            each.attrib = {"id": each.get("id", "")}
    edit.put(cib, wanted)

    # Constraints name the clones of services with copies: Pacemaker ignores them otherwise.
    clones = {each.get("id") for each in resources.iter("clone")}
    for constraint in constraints:
        for name in _NAMING:
            if service := service_of(constraint.get(name, "")):
                constraint.set(name, copies_id(service) if copies_id(service) in clones else service)
    follow_promotions(cib)
    influence.limit(cib)
    orders.spare_clients(cib)
    stickiness.keep_restarts_in_place(cib)
    unique.prepare(cib)
    _prune(cib)


def raise_timeouts(
    cib: ET.Element, services: Sequence[Service], advised: Mapping[str, Mapping[str, int]]
) -> None:
    """After put(), give operations at least the time that their agent advises, unless the user chose one.

    `advised`: the seconds of each action, by the service's id.
    """
    by_id = {service.id: service for service in services}
    for primitive in edit.primitives(cib, by_id.keys() & advised.keys()):
        service = by_id[primitive.get("id", "")]
        for operation in primitive.iterfind("operations/op"):
            action = operation.get("name", "")
            if action in chosen_timeouts(service) or not operation.get("id", "").startswith(f"{service.id}."):
                continue
            seconds = advised[service.id].get(action, 0)
            if seconds > int(operation.get("timeout", "").removesuffix("s")):
                operation.attrib |= {"timeout": f"{seconds}s", "description": ADVISED}


def chosen_timeouts(service: Service) -> dict[str, int]:
    """The seconds for `start` and `stop` that differ from the defaults."""
    chosen = {}
    if service.start_timeout != Service.start_timeout:
        chosen["start"] = service.start_timeout
    if service.stop_timeout:
        chosen["stop"] = service.stop_timeout
    return chosen


def _prune(cib: ET.Element) -> None:
    """Remove the addresses that no longer share a node with anything."""
    relations = list(edit.section(cib, "constraints").iter("rsc_colocation"))
    named = {each.get(name) for each in relations for name in ("rsc", "with-rsc")}
    named |= {guard.get("rsc") for guard in cib.iterfind(f".//rsc_location[@id='{PROXY_GUARD}']")}
    edit.erase(
        edit.section(cib, "resources"),
        lambda each: (
            is_address(each.get("id", "")) and each.tag == "primitive" and each.get("id") not in named
        ),
    )


def halt(cib: ET.Element, ids: Collection[str], before: Collection[str] = ()) -> None:
    """Stop services, and start the others only after that: both may use the same port."""
    configuration = ET.Element("configuration")
    constraints = ET.SubElement(configuration, "constraints")
    # Pacemaker ignores an order that names a resource inside a clone.
    clone_ids = [clone.attrib["id"] for clone in cib.iterfind(".//resources/clone")]
    clones = {service_of(clone_id): clone_id for clone_id in clone_ids}
    for primitive in edit.primitives(cib, ids):
        edit.set_meta(primitive, ROLE, "Stopped")
        edit.set_meta(primitive, SUSPENDED, None)
        old = primitive.get("id", "")
        for new in before:
            order_id = f"{old}.{BEFORE}.{new}"
            constraints.append(stop_before_start(order_id, clones.get(old, old), clones.get(new, new)))
    edit.put(cib, configuration)


def stop_before_start(order_id: str, first: str, then: str) -> ET.Element:
    """The order of two resources in a change that stops the first one and starts the other."""
    order = {"id": order_id, "first": first, "then": then, "kind": "Optional"}
    actions = {"first-action": "stop", "then-action": "start", "symmetrical": "false"}
    return ET.Element("rsc_order", order | actions)


def pause(cib: ET.Element, service_id: str) -> None:
    """Stop a service until put() gives it other settings."""
    for primitive in edit.primitives(cib, [service_id]):
        edit.set_meta(primitive, ROLE, "Stopped")
        edit.set_meta(primitive, PAUSED, "true")


def drop(cib: ET.Element, ids: Collection[str]) -> None:
    """Remove services with constraints, published addresses, and scores from elections of copies."""
    edit.erase(edit.section(cib, "constraints"), lambda each: _names(each, ids))
    edit.erase(
        edit.section(cib, "resources"),
        lambda each: each.tag in ("primitive", "clone") and service_of(each.get("id", "")) in ids,
    )
    _prune(cib)
    jobs.forget(cib, ids)
    scores = {f"master-{each}" for each in ids}  # crm_attribute(8), --promotion
    edit.erase(edit.section(cib, "nodes"), lambda pair: pair.get("name") in scores)
    options = edit.section(cib, "crm_config")
    for places in options.findall(f"cluster_property_set[@id='{PLACES_SET}']"):
        for pair in list(places):
            # The service that has published it is in the name, or the third word of the value.
            name, words = pair.get("name", ""), pair.get("value", "").split(" ", 2)
            owner = name.removeprefix(PLACE_PREFIX) if name.startswith(PLACE_PREFIX) else "".join(words[2:])
            if owner in ids:
                places.remove(pair)
        if not len(places):
            options.remove(places)


def _names(constraint: ET.Element, ids: Collection[str]) -> bool:
    if constraint.tag == "rsc_location" and guarded_service(constraint) in ids:
        return True
    if influence.follower(constraint) in ids or tried_service(constraint) in ids:
        return True
    return any(service_of(constraint.get(name, "")) in ids for name in _NAMING)


def restore(cib: ET.Element, before: ET.Element, ids: Collection[str]) -> None:
    """Restore services, and what refers to them, from an earlier CIB; and all addresses of services."""

    def about(element: ET.Element) -> bool:
        named = element.get("id", "")
        ours = element.tag == "primitive" and (named in ids or is_address(named))
        return ours or _names(element, ids)

    for name in ("constraints", "resources"):
        section = edit.section(cib, name)
        old = {
            each.get("id"): deepcopy(each)
            for each in edit.section(before, name)
            if any(map(about, each.iter()))
        }
        for each in [each for each in section if any(map(about, each.iter()))]:
            if each.get("id") in old:
                section[list(section).index(each)] = old.pop(each.get("id"))
            else:
                section.remove(each)
        section.extend(old.values())


def resume(cib: ET.Element, before: ET.Element, ids: Collection[str]) -> None:
    """Restore the target roles of services from an earlier CIB."""
    roles = {
        primitive.get("id", ""): edit.meta(primitive, ROLE) for primitive in edit.primitives(before, ids)
    }
    for primitive in edit.primitives(cib, roles.keys()):
        edit.set_meta(primitive, ROLE, roles[primitive.get("id", "")])
