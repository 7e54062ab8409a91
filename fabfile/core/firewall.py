"""The firewall of own hosts: a table of nftables that keeps strangers from the cluster's internal ports.

The table only refuses packets.  It cannot admit what another table refuses, and it has no rule for other
ports, such as that of SSH.  Man page: nft(8).
"""

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from ipaddress import collapse_addresses, ip_network
from typing import Final

from . import storage
from .adhoc.connectivity import TCP_PORT as PUPPET_PORT
from .adhoc.connectivity import UDP_PORT as COROSYNC_PORT
from .closed_ports import public_ports
from .files import answers
from .files.contents import Files
from .look import Question
from .metrics import exporters
from .releases import manifest
from .result import Result
from .spec import routes
from .spec.cluster import ClusterSpec
from .spec.node import Node
from .spec.service import node_port
from .templates import Script, render, script, text

TABLE: Final = "sirikata_cluster"
RULES: Final = "/etc/sirikata-cluster/firewall.nft"
UNIT: Final = "/etc/systemd/system/sirikata-firewall.service"


@dataclass(frozen=True, kw_only=True)
class State:
    """The firewall of a node.

    files      the checksums of its rules and its unit, by path
    is_active  whether the kernel has those rules, and gets them again at boot
    has_table  whether the kernel has any version of the table
    sources    the addresses from which this node connects to the other nodes
    """

    files: Mapping[str, str]
    is_active: bool = False
    has_table: bool = False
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
            sources=tuple(sorted(set(values["source"]))),
        )

    peers = [node.address for node in nodes]
    return Question(script("sh/units.sh", "firewall/common.sh", "firewall/look.sh", peers=peers), read)


def certificate_ports(spec: ClusterSpec) -> list[int]:
    """The TCP ports on every node that accept only the cluster's certificate."""
    ports = storage.member_ports(spec)
    if spec.proxies_tcp or any(service.domains for service in spec.services):
        ports.append(routes.PEERS)
    if spec.proxies_tcp:
        ports.append(routes.DATABASE_PEERS)
    if routes.PEERS in ports or manifest.is_needed(spec):
        ports.append(routes.DEPOT)
    return ports


def service_ports(spec: ClusterSpec) -> dict[int, str]:
    """The TCP ports on a node that are meant for its proxy alone, each with the id of its service.

    Clients connect directly to a service that has an address and no domain.
    """
    ssh = [host.port or 22 for host in spec.adhoc.hosts]
    public = {*ssh, *public_ports(spec)}
    ports = {}
    for service in spec.services:
        port = node_port(service)
        if port and port not in public and (service.domains or not service.address):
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
    # Without clients, exporters listen only on private addresses, and anyone there may read them.
    if spec.metrics and spec.metrics_clients:
        for port in (routes.METRICS, *(exporter.port for exporter in exporters.wanted(spec))):
            clients[port] = list(spec.metrics_clients)
    return clients


def udp_ports(spec: ClusterSpec) -> list[int]:
    """Corosync has a port for each link."""
    return [COROSYNC_PORT, COROSYNC_PORT + 1] if spec.link else [COROSYNC_PORT]


def rules_differ(before: ClusterSpec, after: ClusterSpec) -> bool:
    """Whether two specifications lead to other rules."""
    has_other_nodes = before.hosts != after.hosts or before.link != after.link
    return has_other_nodes or tcp_clients(before) != tcp_clients(after)


def files(spec: ClusterSpec, node: Node, members: Collection[str], subnets: Collection[str]) -> Files:
    """The rules and the unit of a node.  `members`: the addresses and networks from which nodes connect."""
    clients = tcp_clients(spec, subnets)
    if node.ssh_host == spec.puppet_master:
        clients[PUPPET_PORT] = []
    rules = render(
        "firewall/rules.nft.j2",
        table=TABLE,
        members=_by_family(members),
        clients={port: _by_family(networks) for port, networks in sorted(clients.items())},
        udp_ports=udp_ports(spec),
    )
    return {RULES: (rules, 0o644), UNIT: (text("firewall/firewall.service"), 0o644)}


def _by_family(networks: Iterable[str]) -> dict[str, list[str]]:
    """The networks by nftables' word for their family, without overlaps, which it would refuse."""
    parsed = [ip_network(network.partition("%")[0], strict=False) for network in networks]
    ipv4 = collapse_addresses(network for network in parsed if network.version == 4)
    ipv6 = collapse_addresses(network for network in parsed if network.version == 6)
    families = {"ip": list(map(str, ipv4)), "ip6": list(map(str, ipv6))}
    return {family: listed for family, listed in families.items() if listed}


def set_up_script() -> Script:
    """Installs nftables, and loads the rules.  Standard input: a tar of `files`."""
    parts = ("sh/folder.sh", "sh/replace.sh", "puppet/install.sh.j2", "firewall/common.sh")
    return script(*parts, "firewall/set-up.sh")


def remove_script() -> Script:
    """Removes the table, the rules and the unit."""
    return script("firewall/common.sh", "firewall/remove.sh")
