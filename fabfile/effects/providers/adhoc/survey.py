"""Survey ad-hoc hosts over SSH, and check whether they can form a cluster, before any host is changed."""

import re
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace

from ....core.adhoc import family
from ....core.adhoc.connectivity import (
    TCP_PORT,
    UDP_PORT,
    Probe,
    connectivity_problems,
    distance_warnings,
    parse_probe,
    probe_input,
    probe_script,
)
from ....core.adhoc.requirements import (
    architecture_problems,
    clock_problems,
    host_requirements,
    name_problems,
    namesake_warnings,
    release_problems,
    storage_problems,
)
from ....core.adhoc.survey import Survey, parse_survey, survey_script
from ....core.errors import NodeError, Problem
from ....core.spec.cluster import ClusterSpec
from ....core.spec.names import is_address
from ....core.spec.node import Node, Role
from ...host import only_addresses
from ...ssh.config import destination, of_node
from ...ssh.fan_out import at_once, fan_out
from ...ssh.known_hosts import how_to_know
from ...ssh.reasons import Unreachable
from ...ssh.runner import Remote
from .fencing import TIMEOUT, definition_problems

_NO_RIGHTS = re.compile(
    r"password is required|a terminal is required|may not run sudo|not in the sudoers|not allowed"
)
_NO_SUDO = re.compile(r"sudo: (command )?not found|sudo: No such file")


@dataclass(frozen=True)
class Surveyed:
    """A host that was surveyed.

    reached          the address at which SSH reaches it
    client           the address from which SSH reaches it
    sent, received   when the survey was requested, and its result was here: seconds since the epoch
    """

    node: Node
    survey: Survey
    reached: str
    sent: float
    received: float
    client: str = ""

    @property
    def label(self) -> str:
        return label(self.node)


def label(node: Node) -> str:
    """The host as messages name it: `[user@]host[:port]`."""
    user = f"{node.user}@" if node.user else ""
    return user + node.ssh_host + (f":{node.ssh_port}" if node.ssh_port != 22 else "")


def survey(remote: Remote, node: Node, names: str) -> Surveyed | Problem:
    """The facts about the host; `names` are the lines to resolve.  A problem if it cannot be surveyed."""
    host = label(node)
    try:
        # Without sudo, which passes no variables on.
        reached = remote.run(node, 'echo "$SSH_CONNECTION"', timeout=TIMEOUT).out.split()
        sent = time.time()
        done = remote.sudo(node, survey_script(), stdin=names.encode(), check=False, timeout=TIMEOUT)
        received = time.time()
    except NodeError as error:
        cause: BaseException | None = error
        while cause is not None and not isinstance(cause, Unreachable):
            cause = cause.__cause__
        if cause is None or not cause.unknown_key:
            return Problem(host, "", error.problem)
        port = f"-p {node.ssh_port} " if node.ssh_port != 22 else ""
        jump = f"-J {node.jump} " if node.jump else ""
        login = f"ssh {jump}{port}" + (f"{node.user}@{node.ssh_host}" if node.user else node.ssh_host)
        known = how_to_know(of_node(node, replace(remote.access, known_hosts=None)), login=login)
        text = (
            f"its host key ({cause.unknown_key}) is unknown, so the connection was refused. {known}; or give"
            " it as host-key in a definition file"
        )
        return Problem(host, "host_key", text)
    if done.ok:
        client, _, server, _ = reached[-4:] if len(reached) >= 4 else [""] * 4
        return Surveyed(node, parse_survey(done.out), server, sent, received, client)

    # What sudo printed tells why the survey failed.
    words = done.last_words
    if _NO_RIGHTS.search(words):
        user = node.user or "USER"
        text = (
            f"{node.user or 'the account'} may not use sudo there without a password"
            f" ({words.splitlines()[-1]}). To allow it: echo '{user} ALL=(ALL) NOPASSWD:ALL' | sudo tee"
            f" /etc/sudoers.d/{user}; or log in as root"
        )
        return Problem(host, "user", text)
    if _NO_SUDO.search(words):
        return Problem(host, "user", "sudo is missing there: install it, or log in as root")
    return Problem(host, "", f"its survey failed: {words}")


