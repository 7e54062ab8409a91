"""Connectivity between hosts on a cluster's ports: UDP 5405, and TCP 8140 of the Puppet server.

`probe_script` runs on all hosts at the same time, and each replies to the others; it needs nothing but
Debian's smallest Perl.  A port whose daemon runs already counts as open: nothing is sent to a UDP port, a TCP
port is opened.

Man pages: perlfunc(1), Socket(3perl), udp(7), tcp(7).
"""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from itertools import combinations
from typing import Final

from ..errors import Problem
from ..templates import program, script

UDP_PORT: Final = 5405
TCP_PORT: Final = 8140
# Milliseconds: "Networks with delay" in docs/design/performance.md.
TESTED_ROUND_TRIP: Final = 25
_MEASURING_ERROR: Final = 5
_CLUSTER: Final = f"UDP port {UDP_PORT} (corosync)"
_SERVER: Final = f"TCP port {TCP_PORT} (Puppet server)"


@dataclass(frozen=True)
class Probe:
    """The results of one host.

    silent, heard   hosts that did not reply on UDP 5405: from those of `heard` something arrived nevertheless
    reached         those of them that replied on some port, if only by a refusal
    server          how the Puppet server's host fails on TCP 8140: `refused` or `silent`, empty: not
    ports           why a port here could not be opened: `{"udp": "Address already in use"}`
    round_trips     the milliseconds to each host that has accepted or refused a connection
    """

    silent: frozenset[str] = frozenset()
    heard: frozenset[str] = frozenset()
    reached: frozenset[str] = frozenset()
    server: str = ""
    ports: Mapping[str, str] = field(default_factory=dict)
    round_trips: Mapping[str, float] = field(default_factory=dict)


def probe_script() -> str:
    """Asks the other hosts, and replies to them, for at most 7 s.  Standard input: `probe_input`."""
    return script("adhoc/probe.sh", program=program("adhoc/probe.pl"))


def probe_input(
    host: str,
    addresses: Mapping[str, str],
    *,
    server: str = "",
    udp_held: Collection[str] = (),
    tcp_held: bool = False,
) -> str:
    """The standard input of `probe_script` on that host; `addresses` are those of all hosts by name.

    `server`: the host that must accept on TCP 8140, empty if that is not one of them; `udp_held`: the hosts
    whose corosync has its port already; `tcp_held`: the Puppet server runs.
    """
    lines = [f"me {addresses[host]}"]
    lines += [
        f"peer {name} {address}" + (" held" if name in udp_held else "")
        for name, address in addresses.items()
        if name != host
    ]
    if server:
        lines.append(f"master {server} {addresses[server]}")
    if host in udp_held:
        lines.append("held udp")
    if tcp_held and host == server:
        lines.append("held tcp")
    return "\n".join(lines) + "\n"


def parse_probe(text: str) -> Probe:
    """The output of `probe_script` on one host."""
    lines = [line.split(" ", 3) for line in text.splitlines()]
    udp = [line for line in lines if line[0] == "udp"]
    ports = [line.split(" ", 2) for line in text.splitlines() if line.startswith("port ")]
    return Probe(
        silent=frozenset(name for _, name, how, _ in udp if how == "silent"),
        heard=frozenset(name for _, name, how, _ in udp if how == "heard"),
        reached=frozenset(name for _, name, _, way in udp if way == "reached"),
        server=next((line[2] for line in lines if line[0] == "tcp"), ""),
        ports={kind: why for _, kind, why in ports},
        round_trips={line[1]: float(line[2]) for line in lines if line[0] == "round-trip"},
    )


def distance_warnings(probes: Mapping[str, Probe]) -> list[str]:
    """A warning about the two hosts that are furthest apart, if that is further than was tested."""
    trips = [(time, host, peer) for host, probe in probes.items() for peer, time in probe.round_trips.items()]
    time, host, peer = max(trips, default=(0.0, "", ""))
    if time <= TESTED_ROUND_TRIP + _MEASURING_ERROR:
        return []
    return [
        f"a round trip from {host} to {peer} takes {time:.0f} ms, and clusters are tested up to"
        f" {TESTED_ROUND_TRIP} ms. Commits and volumes will be slow, and healthy nodes may be treated as"
        " lost. Use hosts in one region"
    ]


def connectivity_problems(
    found: Mapping[str, Probe], addresses: Mapping[str, str], *, server: str = ""
) -> list[Problem]:
    """The pairs of hosts that do not reach each other, one problem per pair; then the Puppet server's port.

    A host that did not run the program is judged by the others' results.
    """
    label = {name: f"{name} ({address})" for name, address in addresses.items()}
    problems = [
        Problem(label[name], "", f"cannot open {_SERVER if kind == 'tcp' else _CLUSTER}: {why}")
        for name, probe in found.items()
        for kind, why in probe.ports.items()
    ]
    gaps = {frozenset(pair): _gap(*pair, found, label) for pair in combinations(addresses, 2)}
    problems += filter(None, gaps.values())
    for name, probe in found.items():
        gap = gaps.get(frozenset((name, server)))
        if probe.server and (gap is None or gap.field != "address"):
            how = "refuses" if probe.server == "refused" else "does not respond to"
            text = f"{how} {label[name]} on {_SERVER}: open it on {server}"
            problems.append(Problem(label[server], "", text))
    return problems


def _gap(first: str, second: str, found: Mapping[str, Probe], label: Mapping[str, str]) -> Problem | None:
    """The fault between two hosts; one of the field `address` if they reach each other on no port."""
    # A host that was not queried, or reported nothing, is ignored.
    here, there = found.get(first, Probe()), found.get(second, Probe())
    lost = second in here.silent | here.heard, first in there.silent | there.heard
    if not any(lost):
        return None
    pair = f"{label[first]}, {label[second]}"
    source, target = (first, second) if lost[0] else (second, first)
    if second not in here.reached and first not in there.reached:
        check = "check the addresses and the network between the hosts"
        if all(lost):
            return Problem(pair, "address", f"do not reach each other: {check}")
        if first not in found or second not in found:
            return Problem(label[source], "address", f"does not reach {label[target]}: {check}")
    if second in here.heard or first in there.heard:
        # A host that hears the other and gets no reply is not heard by it: the other's port is closed.
        source, target = (first, second) if second in here.heard else (second, first)
        text = f"receives no packets from {label[source]} on {_CLUSTER}: open it on {target}"
        return Problem(label[target], "", text)
    subject, sender = (pair, "each other") if all(lost) else (label[source], label[target])
    return Problem(subject, "", f"no reply from {sender} on {_CLUSTER}: open it between the hosts")
