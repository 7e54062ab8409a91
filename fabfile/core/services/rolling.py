"""Rolling updates: the copies of a service get new parameters one node at a time.

Pacemaker restarts a copy when the parameters for its node change.  So each node that has to wait keeps its
parameters in a set of its own, which a rule limits to that node.  Pacemaker Explained, "Rules".
"""

import xml.etree.ElementTree as ET
from collections.abc import Collection, Mapping
from dataclasses import dataclass, replace
from typing import NamedTuple

from ...node.shared.contract import PAUSED
from ..errors import ClusterError
from ..pacemaker import edit
from ..pacemaker.addresses import endpoint, resource_id
from ..pacemaker.cib import PREVIOUS, agent_parameters
from ..pacemaker.status import ClusterStatus, Failure, ResourceState, parse_status
from ..spec import copies
from ..spec.agents import agent_of
from ..spec.service import Service, is_worker

# The parameters of our agent, by the name of a node.
Parameters = Mapping[str, Mapping[str, str]]

_IN_PROGRESS = ("Starting", "Stopping")


def is_switched(before: Service, after: Service) -> bool:
    """Whether a change of a service's settings is watched, and undone if it fails."""
    if agent_of(before.command) or agent_of(after.command):
        return False
    if (before.address, before.data) != (after.address, after.data):
        return False
    # A new number of copies comes first, with the former settings.
    renumbered = replace(before, copies=after.copies)
    if not copies.resource(before) == copies.resource(renumbered) == copies.resource(after):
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

    def rule(set_id: str, operation: str, nodes: Collection[str]) -> ET.Element:
        element = edit.option_rule(cib, f"{set_id}.rule")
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


class Start(NamedTuple):
    """A running copy.  `call` is different after each start on that node."""

    node: str
    call: str


@dataclass(frozen=True, kw_only=True)
class Activity:
    """A service at one moment.

    starts       those of its copies that run
    in_progress  the nodes on which a copy is starting or stopping
    failures     its failed operations
    holder       the node that has its address; empty if none has
    """

    status: ClusterStatus
    starts: frozenset[Start]
    in_progress: frozenset[str]
    failures: frozenset[Failure]
    holder: str

    @property
    def nodes(self) -> set[str]:
        """The nodes on which it runs."""
        return {start.node for start in self.starts}


def restarts_in_two_turns(service: Service) -> bool:
    """Whether all other nodes follow the first one at once.  No visitor waits for a worker."""
    return is_worker(service) and not (service.address or endpoint(service)[1])


def next_turn(target: Service, waiting: Collection[str], now: Activity, *, is_first: bool) -> list[str]:
    """The nodes, among the waiting ones, whose copies restart next."""
    if restarts_in_two_turns(target) and not is_first:
        return sorted(waiting)
    # The copy with the address is the last, so that a broken release never reaches clients.
    return [min(waiting, key=lambda node: (node == now.holder, node))]


def activity(xml: str, service: Service) -> Activity:
    """A service in the output of crm_mon.  Raises ClusterError if that is not the view of a quorum."""
    status = parse_status(xml)
    if not (status.quorate and status.coordinator):
        raise ClusterError("the cluster has no quorum")

    history = ET.fromstring(xml)
    starts = set()
    for copy in _started(status, service.id):
        starts.add(Start(copy.nodes[0], _start_calls(history, copy)))
    changing = [copy for copy in status.resources if copy.id == service.id and copy.role in _IN_PROGRESS]
    holders = _started(status, resource_id(service.address)) if service.address else []
    return Activity(
        status=status,
        starts=frozenset(starts),
        in_progress=frozenset(node for copy in changing for node in copy.nodes),
        failures=frozenset(failure for failure in status.failures if failure.resource == service.id),
        holder=holders[0].nodes[0] if holders else "",
    )


def _start_calls(history: ET.Element, copy: ResourceState) -> str:
    """The numbers that a node has given to the recorded starts of a copy."""
    calls = []
    for past in history.iterfind(f"node_history/node[@name='{copy.nodes[0]}']/resource_history"):
        if copy.is_among([past.get("id", "")]):
            calls += [start.get("call", "") for start in past.iterfind("operation_history[@task='start']")]
    return " ".join(calls)


def _started(status: ClusterStatus, resource: str) -> list[ResourceState]:
    """The instances of a resource that have started and have not failed, each with one online node."""
    started = []
    for instance in status.resources:
        if instance.id == resource and instance.role == "Started" and not instance.failed:
            started += [replace(instance, nodes=(node,)) for node in instance.nodes if node in status.online]
    return started
