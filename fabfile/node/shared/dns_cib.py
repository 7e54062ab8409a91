"""What the CIB says about DNS."""

import xml.etree.ElementTree as ET
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field

RESOURCE = "dns.records"
# Attributes that a node loses when it leaves the cluster.
WITHDRAWN = "sirikata-dns-withdrawn"
ADDRESS = "sirikata-dns-address"


@dataclass(frozen=True, order=True)
class Host:
    """A node with a fixed `address` in the cluster, and one for visitors.  `second` has the other family."""

    name: str
    address: str
    public: str
    second: str = ""

    @property
    def for_visitors(self) -> tuple[str, ...]:
        return (self.public, self.second) if self.second else (self.public,)


@dataclass(frozen=True, kw_only=True)
class Parameters:
    """The parameters of the resource.  They are in the CIB, so that a returning node has the current ones.

    account  the SHA-256 of the nodes' file with the provider and the token; empty without a resource
    hosts    none on EC2, where each node announces its ADDRESS
    """

    account: str = ""
    names: tuple[str, ...] = ()
    hosts: tuple[Host, ...] = ()

    def texts(self) -> dict[str, str]:
        hosts = [f"{host.name},{host.address},{host.public}" for host in self.hosts]
        texts = {"account": self.account, "names": " ".join(self.names), "hosts": " ".join(hosts)}
        # Earlier versions fail on a fourth field of a host.
        seconds = [f"{host.name},{host.second}" for host in self.hosts if host.second]
        return {**texts, "second_addresses": " ".join(seconds)} if seconds else texts


@dataclass(frozen=True, kw_only=True)
class Cluster:
    """The resource and the nodes.

    addresses  those for visitors, by node, as far as they are known
    withdrawn  the nodes that a command is about to restart or remove
    """

    parameters: Parameters = field(default_factory=Parameters)
    size: int = 0
    addresses: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    online: frozenset[str] = frozenset()
    withdrawn: frozenset[str] = frozenset()

    def addresses_of(self, nodes: Collection[str]) -> set[str]:
        return {address for node in nodes for address in self.addresses.get(node, ())}

    @property
    def all_addresses(self) -> set[str]:
        return self.addresses_of(self.addresses)


def parse(cib: ET.Element) -> Cluster:
    texts = _pairs(cib, f".//primitive[@id='{RESOURCE}']")
    seconds = dict(entry.split(",") for entry in texts.get("second_addresses", "").split())
    hosts = [entry.split(",") for entry in texts.get("hosts", "").split()]
    parameters = Parameters(
        account=texts.get("account", ""),
        names=tuple(texts.get("names", "").split()),
        hosts=tuple(Host(name, address, public, seconds.get(name, "")) for name, address, public in hosts),
    )
    addresses = {host.name: host.for_visitors for host in parameters.hosts}
    online = set()
    withdrawn = set()
    for state in cib.iterfind("status/node_state"):
        name = state.get("uname", "")
        # Pacemaker 2.1.5 has words here, and 3.0 has times.
        if state.get("crmd", "0") in ("offline", "0") or state.get("in_ccm", "0") in ("false", "0"):
            continue
        online.add(name)
        attributes = _pairs(state, "transient_attributes")
        if attributes.get(WITHDRAWN):
            withdrawn.add(name)
        if attributes.get(ADDRESS):
            addresses[name] = (attributes[ADDRESS],)
    return Cluster(
        parameters=parameters,
        size=len(cib.findall("configuration/nodes/node")),
        addresses=addresses,
        online=frozenset(online),
        withdrawn=frozenset(withdrawn),
    )


def _pairs(parent: ET.Element, path: str) -> dict[str, str]:
    pairs = parent.iterfind(f"{path}/instance_attributes/nvpair")
    return {pair.get("name", ""): pair.get("value", "") for pair in pairs}