@dataclass(frozen=True)
class Checked:
    """The result of a check.

    problems    all problems of the hosts
    addresses   the address at which the others reach each host, by the index of its node
    members     the indices of the nodes whose hosts are members of the cluster already
    warnings    shortcomings that do not keep the hosts from joining
    """

    problems: list[Problem] = field(default_factory=list)
    addresses: dict[int, str] = field(default_factory=dict)
    members: frozenset[int] = frozenset()
    warnings: list[str] = field(default_factory=list)


def check(
    remote: Remote,
    spec: ClusterSpec,
    nodes: Sequence[Node],
    server: str,
    advice: Mapping[int, str],
    taken: Mapping[str, str],
) -> Checked:
    """Survey every host, all at the same time, and judge them by themselves and together.

    `server` is the name of the Puppet server, as far as it is known; `advice`, by index, is added to the
    problem of a host that cannot be surveyed.  `taken` has the addresses of the members.
    """
    # The names by which the others reach a host, by its index; and the master's, if that is not a node.
    given = {
        i: host.address for i, host in spec.hosts.items() if host.address and not is_address(host.address)
    }
    master = "" if spec.puppet_master in [host.host for host in spec.adhoc.hosts] else spec.puppet_master
    asked = "".join(f"{name}\n" for name in [*given.values(), *([f"{master} {TCP_PORT}"] if master else [])])
    results = fan_out(nodes, "check", lambda node: survey(remote, node, asked))
    problems = [
        replace(result, text=result.text + advice.get(node.index, ""))
        for node in nodes
        if isinstance(result := results[node.name], Problem)
    ]
    found = [result for result in results.values() if isinstance(result, Surveyed)]

    # Each host by itself.
    choices = at_once(found, lambda host: _choice(remote, spec, host, found, taken))
    addresses = family.unified({host.node.index: one for host, one in zip(found, choices, strict=True)})
    for host in found:
        problems += _host_problems(spec, host, addresses[host.node.index], server, master)
    problems += definition_problems(remote, spec, [host.node for host in found])

    # All of them together.
    first: dict[str, Surveyed] = {}
    for host in found:
        address = addresses[host.node.index]
        if address and first.setdefault(address, host) is not host:
            text = f"it is the same machine as {first[address].label}: both have the address {address}"
            problems.append(Problem(host.label, "host", text))
    problems += _taken_name_problems(remote, spec, found)
    problems += release_problems({host.label: host.survey for host in found})
    problems += architecture_problems({host.label: host.survey for host in found})
    problems += clock_problems({host.label: (host.survey, host.sent, host.received) for host in found})
    expected = {given[index]: address for index, address in addresses.items() if index in given and address}
    for host in found:
        # Its own name may be a loopback address to it.
        own = given.get(host.node.index)
        names = {name: at for name, at in host.survey.names.items() if name != own}
        problems += name_problems({host.label: replace(host.survey, names=names)}, expected)
    warnings: list[str] = []
    if not problems:
        by_label = {host.label: addresses[host.node.index] for host in found}
        problems, warnings = _probe(remote, spec, found, by_label)
    warnings += namesake_warnings({host.node.name: host.survey for host in found})
    members = frozenset(host.node.index for host in found if host.survey.member)
    return Checked(problems, addresses, members, warnings)


def _choice(
    remote: Remote, spec: ClusterSpec, host: Surveyed, found: Sequence[Surveyed], taken: Mapping[str, str]
) -> family.Choice:
    return family.Choice(
        preferred=_address(spec, host, found),
        is_stated=bool(spec.hosts[host.node.index].address),
        present=taken.get(str(host.node.index), ""),
        named=only_addresses(destination(host.node.ssh_host, options=remote.access.options).host),
        configured=host.survey.addresses,
    )


