"""The ports of own hosts on which a program listens, but which another firewall, such as ufw, closes."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from .files import answers
from .look import Question
from .report import listed
from .result import Result
from .spec import routes, streams
from .spec.cluster import ClusterSpec
from .spec.node import Node
from .templates import script

# Seconds in which TCP repeats a lost first packet twice: RFC 6298.
TIMEOUT: Final = 4


@dataclass(frozen=True, kw_only=True)
class Reach:
    """The TCP connections of a node.

    listening  the ports on which it waits for others
    failed     the addresses and ports to which it cannot connect
    has_ufw    whether ufw is switched on there
    """

    listening: frozenset[int]
    failed: frozenset[tuple[str, int]] = frozenset()
    has_ufw: bool = False


def public_ports(spec: ClusterSpec) -> list[int]:
    """The TCP ports on every node that are meant for visitors."""
    web = [routes.HTTP, routes.HTTPS] if any(service.domains for service in spec.services) else []
    return [*web, *streams.of(spec.services).published]


def question(node: Node, nodes: Sequence[Node], ports: Sequence[int]) -> Question[Reach]:
    """The connections from a node to those ports of all others."""

    def read(result: Result) -> Reach:
        values = answers.parse(result.out)
        return Reach(
            listening=frozenset(map(int, values["listening"])),
            failed=frozenset((address, int(port)) for address, port in map(str.split, values["failed"])),
            has_ufw=bool(values["ufw"]),
        )

    peers = [other.address for other in nodes if other.name != node.name]
    text = script("firewall/reach.sh", own=node.address, peers=peers, ports=ports, seconds=TIMEOUT)
    return Question(text, read)


def closed_to_peers(node: Node, reaches: Mapping[str, Reach], ports: Collection[int]) -> list[int]:
    """Those ports on which a node listens, and to which another node cannot connect."""
    failed = {target for reach in reaches.values() for target in reach.failed}
    return [port for port in ports if port in reaches[node.name].listening and (node.address, port) in failed]


def public_warning(closed: Mapping[str, Sequence[int]], reaches: Mapping[str, Reach]) -> str:
    """`closed` has the public ports that could not be reached, by node."""
    ports = _all_ports(closed)
    advice = _advice(closed, reaches, f"ufw allow {','.join(ports)}/tcp")
    return (
        f"the proxy listens on TCP {', '.join(ports)} of {listed(list(closed))}, but a connection from"
        f" outside fails, so visitors may not reach your services there. Unless only your load balancer or"
        f" certain clients may connect, open these ports {advice}"
    )


def internal_warning(closed: Mapping[str, Sequence[int]], reaches: Mapping[str, Reach]) -> str:
    """`closed` has the internal ports that another node could not reach, by node."""
    ports = _all_ports(closed)
    advice = _advice(closed, reaches, f"ufw allow proto tcp from OTHER_NODE to any port {','.join(ports)}")
    return (
        f"another node cannot connect to TCP {', '.join(ports)} of {listed(list(closed))}, so requests,"
        f" replication or failovers can fail. Open these ports to all nodes {advice}"
    )


def _all_ports(closed: Mapping[str, Sequence[int]]) -> list[str]:
    return [str(port) for port in sorted({port for ports in closed.values() for port in ports})]


def _advice(closed: Collection[str], reaches: Mapping[str, Reach], command: str) -> str:
    names = [name for name in closed if reaches[name].has_ufw]
    general = "in the firewalls of the hosts and of your provider"
    return f"{general}. For ufw on {listed(names)}, run there: sudo {command}" if names else general
