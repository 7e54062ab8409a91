"""Edits of a copy of the CIB; the differences are then applied as one patch."""

import xml.etree.ElementTree as ET
from collections.abc import Callable, Collection, Iterator, Mapping
from copy import deepcopy

from ..errors import ClusterError

# Changes a CIB in place.
Edit = Callable[[ET.Element], object]


def parse(cib: str) -> ET.Element:
    """The CIB, as cibadmin prints it.  Raises ClusterError if it cannot be read."""
    try:
        return ET.fromstring(cib)
    except ET.ParseError as error:
        raise ClusterError(f"the cluster's configuration cannot be read: {error}") from error


def pairs(tag: str, own: str, values: Mapping[str, str], separator: str = ".") -> ET.Element:
    """A set of name-value pairs with that id, as the CIB has them everywhere."""
    found = ET.Element(tag, id=own)
    for name, value in values.items():
        ET.SubElement(found, "nvpair", id=f"{own}{separator}{name}", name=name, value=value)
    return found


def primitive(
    own: str,
    agent: Mapping[str, str],
    parameters: Mapping[str, str],
    operations: Mapping[str, Mapping[str, str]],
) -> ET.Element:
    """A resource with that id; `operations`: their attributes, by their names."""
    found = ET.Element("primitive", {"id": own, **agent})
    found.append(pairs("instance_attributes", f"{own}.parameters", parameters))
    listed = ET.SubElement(found, "operations")
    for name, values in operations.items():
        ET.SubElement(listed, "op", {"id": f"{own}.{name}", "name": name, **values})
    return found


def excluded(own: str, resource: str, **tests: Mapping[str, str]) -> ET.Element:
    """A constraint with that id that keeps a resource off the nodes for which one of the tests is true."""
    found = ET.Element("rsc_location", id=own, rsc=resource)
    either = {"boolean-op": "or"} if len(tests) > 1 else {}
    rule = ET.SubElement(found, "rule", {"id": f"{own}.rule", "score": "-INFINITY", **either})
    for name, test in tests.items():
        ET.SubElement(rule, "expression", {"id": f"{own}.{name}", **test})
    return found


def option_rule(cib: ET.Element, own: str) -> ET.Element:
    """A rule with that id for a set of options, which applies if all of its future expressions are true."""
    # Rules need a score before version 4 of the schema, and must not have one since.
    score = {"score": "0"} if cib.get("validate-with", "") < "pacemaker-4" else {}
    return ET.Element("rule", {"id": own, "boolean-op": "and", **score})


def section(cib: ET.Element, name: str) -> ET.Element:
    """A part of the configuration: resources, constraints, crm_config, ...; created if it is missing."""
    configuration = next(cib.iter("configuration"))
    found = configuration.find(name)
    return ET.SubElement(configuration, name) if found is None else found


def put(cib: ET.Element, configuration: ET.Element) -> None:
    """Merge a piece of configuration: elements with existing ids get additional values."""

    def merge(old: ET.Element, new: ET.Element) -> None:
        old.attrib.update(new.attrib)
        there = {(each.tag, each.get("id")): each for each in old}
        for each in new:
            if (each.tag, each.get("id")) in there:
                merge(there[each.tag, each.get("id")], each)
            else:
                old.append(deepcopy(each))

    merge(next(cib.iter("configuration")), configuration)


def erase(parent: ET.Element, gone: Callable[[ET.Element], bool]) -> None:
    """Remove each element below that one for which `gone` is true."""
    for each in list(parent):
        if gone(each):
            parent.remove(each)
        else:
            erase(each, gone)


def primitives(cib: ET.Element, ids: Collection[str]) -> Iterator[ET.Element]:
    return (each for each in section(cib, "resources").iter("primitive") if each.get("id") in ids)


def meta(resource: ET.Element, name: str) -> str | None:
    """A meta attribute of a resource, such as its `target-role`."""
    pair = resource.find(f"meta_attributes/nvpair[@name='{name}']")
    return None if pair is None else pair.get("value")


def set_meta(resource: ET.Element, name: str, value: str | None) -> None:
    """Set a meta attribute of a resource; None: remove it, so that the default applies."""
    _set(resource, "meta_attributes", f"{resource.get('id')}.meta", name, value)


def set_option(cib: ET.Element, name: str, value: str | None) -> None:
    """Set an option of the cluster, pacemaker-schedulerd(7); None: restore its default."""
    _set(section(cib, "crm_config"), "cluster_property_set", "cib-bootstrap-options", name, value)


def set_attribute(node: ET.Element, name: str, value: str | None) -> None:
    """Set a permanent attribute of a node; None: remove it."""
    _set(node, "instance_attributes", f"nodes-{node.get('id')}", name, value)


def hold(cib: ET.Element, resource: str = "", *, on: bool) -> None:
    """Switch maintenance on or off for a resource or the whole cluster.

    A resource inherits the setting of its group or clone, so that is removed there, too.
    """
    if not resource:
        set_option(cib, "maintenance-mode", "true" if on else None)
    elif on:
        for primitive in primitives(cib, [resource]):
            set_meta(primitive, "maintenance", "true")
    else:
        for each in list(section(cib, "resources").iter()):
            if each.get("id") == resource or any(p.get("id") == resource for p in each.iter("primitive")):
                set_meta(each, "maintenance", None)
                set_meta(each, "is-managed", None)


def _set(parent: ET.Element, tag: str, set_id: str, name: str, value: str | None) -> None:
    """Set a value in place, or else in the first set of its kind; None: remove it everywhere."""
    for values in parent.findall(tag):
        for pair in values.findall(f"nvpair[@name='{name}']"):
            if value is not None:
                pair.set("value", value)
                return
            values.remove(pair)
            if not len(values):
                parent.remove(values)
    if value is not None:
        found = parent.find(tag)
        values = ET.SubElement(parent, tag, id=set_id) if found is None else found
        ET.SubElement(values, "nvpair", id=f"{values.get('id')}-{name}", name=name, value=value)
