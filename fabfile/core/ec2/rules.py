"""Security group rules: those that a cluster needs, those of a group, and the difference.

Amazon EC2 API reference, IpPermission: one permission holds several sources; a Rule has one.
"""

import ipaddress
import re
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, cast

from ...node.shared.contract import GLUSTER_PORT
from ..errors import Problem, named, shown
from ..spec import redis, routes

if TYPE_CHECKING:
    from types_boto3_ec2.type_defs import IpPermissionOutputTypeDef, IpPermissionTypeDef

# Corosync's knet links: a port for each of at most 8 (corosync.conf(5), mcastport).
KNET = ("udp", 5405, 5412)
# Where Puppet agents connect to their master (puppet.conf, serverport).
PUPPET = ("tcp", 8140, 8140)
# Where corosync-qdevice connects to the quorum device (corosync-qnetd(8)).
QNETD = ("tcp", 5403, 5403)
# Between the servers of databases on the usual ports.
POSTGRESQL = ("tcp", 5432, 5439)
PATRONI = ("tcp", 25432, 25439)
ETCD = ("tcp", 12379, 12380)
PROXIES = ("tcp", routes.PEERS, routes.DATABASE_PEERS)
DEPOT = ("tcp", routes.DEPOT, routes.DEPOT)
GLUSTER = ("tcp", GLUSTER_PORT, GLUSTER_PORT)
REDIS = ("tcp", redis.FIRST_SERVER_PORT, redis.FIRST_SENTINEL_PORT + redis.MOST - 1)
HTTP = ("tcp", routes.HTTP, routes.HTTP)
HTTPS = ("tcp", routes.HTTPS, routes.HTTPS)
WEB = (routes.HTTP, routes.HTTPS)
SSH = ("tcp", 22, 22)
ANYWHERE = "0.0.0.0/0"

_PURPOSES = {
    KNET: "corosync",
    PUPPET: "Puppet",
    QNETD: "quorum device",
    POSTGRESQL: "PostgreSQL",
    PATRONI: "Patroni",
    ETCD: "etcd",
    PROXIES: "proxies",
    DEPOT: "releases and certificates",
    GLUSTER: "volumes",
    REDIS: "Redis",
    HTTP: "HTTP",
    HTTPS: "HTTPS",
    SSH: "SSH",
}
_EVERY = "-1"
# EC2 API reference, CreateSecurityGroup, GroupName in a VPC.
_GROUP_NAME = re.compile(r"(?!sg-)(?! )[A-Za-z0-9 ._:/()#,@\[\]+=&;{}!$*-]{1,255}(?<! )")
_PORTS = re.compile(r"(\d{1,5})(?:-(\d{1,5}))?/(tcp|udp)")


@dataclass(frozen=True, order=True)
class Rule:
    """Traffic that a group allows.

    protocol  tcp, udp, icmp, a number, or "-1" for all
    first     the first port, -1 for all; of ICMP its type
    last      the last port
    source    a network ("203.0.113.7/32"), another group or itself ("sg-..."), or a prefix list ("pl-...")
    """

    protocol: str
    first: int
    last: int
    source: str

    def __str__(self) -> str:
        if self.protocol == _EVERY:
            return f"everything from {self.source}"
        return f"{_traffic(self.protocol, self.first, self.last)} from {self.source}"

    def admits(self, protocol: str, port: int, source: str) -> bool:
        """Whether the rule allows that protocol and port from that source, a network or a group."""
        return self.covers(Rule(protocol, port, port, source))

    def covers(self, other: Rule) -> bool:
        """Whether this rule allows everything that the other allows."""
        if self.protocol != _EVERY:
            if self.protocol != other.protocol:
                return False
            if self.first >= 0 and not (self.first <= other.first and other.last <= self.last):
                return False
        # Members of a group reach each other by private addresses, which are IPv4.
        if self.source == other.source or (self.source == ANYWHERE and other.source.startswith("sg-")):
            return True
        try:
            small, large = ipaddress.ip_network(other.source), ipaddress.ip_network(self.source)
        except ValueError:  # groups and prefix lists are only known to be part of ANYWHERE
            return False
        return small.version == large.version and small.subnet_of(large)  # type: ignore[arg-type]


