"""The check that a firewall keeps strangers from the internal ports of own hosts.

These ports ask for a certificate, but only after they have accepted the connection, and enough idle
connections leave their programs without descriptors.
"""

from collections.abc import Mapping, Sequence

from ...core.firewall import certificate_ports
from ...core.report import listed
from ...core.spec.names import is_loopback, is_private
from ...effects import host
from ...effects.ssh.fan_out import at_once
from ..session import Session

_AT_ONCE = 128  # connections; a firewall that drops them costs a second


def warn(session: Session) -> None:
    """Warn of internal ports that accept this host at a public address, though it is no node."""
    ports = certificate_ports(session.spec)
    if session.spec.provider != "adhoc" or not ports:
        return
    open_ports = _open_ports(_public_addresses(session), ports)
    if not open_ports:
        return

    numbers = sorted({port for node_ports in open_ports.values() for port in node_ports})
    session.report.warn(
        f"this host is not a node, but it can connect to TCP {', '.join(map(str, numbers))} of"
        f" {listed(list(open_ports))}. A stranger's idle connections there can stop failovers and requests."
        f" To admit only the nodes: fab up {session.spec.name} --firewall, or firewall: true in its file"
    )


def _public_addresses(session: Session) -> dict[str, str]:
    """Those at which SSH reaches nodes directly, by name.  The ports are open on every address of a node."""
    nodes = session.running()
    answers = session.remote.ask(nodes, lambda node: session.remote.connect(node).addresses())
    direct = {name: answer for name, answer in answers.items() if isinstance(answer, tuple)}

    ours = {local for local, _ in direct.values()}
    theirs = {name: remote for name, (_, remote) in direct.items()}
    if ours & {*theirs.values(), *(node.address for node in nodes)}:
        return {}  # this host is a node, which a firewall admits
    return {name: ip for name, ip in theirs.items() if not (is_private(ip) or is_loopback(ip))}


def _open_ports(addresses: Mapping[str, str], ports: Sequence[int]) -> dict[str, list[int]]:
    def accepts(target: tuple[str, int]) -> bool:
        name, port = target
        return host.reaches(addresses[name], port)

    targets = [(name, port) for name in addresses for port in ports]
    open_ports: dict[str, list[int]] = {}
    for (name, port), is_open in zip(targets, at_once(targets, accepts, max_workers=_AT_ONCE), strict=True):
        if is_open:
            open_ports.setdefault(name, []).append(port)
    return open_ports
