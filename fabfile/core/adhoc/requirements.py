"""The requirements for a cluster's hosts, checked against the results of `survey`."""

from collections.abc import Collection, Iterator, Mapping
from ipaddress import ip_address
from statistics import median
from typing import Final

from ...node.shared.messages import storage_weakness
from ..errors import Problem
from ..spec.cluster import ClusterSpec
from ..spec.node import Role
from .connectivity import TCP_PORT, UDP_PORT
from .membership import RELEASE
from .survey import Survey

# The supported systems: ID and VERSION_ID of /etc/os-release.
SYSTEMS: Final = {"debian": ("12", "13")}
DISK: Final = 1024  # megabytes
SKEW: Final = 5.0  # seconds


def host_requirements(
    host: str, survey: Survey, spec: ClusterSpec, *, server: str, address: str, roles: Collection[Role]
) -> list[Problem]:
    """Why a host cannot join that cluster; empty for a member that still meets the requirements.

    `server`: the name of the Puppet server in the hosts' puppet.conf; `address`: the one at which the other
    hosts reach this one; `roles`: node, Puppet server, or both.
    """
    found = [Problem(host, "", text) for text in _system_problems(survey)]
    if address not in _plain(survey.addresses):
        own = ", ".join(survey.addresses) or "none"
        text = f"it does not have the address {address}; its addresses: {own}"
        found.append(Problem(host, "address", text))
    return found + [Problem(host, "", text) for text in _software_problems(survey, spec, server, roles)]


def storage_problems(host: str, survey: Survey, spec: ClusterSpec, index: int) -> list[Problem]:
    """Why the host of that node cannot have a replica of a cluster's first volume."""
    is_first = bool(spec.volumes) and not any(volume.created for volume in spec.volumes)
    weakness = storage_weakness(survey.storage)
    if not (is_first and weakness) or index not in spec.holders or survey.member:
        return []
    return [Problem(host, "", f"a power cut could undo the writes to volumes there, since {weakness}")]


def release_problems(surveys: Mapping[str, Survey]) -> list[Problem]:
    """Whether supported hosts run different releases, whose Pacemaker versions are incompatible."""
    releases: dict[tuple[str, str], list[str]] = {}
    for name, survey in surveys.items():
        if survey.release in SYSTEMS.get(survey.os, ()):
            releases.setdefault((survey.os, survey.release), []).append(name)
    which = [f"{', '.join(names)}: {os.capitalize()} {release}" for (os, release), names in releases.items()]
    text = (
        f"the hosts run different releases ({'; '.join(which)}), whose Pacemaker versions are incompatible:"
        " create a separate cluster for each release"
    )
    return [Problem("", "", text)] if len(releases) > 1 else []


def architecture_problems(surveys: Mapping[str, Survey]) -> list[Problem]:
    """Whether a new host brings another architecture.  Members that differ already may stay."""
    hosts: dict[str, list[str]] = {}
    for name, survey in surveys.items():
        if survey.architecture:
            hosts.setdefault(survey.architecture, []).append(name)
    of_members = {survey.architecture for survey in surveys.values() if survey.member}
    if len(hosts) < 2 or of_members.issuperset(hosts):
        return []
    which = "; ".join(f"{', '.join(names)}: {architecture}" for architecture, names in hosts.items())
    text = (
        f"the hosts have different architectures ({which}), but all nodes run the same images and builds,"
        " and copy each other's databases: use hosts of one architecture"
    )
    return [Problem("", "", text)]


def namesake_warnings(surveys: Mapping[str, Survey]) -> list[str]:
    """Whether a new host is named like another node.  `surveys` by the name of the node."""
    names = {node: survey.hostname.partition(".")[0].lower() for node, survey in surveys.items()}
    new = [node for node, survey in surveys.items() if not survey.member]
    if not any(names[node] != node and names[node] in surveys for node in new):
        return []
    roles = [f"the host {name} is {node}" for node, name in names.items()]
    return [
        f"the cluster has its own names for the hosts: {', '.join(roles)}. The hosts keep their names, but"
        " commands, alerts and each host's /etc/hosts use the cluster's"
    ]


