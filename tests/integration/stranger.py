"""A stranger on the switch of a rig, whom no provider's firewall holds up, and a service to try."""

import json
import os
import shlex
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from .lab import SUDO, call, eventually
from .rig import Rig

_NUMBER = 200  # the last one of its addresses
_FIRST_EPHEMERAL = 32768
_DISCARD = 9

# Prints the TCP ports that accept a connection.  The last datagram shows that the others have had their time.
_KNOCK = f"""
import json, socket, sys
from concurrent.futures import ThreadPoolExecutor
address, tcp, udp = json.loads(sys.argv[1])
def accepts(port):
    try:
        socket.create_connection((address, port), timeout=10).close()
    except OSError:
        return False
    return True
with ThreadPoolExecutor(64) as pool:
    print(json.dumps([port for port, is_open in zip(tcp, pool.map(accepts, tcp)) if is_open]))
for port in [*udp, {_DISCARD}]:
    family, kind, _, _, target = socket.getaddrinfo(address, port, type=socket.SOCK_DGRAM)[0]
    socket.socket(family, kind).sendto(b"knock", target)
"""
# Few programs answer an unknown datagram, so this notes which have passed all filters, and found a socket.
_WITNESS = f"""
table inet witness {{
  set arrived {{ type inet_service; flags dynamic; }}
  chain input {{
    type filter hook input priority 1000;
    ether saddr != 02:00:00:00:00:c8 accept
    meta l4proto udp socket transparent 0 add @arrived {{ udp dport }}
    udp dport {_DISCARD} add @arrived {{ udp dport }}
  }}
}}
"""
_LISTENER = """import signal, socket, sys
tcp = [socket.create_server(("", int(port)), family=socket.AF_INET6, dualstack_ipv6=True) for port in sys.argv[1:]]
udp = [socket.socket(socket.AF_INET6, socket.SOCK_DGRAM) for port in sys.argv[1:]]
[own.bind(("", int(port))) for own, port in zip(udp, sys.argv[1:])]
signal.pause()"""  # noqa: E501


def listener(*ports: int) -> str:
    """The command of a service that listens on those ports for TCP and UDP, at all addresses."""
    return shlex.join(["/usr/bin/python3", "-c", _LISTENER.replace("\n", "; "), *map(str, ports)])


def _run(namespace: str, *command: str, stdin: str = "") -> str:
    done = call([*SUDO, "ip", "netns", "exec", namespace, *command], stdin=stdin.encode())
    assert done.exit == 0, done
    return done.out


@dataclass(frozen=True)
class Stranger:
    """Ports are texts such as `tcp/22`."""

    hosts: Rig
    namespace: str
    address: str
    address6: str

    def command(self, *words: str) -> list[str]:
        """The command that runs a program on its machine."""
        return [*SUDO, "ip", "netns", "exec", self.namespace, *words]

    def listening(self, host: str) -> set[str]:
        """All ports of a host, without those from which its own programs, such as a resolver, ask others."""
        ports = set()
        for line in self.hosts[host].said("ss -Hltun --cgroup").splitlines():
            protocol, _, _, _, local = line.split()[:5]
            port = int(local.rpartition(":")[2])
            if protocol == "tcp" or port < _FIRST_EPHEMERAL or "sirikata-service-" in line:
                ports.add(f"{protocol}/{port}")
        return ports

    def reached_by_address(self, host: str) -> dict[str, set[str]]:
        """The ports that it reaches at each address of a host: IPv4, IPv6, link-local and floating."""
        ports = self.listening(host)
        [device] = json.loads(self.hosts[host].said("ip -json address show dev eth0"))
        return {own["local"]: self._knock(host, own["local"], ports) for own in device["addr_info"]}

    def reached(self, host: str) -> set[str]:
        """The ports that it reaches at any address of a host."""
        return set().union(*self.reached_by_address(host).values())

    def _knock(self, host: str, address: str, ports: set[str]) -> set[str]:
        target = f"{address}%eth0" if address.startswith("fe80:") else address
        tcp, udp = ([int(port[4:]) for port in ports if port.startswith(kind)] for kind in ("tcp", "udp"))
        inside = f"sirikata-{self.hosts.hosts[host].cluster}.{host}"

        def arrived() -> list[int]:
            listing = json.loads(_run(inside, "nft", "--json", "list set inet witness arrived"))
            return listing["nftables"][-1]["set"].get("elem", [])

        _run(inside, "nft", "--file=-", stdin=_WITNESS)
        try:
            said = _run(self.namespace, sys.executable, "-c", _KNOCK, json.dumps([target, tcp, udp]))
            eventually(lambda: _DISCARD in arrived(), within=10, what=f"the packets arrive at {address}")
            datagrams = {f"udp/{port}" for port in arrived() if port != _DISCARD}
        finally:
            _run(inside, "nft", "delete table inet witness")
        return datagrams | {f"tcp/{port}" for port in json.loads(said)}


@contextmanager
def stranger(hosts: Rig) -> Iterator[Stranger]:
    """Its machine is a network namespace, which has no route beyond the rig."""
    switch = f"sirikata-{next(iter(hosts.hosts.values())).cluster}"
    address = f"{hosts.gate.rpartition('.')[0]}.{_NUMBER}"
    address6 = f"{hosts.gate6.removesuffix('1')}{_NUMBER}"
    namespace = f"stranger-{os.getpid()}"
    assert call([*SUDO, "ip", "netns", "add", namespace]).exit == 0
    try:
        cable = f"link add stranger up master ports type veth peer name eth0 netns {namespace}"
        _run(switch, "ip", *cable.split())
        settings = f"""
            link set eth0 address 02:00:00:00:00:c8 addrgenmode none
            link set eth0 up
            address add {address}/24 dev eth0
            address add {address6}/64 dev eth0 nodad
            address add fe80::{_NUMBER}/64 dev eth0 nodad
        """
        _run(namespace, "ip", "-batch", "-", stdin=settings)
        if "table inet provider" in _run(switch, "nft", "list tables"):
            matches = [f"ip {side} {address}" for side in ("saddr", "daddr")]
            matches += [f"ip6 {side} {{ {address6}, fe80::{_NUMBER} }}" for side in ("saddr", "daddr")]
            rules = "".join(f"insert rule inet provider forward {match} accept\n" for match in matches)
            _run(switch, "nft", "--file=-", stdin=rules)
        yield Stranger(hosts, namespace, address, address6)
    finally:
        call([*SUDO, "ip", "-netns", switch, "link", "delete", "stranger"])
        assert call([*SUDO, "ip", "netns", "delete", namespace]).exit == 0
