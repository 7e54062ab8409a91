"""Specified nodes that do not run, and their descriptions."""

from collections.abc import Sequence

from .cluster import ClusterSpec
from .node import MASTER_INDEX, Node, machine_name


def absent(spec: ClusterSpec, machines: Sequence[Node]) -> list[Node]:
    """Each node of the specification that does not run, by index, as its provider last saw it.

    If the provider does not list a node, it has no id.
    """
    by_index = {node.index: node for node in machines if node.role == "node"}
    latest = [by_index.get(index) or _unlisted(index) for index in spec.indexes]
    return [node for node in latest if not node.running]


def absent_master(spec: ClusterSpec, machines: Sequence[Node]) -> Node | None:
    """The cluster's own Puppet master, if it has one that does not run."""
    if not spec.own_master:
        return None
    master = next((node for node in machines if node.role == "master"), None) or _unlisted(MASTER_INDEX)
    return None if master.running else master


def described(node: Node) -> str:
    """The state of a node that does not run: `is terminated (reclaimed by EC2: …)`."""
    if not node.id:
        return "does not exist"
    if node.reason:
        return f"is {node.state} ({node.reason})"
    return f"is {node.state}"


def _unlisted(index: int) -> Node:
    return Node(
        index=index,
        name=machine_name(index),
        address="",
        ssh_host="",
        state="terminated",
        id="",
        role="master" if index == MASTER_INDEX else "node",
    )
