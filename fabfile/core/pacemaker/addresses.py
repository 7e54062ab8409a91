"""Addresses that follow services: a resource for each, which its services share a node with.

An address has no order with its services, so that both start at once; only a service that binds to it starts
after it.  If the process ends, the address stays.
"""

import xml.etree.ElementTree as ET
from collections.abc import Mapping
from dataclasses import dataclass, field

from ...node.shared.contract import ADDRESS_PREFIX
from ..spec import references
from ..spec.placeholders import used
from ..spec.routes import is_wildcard, routes_of
from ..spec.service import Service, ip_of
from ..spec.service_checks import AUTO
from ..spec.service_options import OPTIONS
from . import edit

_TEXTS = [
    name for name, field in OPTIONS.items() if field.type is str and name != "address" and not field.meta
]


@dataclass(frozen=True)
class Agent:
    """The resource agent that moves addresses.

    start       seconds that a start may take
    look        the script of templates/ that prints how a node sees addresses
    parameters  of the agent, beside those of IPaddr2
    """

    vendor: str
    type: str
    start: int
    look: str
    parameters: Mapping[str, str] = field(default_factory=dict)


# In an ordinary network: the node that gets an address says so by ARP.
IPADDR2 = Agent("heartbeat", "IPaddr2", 20, "services/addresses.sh")
# The same, and the node that loses an address resets its connections.
RESETTING = Agent("sirikata", "address", 20, "services/addresses.sh")


def resource_id(address: str) -> str:
    return ADDRESS_PREFIX + ip_of(address).replace(":", "-")


def is_address(resource: str) -> bool:
    """Whether the resource of that id is an address of services."""
    return resource.startswith(ADDRESS_PREFIX)


def resource(address: str, agent: Agent) -> ET.Element:
    ip, _, length = address.partition("/")
    values = {"ip": ip, "cidr_netmask": length, **agent.parameters}
    return edit.primitive(
        resource_id(address),
        {"class": "ocf", "provider": agent.vendor, "type": agent.type},
        {name: value for name, value in values.items() if value},
        {
            "start": {"interval": "0s", "timeout": f"{agent.start}s"},
            "stop": {"interval": "0s", "timeout": "20s"},
            "monitor": {"interval": "10s", "timeout": "20s"},
        },
    )


def address_of(primitive: ET.Element) -> str:
    pairs = primitive.iterfind("instance_attributes/nvpair")
    values = {pair.get("name"): pair.get("value", "") for pair in pairs}
    length = values.get("cidr_netmask", "")
    return f"{values.get('ip', '')}{length and f'/{length}'}"


def binds(service: Service) -> bool:
    """Whether a service can start only where its address is."""
    texts = [getattr(service, name) for name in _TEXTS]
    if any("ADDRESS" in used(text) for text in texts):
        return True
    if any("node.ip" in references.used(value) for _, value in service.env_from):
        return True
    ip = ip_of(service.address)
    return ip != AUTO and any(ip in text for text in (*texts, *dict(service.env).values()))


def endpoint(service: Service) -> tuple[str, str]:
    """The scheme of a service's URL and its port, as far as its probes tell: ("http://", "8080")."""
    if service.port:
        return "http://", str(service.port)
    for probe in (service.health, service.ready):
        if probe.startswith("http://"):
            host = probe.removeprefix("http://").partition("/")[0]
            return "http://", host.rpartition("]")[2].partition(":")[2] or "80"
        if probe.startswith("tcp:"):
            return "", probe.rpartition(":")[2]
    return "", ""


def reached(service: Service) -> str:
    """Where clients find a service, as far as its probes tell: http://198.18.1.100:8080; empty: nowhere."""
    if routes := routes_of([service]):
        first_name = min(routes, key=lambda route: is_wildcard(route.name))
        return f"https://{first_name}"
    return at_own_address(service)


def at_own_address(service: Service) -> str:
    """Where clients find a service at the address that follows it; empty if it has none."""
    if not service.address:
        return ""
    scheme, port = endpoint(service)
    return f"{scheme}{bracketed(ip_of(service.address))}{port and f':{port}'}"


def bracketed(ip: str) -> str:
    """An address as URLs contain it."""
    return f"[{ip}]" if ":" in ip else ip
