"""Fencing in Pacemaker's configuration, the CIB: the devices and the options that go with them.

Sources: "Fencing" in Pacemaker Explained; pacemaker-fenced(7), pacemaker-schedulerd(7),
pacemaker-controld(7).
"""

import xml.etree.ElementTree as ET
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import takewhile

from ..pacemaker import edit
from ..pacemaker.foreign import DEVICES, is_own_device
from ..pacemaker.formation import UNFENCED
from ..pacemaker.status import ClusterStatus
from ..spec.cluster import ClusterSpec
from .device import Fencing
from .metadata import DERIVED

_PRIORITY = "rsc_defaults-options-priority"


@dataclass(frozen=True, kw_only=True)
class Configured:
    """The fencing configuration in a CIB.

    devices     each of ours and its constraint, by their ids, as their elements and these' attributes
    others      the ids of other tools' fencing devices
    properties  those of UNFENCED that are set, by name
    priority    whether every resource has a priority, as `priority-fencing-delay` needs it
    """

    devices: Mapping[str, frozenset[tuple[str, frozenset[tuple[str, str]]]]]
    others: tuple[str, ...]
    properties: Mapping[str, str]
    priority: bool

    @property
    def enabled(self) -> bool:
        """Whether fencing is on in Pacemaker; that is its default."""
        return self.properties.get("stonith-enabled", "true") in ("true", "1", "yes", "on", "y")


def fenced_properties(fencing: Fencing, size: int) -> dict[str, str]:
    """The options of a cluster of that many nodes with fencing."""
    # Two nodes that lose each other may both have quorum: the one that runs more services fences first.  It
    # gets twice the other head start, so that it decides (Pacemaker Explained, `priority-fencing-delay`).
    delay = max(1, 2 * fencing.head_start) if fencing.races(size) else 0
    return {
        "stonith-enabled": "true",
        "dc-deadtime": f"{fencing.deadtime}s",
        "priority-fencing-delay": f"{delay}s",
        # After ten failed attempts to fence a node, within 20 s, Pacemaker pauses until its next recheck.
        "cluster-recheck-interval": "60s",
    }


def fencing_xml(fencing: Fencing, nodes: Sequence[str]) -> ET.Element:
    """The devices and their constraints as one piece of configuration, for the nodes of those names."""
    configuration = ET.Element("configuration")
    resources = ET.SubElement(configuration, "resources")
    constraints = ET.SubElement(configuration, "constraints")
    racing = fencing.races(len(nodes))
    for device in fencing.devices:
        own, answer = device.resource, f"{device.answer_timeout}s"
        values = dict(device.parameters)
        if named := [f"{name}:{target}" for name, target in device.targets.items() if target]:
            values["pcmk_host_map"] = ";".join(named)
        else:
            values |= {"pcmk_host_list": ",".join(device.targets), "pcmk_host_check": "static-list"}
        values |= {f"pcmk_{action}_timeout": f"{device.timeout}s" for action in ("off", "on", "reboot")}
        values |= {f"pcmk_{action}_timeout": answer for action in ("monitor", "status", "list")}
        if racing and fencing.head_start:
            # The first node gets the head start.  Pacemaker takes the first name that is a prefix of the
            # node's name (get_action_delay_base() in its fencer), so node10 has to stand before node1.
            alike = sorted(
                (name for name in device.targets if name.startswith(nodes[0])), key=len, reverse=True
            )
            delays = [f"{name}:{fencing.head_start if name == nodes[0] else 0}s" for name in alike]
            values |= {"pcmk_delay_base": ";".join(delays)} if delays else {}
        operations = {
            "monitor": {"interval": "60s", "timeout": answer},
            "start": {"interval": "0s", "timeout": answer},
        }
        agent = {"class": "stonith", "type": device.agent}
        resources.append(edit.primitive(own, agent, values, operations))
        if len(fencing.devices) > 1 and len(device.targets) == 1:
            # A node cuts its own power only if no other node can: it could not report the result.
            away = {"id": f"{own}.location", "rsc": own, "score": "-INFINITY", "node": min(device.targets)}
            ET.SubElement(constraints, "rsc_location", away)
    if racing:
        priority = edit.pairs("meta_attributes", "rsc_defaults-options", {"priority": "1"}, "-")
        ET.SubElement(configuration, "rsc_defaults").append(priority)
    return configuration


def configured(cib: str | ET.Element) -> Configured:
    """The fencing configuration in a CIB.  Raises ClusterError if it cannot be read."""
    root = edit.parse(cib) if isinstance(cib, str) else cib
    devices = root.findall(".//resources//primitive[@class='stonith']")
    pairs = root.iterfind(".//crm_config/cluster_property_set/nvpair")
    properties = {pair.get("name", ""): pair.get("value", "") for pair in pairs}
    return Configured(
        devices={
            each.get("id", ""): frozenset((part.tag, frozenset(part.items())) for part in each.iter())
            for each in (*devices, *root.iterfind(".//rsc_location"))
            if is_own_device(each)
        },
        others=tuple(device.get("id", "") for device in devices if not is_own_device(device)),
        properties={name: properties[name] for name in UNFENCED if name in properties},
        priority=root.find(f".//rsc_defaults//nvpair[@id='{_PRIORITY}']") is not None,
    )


