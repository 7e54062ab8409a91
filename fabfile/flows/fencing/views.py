"""The status of fencing: its devices, the nodes that they can fence, and the history."""

from collections.abc import Sequence
from dataclasses import dataclass
from xml.etree import ElementTree as ET

from ...core.errors import ClusterError
from ...core.fencing.configuration import Configured, configured
from ...core.fencing.device import OFF, ON, Answer, Fencing
from ...core.pacemaker.status import HISTORY_COMMAND, ClusterStatus, FenceEvent, events, latest
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ..facts import pacemaker
from ..pacemaker import member
from ..session import Session
from . import setup


@dataclass(frozen=True, kw_only=True)
class DeviceView:
    """A fence device: its resource, its agent, the node that monitors it, and its problem."""

    id: str
    agent: str
    node: str
    problem: str


@dataclass(frozen=True, kw_only=True)
class FencedNode:
    """A node and its fencing.

    device   that can cut its power; empty: none
    power    on, off or unknown, as the device says
    state    clean, unclean (its power must be cut before its services may start elsewhere) or unknown
    last     the last attempt to fence it
    problem  why it cannot be fenced
    """

    name: str
    index: int
    device: str
    power: str
    state: str
    last: FenceEvent | None
    problem: str


@dataclass(frozen=True, kw_only=True)
class FencingStatus:
    """Fencing of a cluster.

    requested  whether the specification enables it
    enabled    whether Pacemaker relies on it now
    """

    name: str
    requested: bool
    enabled: bool
    devices: list[DeviceView]
    nodes: list[FencedNode]
    problems: list[str]


def overview(session: Session) -> FencingStatus:
    """The devices, as every online node finds them, and each node's fencing; changes nothing."""
    nodes = session.running()
    spec = session.spec
    configuration = configured(pacemaker.cib(session, nodes))
    look = pacemaker.look(session, session.members())
    status = look.found
    fencing = setup.provided(session, nodes)
    online = [node for node in nodes if status and node.name in status.online]
    power, broken = _query_devices(session, fencing, online or nodes)
    if status and status.quorate and configuration.enabled:
        broken = _unstarted(fencing, status) | broken

    def view(index: int, name: str) -> FencedNode:
        device = fencing.device_of(name)
        return FencedNode(
            name=name,
            index=index,
            device=device.id if device else "",
            power=power.get(name, "unknown"),
            state=_state(status, name),
            last=latest(status.fence_events if status else (), name),
            problem=broken.get(device.id, "") if device else "no device can fence it",
        )

    places = {resource.id: " ".join(resource.nodes) for resource in status.resources} if status else {}
    devices = []
    for device in fencing.devices:
        place = places.get(device.resource, "")
        devices.append(
            DeviceView(id=device.id, agent=device.agent, node=place, problem=broken.get(device.id, ""))
        )
    for foreign in configuration.others:
        devices.append(DeviceView(id=foreign, agent="", node=places.get(foreign, ""), problem=""))

    problems = [*fencing.problems, *look.problems, *_off(spec, configuration, fencing)]
    remedy = f"To set it up again: fab up {spec.name}"
    for device_id, text in broken.items():
        problems.append(f"the fence device {device_id} does not work: {text}. {remedy}")

    return FencingStatus(
        name=spec.name,
        requested=spec.fencing,
        enabled=configuration.enabled and bool(configuration.devices or configuration.others),
        devices=devices,
        nodes=[view(index, name) for index, name in zip(spec.indexes, spec.node_names, strict=True)],
        problems=problems,
    )


def _query_devices(
    session: Session, fencing: Fencing, nodes: Sequence[Node]
) -> tuple[dict[str, str], dict[str, str]]:
    """The power of each node, by name, and the problems of each device, by id, as those nodes find them."""
    power = {}
    complaints: dict[str, dict[str, list[str]]] = {}
    for asker, answer in setup.ask(session, fencing, nodes, session.spec.node_names):
        if not isinstance(answer, Answer):
            continue
        if answer.target and answer.exit in (ON, OFF):
            power[answer.target] = "on" if answer.exit == ON else "off"
        elif not answer.target and answer.problem():
            texts = complaints.setdefault(answer.device.id, {})
            texts.setdefault(answer.problem(), []).append(asker)

    problems = {}
    for device, texts in complaints.items():
        problems[device] = "; ".join(setup.asked_on(text, askers) for text, askers in texts.items())
    return power, problems


def _unstarted(fencing: Fencing, status: ClusterStatus) -> dict[str, str]:
    """The problems of devices that Pacemaker has not started, by id.  Their agents may answer us, though."""
    problems = {}
    for device in fencing.devices:
        resource = status.resource(device.resource)
        if resource and resource.role == "Starting":
            problems[device.id] = "Pacemaker still waits for its start"
        elif resource and resource.failed:
            problems[device.id] = "Pacemaker's last check of it has failed"
    return problems


def _state(status: ClusterStatus | None, name: str) -> str:
    if status is None:
        return "unknown"
    return "unclean" if name in status.unclean else "clean"


def _off(spec: ClusterSpec, present: Configured, fencing: Fencing) -> list[str]:
    """The next step if fencing is off although it is possible."""
    if present.others:
        text = f"fencing is managed by devices of another tool ({', '.join(present.others)})"
        return [f"{text}. To let this tool manage it, remove those devices, then: fab up {spec.name}"]
    if present.enabled and not present.devices and spec.fencing and not fencing.problems:
        return [f"the fence device is not configured in the cluster. To configure it: fab up {spec.name}"]
    if present.enabled or fencing.problems:
        return []
    if not spec.fencing:
        return [f"fencing is off. To enable it: fab fencing.on {spec.name}"]
    return [f"fencing is not enabled yet. To enable it: fab up {spec.name}"]


def history(session: Session) -> tuple[FenceEvent, ...]:
    """Every attempt to fence a node that the members remember, the latest first."""
    xml = member.run(session, session.running(), HISTORY_COMMAND)
    try:
        return events(ET.fromstring(xml))
    except ET.ParseError as error:
        raise ClusterError(f"the fencing history cannot be read: {error}") from error
