"""The firewall of own hosts: a table of nftables that keeps strangers from the cluster and its services.

It closes the cluster's own ports by their numbers, and those of services by the control group of their
sockets.  The table only refuses packets.  It cannot admit what another table refuses, and it has no rule for
other programs, such as SSH.  Man page: nft(8).
"""

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from ipaddress import IPv4Network, IPv6Network, collapse_addresses, ip_network
from typing import Final, NamedTuple

from ..node.shared.contract import SERVICE_UNIT_PREFIX
from . import storage
from .adhoc.connectivity import TCP_PORT as PUPPET_PORT
from .adhoc.connectivity import UDP_PORT as COROSYNC_PORT
from .closed_ports import public_ports
from .errors import Problem, named
from .files import answers
from .files.contents import Files
from .look import Question
from .metrics import exporters
from .pacemaker.addresses import endpoint
from .result import Result
from .sirikata import clients as sirikata_clients
from .spec import direct_ports, published, routes
from .spec.cluster import ClusterSpec
from .spec.direct_ports import Range
from .spec.names import is_address
from .spec.node import Node
from .spec.service import Service, ip_of, node_port
from .templates import Script, render, script, text

TABLE: Final = "sirikata_cluster"
RULES: Final = "/etc/sirikata-cluster/firewall.nft"
LOADER: Final = "/etc/sirikata-cluster/firewall.sh"
UNIT: Final = "/etc/systemd/system/sirikata-firewall.service"


class Socket(NamedTuple):
    """A port on which one of the cluster's units waits for other machines."""

    protocol: str
    port: int
    unit: str


@dataclass(frozen=True, kw_only=True)
class State:
    """The firewall of a node.

    files            the checksums of its rules, their loader and its unit, by path
    is_active        whether the kernel has those rules, and gets them again at boot
    has_table        whether the kernel has any version of the table
    closed           the TCP ports that this table closes by their numbers
    closes_services  whether it closes all ports of services
    sockets          those that the node has now
    sources          the addresses from which this node connects to the other nodes
    """

    files: Mapping[str, str]
    is_active: bool = False
    has_table: bool = False
    closed: frozenset[int] = frozenset()
    closes_services: bool = False
    sockets: frozenset[Socket] = frozenset()
    sources: tuple[str, ...] = ()

    def is_current(self, wanted: Files) -> bool:
        return self.is_active and not answers.outdated(self.files, wanted)

    @property
    def is_present(self) -> bool:
        return bool(self.files) or self.has_table


def question(nodes: Sequence[Node]) -> Question[State]:
    """The firewall of one of those nodes."""

    def read(result: Result) -> State:
        values = answers.parse(result.out)
        return State(
            files=answers.checksums(values["file"]),
            is_active=bool(values["active"]),
            has_table=bool(values["table"]),
            closed=frozenset(map(int, re.findall("[0-9]+", " ".join(values["closed"])))),
            closes_services=bool(values["closes_services"]),
            sockets=frozenset(map(_socket, values["socket"])),
            sources=tuple(sorted(set(values["source"]))),
        )

    peers = [node.address for node in nodes]
    return Question(script("sh/units.sh", "firewall/common.sh", "firewall/look.sh", peers=peers), read)


def _socket(line: str) -> Socket:
    protocol, address, unit = line.split()
    return Socket(protocol, int(address.rpartition(":")[2]), unit)


def _unit(service: Service) -> str:
    return f"{SERVICE_UNIT_PREFIX}{service.id}.service"


def certificate_ports(spec: ClusterSpec) -> list[int]:
    """The TCP ports on every node that accept only the cluster's certificate."""
    ports = storage.member_ports(spec)
    if spec.proxies_tcp or any(service.domains for service in spec.services):
        ports.append(routes.PEERS)
    if spec.proxies_tcp:
        ports.append(routes.DATABASE_PEERS)
    return [*ports, routes.DEPOT]


def opened_ports(spec: ClusterSpec) -> list[Range]:
    """The ports at which strangers reach services directly, on any node."""
    texts = [item for service in spec.services for item in service.open_ports]
    texts += [f"{port}/tcp" for port in map(sirikata_clients.port, spec.services) if port]
    return sorted(set(direct_ports.ranges(texts)))


def _addresses(spec: ClusterSpec) -> dict[str, str]:
    """The floating address of each service that has one, by its unit."""
    addresses = {_unit(service): ip_of(service.address) for service in spec.services}
    return {unit: address for unit, address in addresses.items() if is_address(address)}


def metrics_ports(spec: ClusterSpec) -> list[int]:
    """The TCP ports of the exporters and of the proxy's metrics, which ask for no password."""
    return [routes.METRICS, *(exporter.port for exporter in exporters.wanted(spec))] if spec.metrics else []


def service_ports(spec: ClusterSpec) -> dict[int, str]:
    """The TCP ports on a node that are meant for its proxy alone, each with the id of its service.

    Clients connect directly to a service that has an address and no domain.
    """
    ssh = [host.port or 22 for host in spec.adhoc.hosts]
    public = {*ssh, *public_ports(spec)}
    opened = opened_ports(spec)
    ports = {}
    for service in spec.services:
        port = node_port(service)
        is_public = port in public or direct_ports.covers(opened, "tcp", port)
        if port and not is_public and (service.domains or not service.address):
            ports[port] = service.id
    return ports