def wanted(fencing: Fencing, nodes: Sequence[str]) -> Configured:
    """The fencing configuration with these devices for the nodes of those names, and fencing on."""
    return replace(configured(fencing_xml(fencing, nodes)), properties=fenced_properties(fencing, len(nodes)))


def has(found: Configured, fencing: Fencing, nodes: Sequence[str]) -> bool:
    """Whether that is the configuration, apart from the parameters that follow from agents' meta-data."""
    complete = wanted(fencing, nodes)
    if (found.properties, found.priority) != (complete.properties, complete.priority):
        return False
    if found.devices.keys() != complete.devices.keys():
        return False
    for device in fencing.devices:
        # Our own agents need no meta-data.
        derived = () if device.agent.startswith("fence_sirikata_") else DERIVED
        if _parameters(found, device.resource, derived) != _parameters(complete, device.resource, derived):
            return False
    return True


def _parameters(fencing: Configured, resource: str, without: Collection[str]) -> dict[str, str]:
    pairs = [dict(attributes) for tag, attributes in fencing.devices[resource] if tag == "nvpair"]
    return {pair["name"]: pair.get("value", "") for pair in pairs if pair["name"] not in without}


def outdated(found: Configured, complete: Configured, nodes: Collection[str]) -> list[str]:
    """The resource ids of devices that are for one of those nodes alone, and not as in `complete`."""
    own = sorted(f"{DEVICES}.{name}" for name in nodes)
    return [each for each in own if found.devices.get(each) not in (None, complete.devices.get(each))]


def configure(cib: ET.Element, fencing: Fencing, nodes: Sequence[str], properties: Mapping[str, str]) -> None:
    """Replace this tool's devices by these for the nodes of those names, and set these options."""
    for name in ("constraints", "resources"):
        edit.erase(edit.section(cib, name), is_own_device)
    if not fencing.races(len(nodes)):
        edit.erase(edit.section(cib, "rsc_defaults"), lambda pair: pair.get("id") == _PRIORITY)
    edit.put(cib, fencing_xml(fencing, nodes))
    for name, value in properties.items():
        edit.set_option(cib, name, value)


def in_force(found: ClusterStatus) -> bool | None:
    """Whether a lost node would be fenced; None until a device has answered.  Without quorum none runs."""
    if not found.fenced:
        return False
    if found.working or not found.quorate:
        return True
    return None if found.untried else False


def can_fence(spec: ClusterSpec) -> bool:
    """Whether fencing is wanted, and every node has a device."""
    has_devices = {
        "local": True,
        "ec2": bool(spec.ec2.instance_profile),
        "adhoc": all(host.fence for host in spec.adhoc.hosts),
    }
    return spec.fencing and has_devices[spec.provider]


def lacks_devices(spec: ClusterSpec) -> bool:
    """Whether it consists of own hosts none of which has a fence device, as rented ones."""
    return spec.provider == "adhoc" and not any(host.fence for host in spec.adhoc.hosts)


def fencing_problems(spec: ClusterSpec, found: ClusterStatus) -> list[str]:
    """The problems that keep the cluster from surviving a failure, each with the next step."""
    name, problems = spec.name, [_unclean(spec, found, node) for node in found.unclean]
    if found.unclean and not found.quorate:
        lost = ", ".join(found.unclean)
        problems = [
            f"the state of {lost} is unknown, and without quorum no services are started: fab up {name}"
        ]
    if found.fencing and not spec.fencing:
        problems.append(
            "fencing is still on, although it was disabled. To disable it: fab fencing.off"
            f" {name}; to keep it: fab fencing.on {name}"
        )
    elif spec.fencing and not found.fenced and not lacks_devices(spec):
        problems.append(f"fencing is off, so failovers are slower. To see why: fab fencing.status {name}")
    if not (spec.fencing and found.fenced and found.quorate):
        return problems
    step = f"To see why: fab fencing.status {name}; to try again: fab up {name}"
    for device in sorted(found.untried):
        text = f"the fence device {device.removeprefix('_')} is starting, and has not answered yet"
        problems.append(f"{text}. If that takes long: fab fencing.status {name}")
    if not (found.working or found.untried):
        text = "no fence device works now, so no services are recovered after a failure"
        return [*problems, f"{text}. {step}"]
    for device in dict.fromkeys(
        each.id for each in found.devices if each.id not in found.working | found.untried
    ):
        # The device of a single node runs on another node: without one it cannot run, and is not needed.
        target = device.partition(f"{DEVICES}.")[2]
        if set(found.online) != {target}:
            loss = f", so no services are recovered if {target} fails" if target else ""
            problems.append(f"the fence device {device.removeprefix('_')} does not work now{loss}. {step}")
    return problems


def _unclean(spec: ClusterSpec, found: ClusterStatus, name: str) -> str:
    """Why the services of a lost node have not been started elsewhere."""
    if not found.fencing:
        return f"{name} is lost, and its services may still run there"
    text = f"{name} is lost and must be fenced before its services may start elsewhere"
    past = (event for event in found.fence_events if event.target == name)
    since = takewhile(lambda event: event.status != "success", past)
    failed = next((event for event in since if event.status == "failed"), None)
    if failed is None:
        return f"{text}. This is in progress; if it takes long: fab fencing.status {spec.name}"
    return (
        f"{text}. The last attempt, at {failed.when} UTC, failed. To see why: fab fencing.status {spec.name};"
        f" if {name} is certainly off: fab fencing.confirm {spec.name} {name.removeprefix('node')}"
    )