def _address(spec: ClusterSpec, host: Surveyed, found: Sequence[Surveyed]) -> str:
    """The address at which the others reach a host; empty for a name that resolves to none of its own."""
    given = spec.hosts[host.node.index].address
    if not given or is_address(given):
        return given or host.reached
    resolved = [address for each in found for address in each.survey.names.get(given, ())]
    return next((address for address in resolved if address in host.survey.addresses), "")


def _taken_name_problems(remote: Remote, spec: ClusterSpec, found: Sequence[Surveyed]) -> list[Problem]:
    """New hosts that are looked up by a name which the hosts' /etc/hosts is going to give to another node."""
    addresses = {address for host in found for address in host.survey.addresses}
    is_run_on_a_host = any(host.client in addresses and not host.node.jump for host in found)
    problems = []
    for host in found:
        names = {"address": spec.hosts[host.node.index].address}
        if is_run_on_a_host:
            names["host"] = of_node(host.node, remote.access).host
        for field_name, name in names.items():
            if name in spec.node_names and name != host.node.name and not host.survey.member:
                text = (
                    f"it is {host.node.name} in the cluster, and on all hosts {name} is going to mean"
                    " another node: write its IP address instead"
                )
                problems.append(Problem(host.label, field_name, text))
    return problems


def _host_problems(
    spec: ClusterSpec, host: Surveyed, address: str, server: str, master: str
) -> list[Problem]:
    """Why that host by itself cannot be a node; `master`: the Puppet master, if that is not a node."""
    roles: tuple[Role, ...] = ("node", "master") if host.node.ssh_host == spec.puppet_master else ("node",)
    problems = []
    own = ", ".join(host.survey.addresses) or "none"
    if not address:
        given = spec.hosts[host.node.index].address
        text = (
            f"no host resolves the name {given!r} to an address of this host ({own}): add it to the DNS or"
            " to every host's /etc/hosts, or use an IP address"
        )
        problems.append(Problem(host.label, "address", text))
    if master and not host.survey.names.get(master):
        text = (
            f"it does not resolve {master}, the name of the Puppet master: add it to its /etc/hosts or the"
            " DNS, or use the master's IP address"
        )
        problems.append(Problem(host.label, "puppet_master", text))
    if master in host.survey.silent:
        text = (
            f"the Puppet master {master} does not respond to it on TCP port {TCP_PORT}: check that the master"
            " is up, and that it accepts the hosts on that port"
        )
        problems.append(Problem(host.label, "puppet_master", text))
    problems += storage_problems(host.label, host.survey, spec, host.node.index)
    return problems + host_requirements(
        host.label,
        host.survey,
        spec,
        server=server,
        address=address or (host.survey.addresses or ("",))[0],
        roles=roles,
    )


def _probe(
    remote: Remote, spec: ClusterSpec, found: Sequence[Surveyed], addresses: Mapping[str, str]
) -> tuple[list[Problem], list[str]]:
    """The problems and the warnings about the network between hosts that are about to become members."""
    if len(found) < 2 or all(host.survey.member == spec.id for host in found):
        return [], []
    hosts = {host.label: host for host in found}
    server = next((name for name, host in hosts.items() if host.node.ssh_host == spec.puppet_master), "")
    # Our firewall admits a new host only when it joins.
    guarded = [name for name, host in hosts.items() if host.survey.firewall]
    held = [name for name, host in hosts.items() if ("udp", UDP_PORT) in host.survey.ports or name in guarded]

    def probe(node: Node) -> Probe:
        name = label(node)
        served = ("tcp", TCP_PORT) in hosts[name].survey.ports
        text = probe_input(name, addresses, server=server, udp_held=held, tcp_held=served)
        result = parse_probe(remote.sudo(node, probe_script(), stdin=text.encode(), timeout=TIMEOUT).out)
        is_ours = server in guarded and result.server == "refused"
        return replace(result, server="") if is_ours else result

    results = fan_out([host.node for host in found], "reach each other", probe)
    probes = {host.label: results[host.node.name] for host in found}
    return connectivity_problems(probes, addresses, server=server), distance_warnings(probes)