def _traffic(protocol: str, first: int, last: int) -> str:
    ports = "" if first < 0 else f" {first}" if first == last else f" {first}-{last}"
    return protocol.upper() + ports


def rules_of(permissions: Iterable[IpPermissionOutputTypeDef]) -> tuple[Rule, ...]:
    """EC2's permissions as rules, sorted."""
    rules = set()
    for permission in permissions:
        sources = [found["CidrIp"] for found in permission.get("IpRanges", [])]
        sources += [found["CidrIpv6"] for found in permission.get("Ipv6Ranges", [])]
        sources += [found["GroupId"] for found in permission.get("UserIdGroupPairs", [])]
        sources += [found["PrefixListId"] for found in permission.get("PrefixListIds", [])]
        protocol = str(permission["IpProtocol"])
        first, last = permission.get("FromPort", -1), permission.get("ToPort", -1)
        rules |= {Rule(protocol, first, last, source) for source in sources}
    return tuple(sorted(rules))


def permission(rule: Rule) -> IpPermissionTypeDef:
    """A rule as EC2 takes it, with its purpose if that is known."""
    purpose = _PURPOSES.get((rule.protocol, rule.first, rule.last))
    described = {"Description": purpose} if purpose else {}
    ports = {} if rule.protocol == _EVERY else {"FromPort": rule.first, "ToPort": rule.last}
    kind, key = ("Ipv6Ranges", "CidrIpv6") if ":" in rule.source else ("IpRanges", "CidrIp")
    if rule.source.startswith("sg-"):
        kind, key = "UserIdGroupPairs", "GroupId"
    elif rule.source.startswith("pl-"):
        kind, key = "PrefixListIds", "PrefixListId"
    whole = {"IpProtocol": rule.protocol, **ports, kind: [{key: rule.source, **described}]}
    return cast("IpPermissionTypeDef", whole)


def wanted_rules(group: str, ssh_from: Iterable[str], opened: Iterable[str]) -> tuple[Rule, ...]:
    """The rules of a cluster: between members, SSH from networks, ports such as 6667/tcp from anywhere."""
    # No ICMP: knet probes the path's MTU by its own packets, and no router within a VPC reduces it.
    own = [
        Rule(*ports, group)
        for ports in (KNET, PUPPET, QNETD, POSTGRESQL, PATRONI, ETCD, PROXIES, DEPOT, GLUSTER, REDIS)
    ]
    ssh = [Rule(*SSH, str(ipaddress.ip_network(text))) for text in ssh_from]
    return tuple(sorted({*own, *ssh, *(_opening(word) for word in opened)}))


def closed_web_ports(group: str, rules: Collection[Rule], public: Sequence[int] = WEB) -> tuple[Rule, ...]:
    """The rules that a group lacks for the proxy.  A port that some clients may reach counts as open."""
    closed = []
    for port in public:
        ports = ("tcp", port, port)
        if not any(rule.covers(Rule(*ports, rule.source)) for rule in rules if rule.source != group):
            closed.append(Rule(*ports, ANYWHERE))
    if not any(rule.covers(Rule(*PROXIES, rule.source)) for rule in rules):
        closed.append(Rule(*PROXIES, group))
    return tuple(closed)


def closed_member_ports(group: str, rules: Collection[Rule], ports: Collection[int]) -> tuple[Rule, ...]:
    """The rules that a group lacks for those ports of volumes and Redis, and for the proxies' own."""
    needed = [Rule(*ranged, group) for ranged in (GLUSTER, REDIS)]
    needed = [rule for rule in needed if any(rule.admits("tcp", port, group) for port in ports)]
    needed.append(Rule(*PROXIES, group))
    return tuple(rule for rule in needed if not any(present.covers(rule) for present in rules))