def tcp_clients(spec: ClusterSpec, subnets: Collection[str] = ()) -> dict[int, list[str]]:
    """Each internal TCP port of all nodes, with the networks that may connect to it beside the nodes.

    `subnets` are those of the nodes, from which a database with an address accepts clients.
    """
    clients: dict[int, list[str]] = {port: [] for port in certificate_ports(spec)}
    if spec.close_ports is not False:
        clients |= {port: [] for port in service_ports(spec)}
    clients |= storage.client_ports(spec, subnets)
    clients |= {port: list(spec.metrics_clients) for port in metrics_ports(spec)}
    return clients


def udp_ports(spec: ClusterSpec) -> list[int]:
    """Corosync has a port for each link."""
    return [COROSYNC_PORT, COROSYNC_PORT + 1] if spec.link else [COROSYNC_PORT]


def rules_differ(before: ClusterSpec, after: ClusterSpec) -> bool:
    """Whether two specifications lead to other rules."""
    has_other_nodes = before.hosts != after.hosts or before.link != after.link
    has_other_offers = opened_ports(before) != opened_ports(after) or _addresses(before) != _addresses(after)
    return has_other_nodes or has_other_offers or tcp_clients(before) != tcp_clients(after)


def closing(spec: ClusterSpec, state: State) -> list[tuple[str, Socket]]:
    """The sockets of a node that strangers reach now, but not with the wanted rules.

    Each comes with the id of its service, or with `metrics`.  The sockets of a container's unit only send.
    """
    ids = {}
    if spec.close_ports is not False and not state.closes_services:
        ids = {_unit(service): service.id for service in spec.services if not service.image}
    opened = opened_ports(spec)
    found = []
    for socket in sorted(state.sockets):
        is_tcp = socket.protocol == "tcp"
        if (is_tcp and socket.port in state.closed) or direct_ports.covers(opened, *socket[:2]):
            continue
        if socket.unit in ids:
            found.append((ids[socket.unit], socket))
        elif is_tcp and socket.port in metrics_ports(spec):
            found.append(("metrics", socket))
    return found


def problems(spec: ClusterSpec) -> list[Problem]:
    """Why the ports that services open would stay closed, or would also open another service."""
    found = []
    for service in spec.services:
        if service.open_ports and spec.provider == "ec2":
            remedy = "Leave it out, and open the port there: fab ec2.security-create GROUP --open=PORT"
            text = f"does not apply on EC2, where the security group decides. {remedy}"
            found.append(Problem(service.id, "open_ports", f"{named('open_ports')} {text}"))
        opened = direct_ports.ranges(service.open_ports)
        for other in spec.services:
            for port in _private_ports(other) if opened and other.id != service.id else ():
                if direct_ports.covers(opened, "tcp", port):
                    text = f"would also open TCP {port} of {other.id}: give one of them another port"
                    found.append(Problem(service.id, "open_ports", f"{named('open_ports')} {text}"))
    return found


def _private_ports(service: Service) -> list[int]:
    """The TCP ports on its node that its keys name, and that it does not open itself."""
    if service.image:
        return []
    ports = {service.port, *published.exposed((*service.expose, endpoint(service)[1]))}
    ports |= {port for _, port in published.pairs(service.publish)}
    opened = direct_ports.ranges(service.open_ports)
    return sorted(port for port in ports if port and not direct_ports.covers(opened, "tcp", port))


def files(spec: ClusterSpec, node: Node, members: Collection[str], subnets: Collection[str]) -> Files:
    """The firewall of a node.  `members`: the addresses and networks from which nodes connect."""
    clients = tcp_clients(spec, subnets)
    if node.ssh_host == spec.puppet_master:
        clients[PUPPET_PORT] = []
    addresses = _addresses(spec)
    rules = render(
        "firewall/rules.nft.j2",
        table=TABLE,
        members=_by_family(members),
        clients={port: _by_family(networks) for port, networks in sorted(clients.items())},
        udp_ports=udp_ports(spec),
        closes_services=spec.close_ports is not False,
        opened=opened_ports(spec),
        addresses=_by_family(addresses.values()),
    )
    loader = render("firewall/load.sh.j2", table=TABLE, addressed_units=sorted(addresses))
    return {RULES: (rules, 0o644), LOADER: (loader, 0o644), UNIT: (text("firewall/firewall.service"), 0o644)}


def _by_family(networks: Iterable[str]) -> dict[str, list[str]]:
    """The networks by nftables' word for their family, without overlaps, which it would refuse."""
    parsed = [ip_network(network.partition("%")[0], strict=False) for network in networks]
    ipv4 = collapse_addresses(network for network in parsed if isinstance(network, IPv4Network))
    ipv6 = collapse_addresses(network for network in parsed if isinstance(network, IPv6Network))
    families = {"ip": list(map(str, ipv4)), "ip6": list(map(str, ipv6))}
    return {family: listed for family, listed in families.items() if listed}


def set_up_script() -> Script:
    """Installs nftables, and loads the rules.  Standard input: a tar of `files`."""
    parts = ("sh/folder.sh", "sh/replace.sh", "puppet/install.sh.j2", "firewall/common.sh")
    return script(*parts, "firewall/set-up.sh")


def remove_script() -> Script:
    """Removes the table, the rules and the unit."""
    return script("firewall/common.sh", "firewall/remove.sh")
