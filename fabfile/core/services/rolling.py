"""Rolling updates: the copies of a service get new parameters one node at a time.

Pacemaker restarts a copy when the parameters for its node change.  So each node that has to wait keeps its
parameters in a set of its own, which a rule limits to that node.  Pacemaker Explained, "Rules".
"""

import xml.etree.ElementTree as ET
from collections.abc import Collection, Mapping
from dataclasses import dataclass

from ...node.shared.contract import PAUSED
from ..errors import ClusterError
from ..pacemaker import edit
from ..pacemaker.addresses import resource_id
from ..pacemaker.cib import PREVIOUS, agent_parameters
from ..pacemaker.status import ClusterStatus, Failure, parse_status
from ..spec.agents import agent_of
from ..spec.service import Service

# The parameters of our agent, by the name of a node.
Parameters = Mapping[str, Mapping[str, str]]


def is_switched(before: Service, after: Service) -> bool:
    """Whether a change of a service's settings is watched, and undone if it fails."""
    if agent_of(before.command) or agent_of(after.command):
        return False
    if (before.copies, before.address, before.data) != (after.copies, after.address, after.data):
        return False
    return bool(after.release or after.secrets_version or (after.copies and (after.address or after.port)))


def outdated(cib: str, target: Service, nodes: Collection[str]) -> dict[str, Mapping[str, str]]:
    """The parameters of those nodes on which they differ from the target's."""
    sets = {}
    for primitive in edit.primitives(edit.parse(cib), [target.id]):
        for attributes in primitive.iterfind("instance_attributes"):
            node = attributes.get("id", "").partition(PREVIOUS)[2]
            pairs = attributes.iterfind("nvpair")
            sets[node] = {pair.get("name", ""): pair.get("value", "") for pair in pairs}

    wanted = agent_parameters(target)
    present = {node: sets.get(node, sets.get("", {})) for node in nodes}
    return {node: parameters for node, parameters in present.items() if parameters != wanted}


def unfinished(cib: str) -> set[str]:
    """The ids of the services whose switch has not reached all nodes."""
    ids = set()
    for primitive in edit.parse(cib).iter("primitive"):
        sets = [attributes.get("id", "") for attributes in primitive.iterfind("instance_attributes")]
        if edit.meta(primitive, PAUSED) or any(PREVIOUS in set_id for set_id in sets):
            ids.add(primitive.get("id", ""))
    return ids


def hold_back(cib: ET.Element, service_id: str, waiting: Parameters) -> None:
    """After change.put(), let those nodes keep their parameters."""
    if not waiting:
        return
    # Rules need a score before version 4 of the schema, and must not have one since.
    score = {"score": "0"} if cib.get("validate-with", "") < "pacemaker-4" else {}

    def rule(set_id: str, operation: str, nodes: Collection[str]) -> ET.Element:
        element = ET.Element("rule", {"id": f"{set_id}.rule", "boolean-op": "and", **score})
        for node in nodes:
            test = {"attribute": "#uname", "operation": operation, "value": node}
            ET.SubElement(element, "expression", {"id": f"{set_id}.rule.{node}", **test})
        return element

    for primitive in edit.primitives(cib, [service_id]):
        for attributes in primitive.findall("instance_attributes"):
            attributes.insert(0, rule(attributes.get("id", ""), "ne", waiting))
        for node, parameters in waiting.items():
            set_id = f"{service_id}{PREVIOUS}{node}"
            previous = edit.pairs("instance_attributes", set_id, parameters)
            previous.insert(0, rule(set_id, "eq", [node]))
            primitive.append(previous)


@dataclass(frozen=True, kw_only=True)
class Activity:
    """A service at one moment.

    starts    for each node on which it runs, a text that is different after each start
    failures  its failed operations
    holder    the node that has its address; empty if none has
    """

    status: ClusterStatus
    starts: Mapping[str, str]
    failures: frozenset[Failure]
    holder: str


def activity(xml: str, service: Service) -> Activity:
    """A service in the output of crm_mon.  Raises ClusterError if that is not the view of a quorum."""
    status = parse_status(xml)
    if not (status.quorate and status.coordinator):
        raise ClusterError("the cluster has no quorum")

    starts = {}
    running = _nodes_of(status, service.id)
    for node in ET.fromstring(xml).iterfind("node_history/node"):
        name = node.get("name", "")
        if name in running:
            path = f"resource_history[@id='{service.id}']/operation_history[@task='start']"
            starts[name] = " ".join(start.get("call", "") for start in node.iterfind(path))

    holders = _nodes_of(status, resource_id(service.address)) if service.address else []
    failures = frozenset(failure for failure in status.failures if failure.resource == service.id)
    return Activity(status=status, starts=starts, failures=failures, holder="".join(holders[:1]))


def _nodes_of(status: ClusterStatus, resource: str) -> list[str]:
    """The online nodes on which a resource has started and has not failed."""
    nodes: list[str] = []
    for instance in status.resources:
        if instance.id == resource and instance.role == "Started" and not instance.failed:
            nodes += [node for node in instance.nodes if node in status.online]
    return nodes
