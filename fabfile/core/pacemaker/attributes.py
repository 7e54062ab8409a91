"""Capabilities of nodes in the CIB.

Each is a permanent attribute of the node, so that a rule can keep a service off the nodes without it:
constraints.py.  "Node Attributes" in Pacemaker Explained.
"""

import xml.etree.ElementTree as ET
from collections.abc import Mapping
from dataclasses import replace

from ..preview import Step
from ..spec.capabilities import capabilities, with_type
from ..spec.cluster import ClusterSpec
from ..spec.node import node_name
from . import edit
from .constraints import ATTRIBUTE

# Capabilities by the name of their node.
Capabilities = Mapping[str, frozenset[str]]


def parse_capabilities(cib: str) -> Capabilities:
    """The capabilities of each node in the CIB, as cibadmin prints it."""
    return {node.get("uname", ""): _of(node) for node in ET.fromstring(cib).iterfind(".//nodes/node")}


def _of(node: ET.Element) -> frozenset[str]:
    return frozenset(
        pair.get("name", "").removeprefix(ATTRIBUTE)
        for pair in node.iterfind("instance_attributes/nvpair")
        if pair.get("name", "").startswith(ATTRIBUTE) and pair.get("value") == "true"
    )


def types_in(found: Capabilities, spec: ClusterSpec) -> tuple[str, ...]:
    """The types of the cluster's nodes, by index, according to Pacemaker's configuration."""
    spec = replace(spec, types=())
    for index in spec.indexes:
        words = found.get(node_name(index), frozenset()).difference(capabilities(spec, index))
        for word in sorted(words)[:1]:
            spec = with_type(spec, index, word)
    return spec.types


def set_capabilities(cib: ET.Element, wanted: Capabilities) -> None:
    """Set the nodes' capabilities to those in `wanted`; nodes that the CIB lacks are ignored."""
    for node in edit.section(cib, "nodes"):
        name = node.get("uname", "")
        for _, word, gained in differences(wanted, {name: _of(node)} if name in wanted else {}):
            edit.set_attribute(node, f"{ATTRIBUTE}{word}", "true" if gained else None)


def differences(wanted: Capabilities, present: Capabilities) -> list[tuple[str, str, bool]]:
    """The changes of set_capabilities(): each node, capability, and whether the node gains it."""
    return [
        (name, word, word not in has)
        for name, has in present.items()
        for word in sorted(has ^ wanted.get(name, frozenset()), key=lambda word: (word in has, word))
    ]


def steps(wanted: Capabilities, present: Capabilities) -> list[Step]:
    """The same as steps of a dry run."""
    return [
        Step(name, f"{'get' if gained else 'lose'} the capability {word}")
        for name, word, gained in differences(wanted, present)
    ]
