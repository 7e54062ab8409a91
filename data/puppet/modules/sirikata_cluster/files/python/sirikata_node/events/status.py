"""Pacemaker's status, from the XML of crm_mon(8)."""

import os
import re
from dataclasses import dataclass, field, replace
from datetime import datetime, timezone
from xml.etree import ElementTree
from xml.etree.ElementTree import Element

from ..commands import one_line, run

_TIMEOUT = 5  # seconds
_RUNNING = ("Started", "Promoted", "Unpromoted")
# OCF_ERR_INSTALLED.  A node that lacks a release refuses a start with it, and then fetches the release.
_NOT_INSTALLED = "5"
_NEVER = -1000000  # a score of -INFINITY


@dataclass(frozen=True)
class Node:
    """A node.

    joining  it is a member of Corosync, but the coordinator has not admitted it yet
    clean    if it is offline: it has shut down in due form
    held     it is in standby, or is shutting down
    """

    online: bool = True
    joining: bool = False
    clean: bool = False
    held: bool = False


@dataclass(frozen=True)
class Resource:
    """A resource with all of its copies.

    kind      service, copies, promotable, database, address or device
    nodes     where it runs; of a database or a promotable service, only the primary
    wanted    Pacemaker manages it, and it is supposed to run
    starting  a start or a promotion is in progress
    unready   why its probe `ready` fails, by the nodes on which it does: service/readiness.py
    banned    the nodes on which constraints forbid it
    needs     the resources that it starts after, or shares a node with; read only while a node is away
    """

    kind: str = "service"
    nodes: tuple[str, ...] = ()
    wanted: bool = True
    starting: bool = False
    unready: dict[str, str] = field(default_factory=dict)
    banned: frozenset[str] = frozenset()
    needs: frozenset[str] = frozenset()


@dataclass(frozen=True)
class Failure:
    """A failed operation; `key` tells it from earlier ones, and `call` is its number on that node."""

    key: str
    resource: str
    node: str
    reason: str
    operation: str = ""
    call: str = ""


@dataclass(frozen=True)
class Fencing:
    """An attempt to fence a node.

    result     success, failed or pending
    time       of its end, in seconds since 1970
    requested  by a person, and not by Pacemaker
    """

    node: str
    result: str
    time: float = 0
    requested: bool = False


@dataclass(frozen=True)
class Status:
    """The cluster; `coordinator` is empty during an election, when the rest is not reliable."""

    nodes: dict[str, Node]
    resources: dict[str, Resource]
    coordinator: str
    quorate: bool = True
    fencing: bool = True
    failures: tuple[Failure, ...] = ()
    fencings: tuple[Fencing, ...] = ()


def read() -> Status | None:
    """The status; None if Pacemaker does not answer on this node."""
    environment = {"PATH": os.environ.get("PATH", os.defpath), "TZ": "UTC0", "LC_ALL": "C"}
    result = run("crm_mon", "--output-as=xml", timeout=_TIMEOUT, env=environment)
    status = parse(result.out) if result.ok else None
    if status is None or not _waits_for_a_node(status):
        return status
    constraints = run("cibadmin", "--query", "--scope=constraints", timeout=_TIMEOUT, env=environment)
    return with_needs(status, constraints.out)


def _waits_for_a_node(status: Status) -> bool:
    is_away = any(node.held or not node.online for node in status.nodes.values())
    stopped = [resource for resource in status.resources.values() if resource.wanted and not resource.nodes]
    return is_away and any(resource.banned for resource in stopped)


def with_needs(status: Status, constraints: str) -> Status:
    """The status with the relations in the XML of the CIB's constraints; unchanged if that is damaged."""
    try:
        root = ElementTree.fromstring(constraints)
    except ElementTree.ParseError:
        return status
    pairs = []
    for order in root.iter("rsc_order"):
        if order.get("kind", "Mandatory") == "Mandatory":
            pairs.append((order.get("then", ""), order.get("first", "")))
    for colocation in root.iter("rsc_colocation"):
        if colocation.get("score") == "INFINITY":
            pairs.append((colocation.get("rsc", ""), colocation.get("with-rsc", "")))

    resources = dict(status.resources)
    for dependent, needed in pairs:
        name = _without_clone(dependent)
        if name in resources:
            resources[name] = replace(resources[name], needs=resources[name].needs | {_without_clone(needed)})
    return replace(status, resources=resources)


def parse(xml: str) -> Status | None:
    """The output of crm_mon; None if it has no status."""
    try:
        root = ElementTree.fromstring(xml)
    except ElementTree.ParseError:
        return None
    coordinator = root.find("summary/current_dc")
    options = root.find("summary/cluster_options")
    if coordinator is None or options is None:
        return None

    members = [node for node in root.iterfind("nodes/node") if node.get("type") != "remote"]
    present = set()
    for node in root.iterfind("nodes/node"):
        if _yes(node, "online") and not _yes(node, "unclean"):
            present.add(node.get("name", ""))

    copies: dict[str, list[Element]] = {}
    kinds = {}
    for top in root.iterfind("resources/*"):
        for element in top.iter("resource"):
            name = _without_instance(element.get("id", ""))
            if not _yes(element, "orphaned"):
                copies.setdefault(name, []).append(element)
                kinds[name] = _kind(top, element)

    attributes = _attributes(root)
    bans = _bans(root)
    resources = {}
    for name, elements in copies.items():
        resource = _resource(kinds[name], elements, present, options)
        reasons = attributes.get(f"sirikata-unready-{name}", {})
        unready = {node: reasons[node] for node in resource.nodes if node in reasons}
        resources[name] = replace(resource, unready=unready, banned=frozenset(bans.get(name, ())))

    failures = [failure for failure in root.iterfind("failures/failure") if _counts(failure)]
    return Status(
        nodes={node.get("name", ""): _node(node) for node in members},
        resources=resources,
        coordinator=coordinator.get("name", "") if _yes(coordinator, "present") else "",
        quorate=_yes(coordinator, "with_quorum"),
        fencing=_yes(options, "stonith-enabled"),
        failures=tuple(map(_failure, failures)),
        fencings=tuple(map(_fencing, root.iterfind("fence_history/fence_event[@action!='on']"))),
    )