def difference(
    existing: Sequence[Rule], wanted: Sequence[Rule], *, ours: bool
) -> tuple[tuple[Rule, ...], tuple[Rule, ...]]:
    """The rules to add to a group, and its rules that allow more than needed.

    A group of ours must have exactly the wanted rules; in any other group a broader rule is sufficient.
    """

    def satisfied(rule: Rule, rules: Sequence[Rule]) -> bool:
        return rule in rules if ours else any(other.covers(rule) for other in rules)

    missing = tuple(rule for rule in wanted if not satisfied(rule, existing))
    return missing, tuple(rule for rule in existing if not satisfied(rule, wanted))


def _allow(rules: Collection[Rule], ports: tuple[str, int, int], sources: Collection[str]) -> bool:
    """Whether the rules together allow traffic to all of those ports from a machine with these sources."""
    protocol, first, last = ports
    return all(
        any(rule.admits(protocol, port, source) for rule in rules for source in sources)
        for port in range(first, last + 1)
    )


def _purpose(ports: tuple[str, int, int]) -> str:
    return f"{_traffic(*ports)} ({_PURPOSES[ports]})"


def member_gaps(
    group: str, rules: Collection[Rule], networks: Collection[str], *, own_master: bool
) -> list[str]:
    """Required traffic that the group does not allow between its members, in those networks."""
    return [
        _purpose(ports)
        for ports in ([KNET, PUPPET] if own_master else [KNET])
        if not all(_allow(rules, ports, [group, network]) for network in networks)
    ]


# A machine's sources, which are its groups and its address, and the rules of its groups.
Side = tuple[Collection[str], Collection[Rule]]


def gap_between(node: Side, other: Side, *, master: bool) -> str:
    """Blocked traffic between a node and another, or the Puppet `master`, which is no member; or empty."""
    ports = PUPPET if master else KNET
    allowed = _allow(other[1], ports, node[0]) and (master or _allow(node[1], ports, other[0]))
    return "" if allowed else _purpose(ports)


def admits_ssh(group: str, rules: Collection[Rule], *, from_itself: bool) -> bool:
    """Whether SSH is allowed from anywhere; `from_itself`: or at least from the group's own members."""
    return any(rule.covers(Rule(*SSH, rule.source)) for rule in rules if from_itself or rule.source != group)


def group_problems(
    name: str, ssh_from: Iterable[str] = (), opened: Iterable[str] = (), vpc: str = ""
) -> list[Problem]:
    """Why a security group cannot be created as requested; fields: name, vpc, ssh_from, open."""
    problems = []
    if not _GROUP_NAME.fullmatch(name):
        text = (
            f"invalid security group name {shown(name)}: use letters, digits, spaces and"
            " ._-:/()#,@[]+=&;{}!$*, at most 255 characters, not starting with 'sg-', for example sirikata"
        )
        problems.append(Problem("", "name", text))
    if vpc and not re.fullmatch(r"vpc-[0-9a-f]{8,17}", vpc):
        text = f"{named('vpc')} expects a VPC's id, for example vpc-0123456789abcdef0, got {shown(vpc)}"
        problems.append(Problem("", "vpc", text))
    checks: tuple[tuple[str, Iterable[str], Callable[[str], object], str], ...] = (
        ("ssh_from", ssh_from, ipaddress.ip_network, "a network, for example 203.0.113.0/24"),
        ("open", opened, _opening, "PORT/PROTOCOL, for example 6667/tcp or 7000-7010/udp"),
    )
    for field, words, read, expected in checks:
        for word in words:
            try:
                read(word)
            except ValueError as error:
                why = f" ({error})" if str(error) else ""
                text = f"{named(field)} expects {expected}, got {shown(word)}{why}"
                problems.append(Problem("", field, text))
    return problems


def _opening(word: str) -> Rule:
    """A port or a range of ports, open to everybody.  Raises ValueError."""
    found = _PORTS.fullmatch(word)
    if not found or not 1 <= int(found[1]) <= int(found[2] or found[1]) <= 65535:
        raise ValueError
    return Rule(found[3], int(found[1]), int(found[2] or found[1]), ANYWHERE)
