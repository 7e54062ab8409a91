"""A quorum device: a vote from outside of the cluster, by which half of the nodes can keep the quorum.

corosync-qdevice(8) on each member gets it from corosync-qnetd(8) on another host, which never gives it to two
halves.  The algorithm is ffsplit, for an even number of nodes.
"""

from collections.abc import Collection
from dataclasses import dataclass
from typing import Final

from ..errors import Problem, named, shown
from ..printable import plural
from ..report import listed
from ..spec.cluster import THIS_MACHINE, ClusterSpec
from ..spec.host import Host, parse_host
from ..spec.names import is_loopback
from ..spec.node import Node
from ..spec.quorum_device import OWN, format_problems
from ..templates import Script, script
from .status import STATUS, UNITS

# Typed instead of a host: no quorum device.
OFF: Final = "off"
# The TCP port of corosync-qnetd (corosync-qnetd(8), -p).
PORT: Final = 5403
# Seconds for a member to connect and to get the vote: twice its time-out for a connection, and a restart.
VOTE_TIMEOUT: Final = 30

_INSTALL = ("puppet/environment.sh", "puppet/install.sh.j2")


@dataclass(frozen=True, kw_only=True)
class DeviceView:
    """The quorum device of a cluster, as its members see it.

    host     its requested host: `own`, beside the Puppet master, or another host
    address  at which the members reach it; empty: it is not active
    voting   the names of the members that have its vote; silent: of those that run without
    """

    host: str
    address: str
    voting: tuple[str, ...] = ()
    silent: tuple[str, ...] = ()


def view_problems(spec: ClusterSpec, found: DeviceView) -> list[str]:
    """The problem of the quorum device, with the next step."""
    if not found.address:
        return [f"the quorum device {described(spec)} is not active. To activate it: fab up {spec.name}"]
    if not found.silent:
        return []
    verb = "do" if len(found.silent) > 1 else "does"
    return [
        f"{listed(found.silent)} {verb} not reach the quorum device at {found.address} (TCP {PORT}), so the"
        f" cluster may lose its quorum if one node fails. To repair it: fab up {spec.name}"
    ]


def described(spec: ClusterSpec) -> str:
    """The place of a cluster's quorum device, for a sentence."""
    return "beside the Puppet master" if spec.quorum_device == OWN else f"on {spec.quorum_device}"


def login(spec: ClusterSpec, host: str) -> Host | None:
    """The host of a quorum device for SSH; None: there is none, or it is the cluster's own Puppet master."""
    if not host or (host == OWN and spec.own_master):
        return None
    return parse_host(spec.puppet_master if host == OWN else host, Host(host=""))


def device_problems(spec: ClusterSpec, host: str, nodes: Collection[Node]) -> list[Problem]:
    """Why that host, or `own`, cannot be the quorum device of a cluster with those nodes."""
    if problems := format_problems(host, "host"):
        return problems
    name, texts = spec.name, []
    if spec.size % 2:
        texts.append(f"{name!r} has {plural(spec.size, 'node')}, but a quorum device requires an even number")
    if spec.quorum_device not in ("", host):
        texts.append(
            f"{name!r} has a quorum device {described(spec)}. Remove it first: fab quorum.device {name}"
            f" --host={OFF}"
        )
    outside = login(spec, host)
    place = outside.host if outside else ""
    taken = {each for node in nodes for each in (node.name, node.address, node.ssh_host, node.public_address)}
    if outside and spec.provider == "local":
        texts.append(f"local machines cannot reach hosts outside of their cluster: {named('host')}={OWN}")
    elif outside and place in taken.union(each.host for each in spec.adhoc.hosts):
        texts.append(
            f"{place} is a node of {name!r}, but a quorum device must be outside of the cluster:"
            f" {named('host')}=[user@]host[:port]"
        )
    elif outside and (place == THIS_MACHINE or is_loopback(place)):
        texts.append(
            f"{shown(place)} means the local host on every host: use the name by which the nodes reach it"
        )
    return [Problem("", "host", text) for text in texts]


def serve_script(spec: ClusterSpec) -> Script:
    """Sets up corosync-qnetd, and prints the members' certificates.  Fails if it has another such cluster."""
    files = (*_INSTALL, "sh/enable.sh", "sh/create-lock.sh", "corosync/qnetd-serve.sh")
    return script(*files, cluster=spec.name, id=spec.id)


def forget_script(spec: ClusterSpec) -> Script:
    """Removes a cluster from corosync-qnetd, which continues to serve others."""
    return script("corosync/qnetd-forget.sh", cluster=spec.name, id=spec.id)


def prepare_script(spec: ClusterSpec, address: str) -> Script:
    """Installs corosync-qdevice with the certificates from standard input; fails if it reaches no qnetd."""
    remedy = "open that port there for the nodes"
    if spec.provider == "ec2" and spec.quorum_device == OWN and spec.own_master:
        remedy = f"fab ec2.security-create {spec.ec2.group or 'GROUP'}"
    return script(*_INSTALL, "corosync/qdevice-prepare.sh", host=address, port=PORT, remedy=remedy)


def start_script() -> Script:
    """Starts corosync-qdevice on a member, and waits until the quorum device votes."""
    return script("corosync/common.sh", *STATUS, "corosync/qdevice-start.sh", seconds=VOTE_TIMEOUT)


def stop_script() -> Script:
    return script(UNITS, "corosync/qdevice-stop.sh")