def _yes(element: Element, name: str) -> bool:
    return element.get(name) == "true"


def _without_instance(resource: str) -> str:
    return re.sub(r":\d+$", "", resource)


def _without_clone(resource: str) -> str:
    """Constraints name the clone of a service with copies: fabfile/core/pacemaker/constraints.py."""
    return resource.removesuffix(".copies")


def _bans(root: Element) -> dict[str, list[str]]:
    """The nodes on which a resource must not run, by its name."""
    bans: dict[str, list[str]] = {}
    for ban in root.iterfind("bans/ban"):
        if int(ban.get("weight", "0")) <= _NEVER:
            bans.setdefault(_without_clone(ban.get("resource", "")), []).append(ban.get("node", ""))
    return bans


def _node(element: Element) -> Node:
    is_unclean = _yes(element, "unclean")
    is_joining = _yes(element, "pending") and not is_unclean
    return Node(
        online=_yes(element, "online") and not is_unclean and not is_joining,
        joining=is_joining,
        clean=not (is_unclean or is_joining or _yes(element, "expected_up")),
        held=_yes(element, "shutdown") or (_yes(element, "standby") and not is_joining),
    )


def _kind(top: Element, element: Element) -> str:
    agent = element.get("resource_agent", "")
    if agent.startswith("stonith:"):
        return "device"
    if element.get("id", "").startswith("address."):
        return "address"
    if _yes(top, "multi_state"):
        return "database" if agent.endswith(("sirikata:patroni", "sirikata:postgresql")) else "promotable"
    return "service" if top.tag in ("resource", "group") else "copies"


def _attributes(root: Element) -> dict[str, dict[str, str]]:
    """The values of the node attributes, by name and node."""
    attributes: dict[str, dict[str, str]] = {}
    for node in root.iterfind("node_attributes/node"):
        for attribute in node.iterfind("attribute"):
            values = attributes.setdefault(attribute.get("name", ""), {})
            values[node.get("name", "")] = attribute.get("value", "")
    return attributes


def _resource(kind: str, copies: list[Element], present: set[str], options: Element) -> Resource:
    roles = ("Promoted",) if kind in ("database", "promotable") else _RUNNING
    nodes = []
    for copy in copies:
        is_changing = copy.get("pending", "") in ("Starting", "Stopping", "Promoting", "Demoting")
        if copy.get("role") in roles and not _yes(copy, "failed") and not is_changing:
            nodes += [node.get("name", "") for node in copy.iterfind("node")]

    is_halted = _yes(options, "stop-all-resources") or copies[0].get("target_role", "").lower() == "stopped"
    # A resource that could not be stopped is unmanaged, too, although nobody has asked for that.
    is_managed = any(_yes(copy, "managed") or _yes(copy, "blocked") for copy in copies)
    is_needed = kind != "device" or _yes(options, "stonith-enabled")
    return Resource(
        kind=kind,
        nodes=tuple(sorted(present.intersection(nodes))),
        wanted=is_managed and is_needed and not is_halted,
        starting=any(copy.get("pending") in ("Starting", "Promoting") for copy in copies),
    )


def _counts(failure: Element) -> bool:
    return failure.get("exitcode") != _NOT_INSTALLED


def _failure(element: Element) -> Failure:
    # web_monitor_10000: the resource's id may itself contain underscores.
    resource = element.get("op_key", "").rsplit("_", 2)[0]
    key = " ".join(element.get(name, "") for name in ("op_key", "node", "call", "last-rc-change"))
    reason = element.get("exitreason") or f"{element.get('task')}: {element.get('exitstatus')}"
    if element.get("task") == "asyncmon":  # service-ended has reported it, and cannot give a reason
        reason = "its process ended"
    return Failure(
        key=key,
        resource=_without_instance(resource),
        node=element.get("node", ""),
        reason=one_line(reason)[:200],
        operation=element.get("task", ""),
        call=element.get("call", ""),
    )


def _fencing(element: Element) -> Fencing:
    time = 0.0
    if match := re.match(r"(\d+-\d+-\d+ \d+:\d+:\d+)(\.\d+)?", element.get("completed", "")):
        moment = datetime.fromisoformat(match[1]).replace(tzinfo=timezone.utc)
        time = moment.timestamp() + float(match[2] or 0)
    is_requested = not element.get("client", "").startswith("pacemaker-controld")
    return Fencing(element.get("target", ""), element.get("status", ""), time, is_requested)
