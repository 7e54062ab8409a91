"""The proxy's moving address in Pacemaker's configuration."""

import xml.etree.ElementTree as ET
from collections.abc import Sequence

from ...node.shared.contract import PROXY_DOWN
from ..pacemaker import addresses, edit
from ..pacemaker.addresses import Agent
from ..pacemaker.constraints import PROXY_GUARD
from ..spec.cluster import ClusterSpec
from ..spec.proxy import NONE
from ..spec.routes import Route
from ..spec.service_checks import AUTO


def wanted(spec: ClusterSpec, routes: Sequence[Route]) -> str:
    """The address of the proxy; AUTO if none was chosen yet; empty if it is to have none."""
    address = spec.proxy_address or (AUTO if spec.provider == "local" else NONE)
    if not routes or address == NONE:
        return ""
    return spec.proxy_ip or AUTO if address == AUTO else address


def configured(cib: str) -> str:
    """The id of the address resource that the proxy has; empty if it has none."""
    root = edit.parse(cib)
    guard = root.find(f".//rsc_location[@id='{PROXY_GUARD}']")
    resource = "" if guard is None else guard.get("rsc", "")
    return resource if list(edit.primitives(root, [resource])) else ""


def put(cib: ET.Element, address: str, agent: Agent) -> None:
    """Let the proxy have that address, and no other; none if it is empty."""
    constraints = edit.section(cib, "constraints")
    resources = edit.section(cib, "resources")
    for guard in constraints.findall(f"rsc_location[@id='{PROXY_GUARD}']"):
        constraints.remove(guard)
        for primitive in list(edit.primitives(cib, [guard.get("rsc", "")])):
            resources.remove(primitive)
    if address:
        resources.append(addresses.resource(address, agent))
        is_down = {"attribute": PROXY_DOWN, "operation": "defined"}
        constraints.append(edit.excluded(PROXY_GUARD, addresses.resource_id(address), down=is_down))