def clock_problems(surveys: Mapping[str, tuple[Survey, float, float]]) -> list[Problem]:
    """Wrong clocks: `surveys` by host, with the times of the request and the response (epoch seconds).

    All hosts and this machine are compared: a problem is a difference of more than 5 s from the median,
    beyond half the round trip.
    """
    offsets = {
        name: (survey.clock - (sent + received) / 2, (received - sent) / 2)
        for name, (survey, sent, received) in surveys.items()
    }
    offsets[""] = (0.0, 0.0)
    # One host and this machine have no median, and a host is easier to correct.
    middle = median(offset for offset, _ in offsets.values()) if len(surveys) > 1 else 0.0
    problems = []
    for name, (offset, slack) in offsets.items():
        off = offset - middle
        if abs(off) - slack > SKEW:
            clock = "its clock" if name else "the clock of this machine"
            way = "ahead of" if off > 0 else "behind"
            text = f"{clock} is {_span(abs(off))} {way} the others'. To set it: sudo timedatectl set-ntp true"
            problems.append(Problem(name, "", text))
    return problems


def name_problems(surveys: Mapping[str, Survey], addresses: Mapping[str, str]) -> list[Problem]:
    """Hosts that resolve a name to a wrong address, or not at all.

    `surveys` by host; `addresses` by name.  A host may resolve its own name to a loopback address.
    """
    problems = []
    for host, survey in surveys.items():
        for name, found in survey.names.items():
            expected, plain = addresses.get(name), _plain(found)
            own = name == host and all(ip_address(address).is_loopback for address in plain)
            if expected is None or expected in plain or own:
                continue
            resolved = (
                f"it resolves {name} to {' and '.join(plain)}" if plain else f"it does not resolve {name}"
            )
            text = f"{resolved}; the address is {expected}: correct its /etc/hosts or the DNS"
            problems.append(Problem(host, "address", text))
    return problems


def _system_problems(survey: Survey) -> Iterator[str]:
    if survey.release not in SYSTEMS.get(survey.os, ()):
        system = survey.system or "an unknown system"
        yield f"it runs {system}: a host must run Debian 12 or 13. Rebuild the server with Debian 13"
    if not survey.systemd:
        yield "services need systemd, which is not running: boot the host with systemd"
    if not survey.apt:
        yield "apt-get is missing, which installs the packages"
    for where, free in zip(("/", "/var"), survey.free, strict=True):
        if free < DISK:
            yield f"{where} has {free} MB free, but the packages need {DISK} MB: free some space"
            break


def _software_problems(
    survey: Survey, spec: ClusterSpec, server: str, roles: Collection[Role]
) -> Iterator[str]:
    """An existing membership, or software that conflicts with the packages to be installed."""
    on_host = f"on the host: sudo sh {RELEASE}"
    if survey.member and not survey.joined:
        here = f"fab cluster.nodes.terminate {spec.name}, or " if survey.member == spec.id else ""
        yield f"its release was interrupted. Finish it first: {here}{on_host}"
    elif survey.member not in ("", spec.id):
        name = survey.member.rpartition("-")[0] or survey.member
        yield (
            f"it is a member of the cluster {survey.member}: release it first, with that cluster's files "
            f"(fab cluster.nodes.terminate {name}) or {on_host}"
        )
    if survey.member:
        return
    if survey.dpkg:
        yield (
            f"its packages are broken, so no packages can be installed: {survey.dpkg} (see sudo dpkg --audit)"
        )
    if survey.corosync_active:
        theirs = f" '{survey.cluster_name}'" if survey.cluster_name else ""
        yield (
            f"corosync is running for another cluster{theirs}: remove the host from that cluster, or stop it "
            "(systemctl disable --now pacemaker corosync)"
        )
    elif holder := survey.ports.get(("udp", UDP_PORT)):
        yield f"UDP port {UDP_PORT} (corosync) is in use by {holder}: stop it, or give it another port"
    if survey.agent_server and survey.agent_server != server:
        yield (
            f"its Puppet agent has server = {survey.agent_server} in {survey.agent_conf}. Remove that line"
            f" to make it an agent of {spec.name}"
        )
    if "node" in roles and survey.puppetserver_active:
        yield (
            "it is a Puppet server, and the cluster's Puppet agent would change its settings: use another"
            " host, or stop it (systemctl disable --now puppetserver)"
        )
    elif (
        "master" in roles
        and (holder := survey.ports.get(("tcp", TCP_PORT)))
        and not survey.puppetserver_active
    ):
        yield f"TCP port {TCP_PORT} (Puppet server) is in use by {holder}: stop it, or give it another port"


def _plain(addresses: Collection[str]) -> list[str]:
    """Addresses in their shortest form, without a zone."""
    return [str(ip_address(address.partition("%")[0])) for address in addresses]


def _span(seconds: float) -> str:
    for size, unit in ((86400, "days"), (3600, "h"), (60, "min")):
        if seconds >= 2 * size:
            return f"{seconds / size:.0f} {unit}"
    return f"{seconds:.1f} s"
