"""The checks that firewalls keep strangers from the internal ports of own hosts, and close no needed port.

Internal ports ask for a certificate, but only after they have accepted the connection, and enough idle
connections leave their programs without descriptors.
"""

from collections.abc import Collection, Mapping, Sequence

from ...core import closed_ports
from ...core.closed_ports import Reach
from ...core.firewall import certificate_ports, service_ports
from ...core.report import listed
from ...core.spec.names import is_loopback, is_private
from ...effects import host
from ...effects.ssh.fan_out import at_once
from ..session import Session

_AT_ONCE = 128  # connections
_BRIEFLY = 1  # seconds, which each `up` waits for a firewall that drops them


def warn(session: Session) -> None:
    """Warn of internal ports and those of services that accept this host at a public address."""
    spec = session.spec
    internal = certificate_ports(spec)
    of_services = service_ports(spec)
    if spec.provider != "adhoc" or not (internal or of_services):
        return
    public = {name: ip for name, ip in _direct_addresses(session).items() if not is_private(ip)}
    open_ports = _open_ports(public, [*internal, *of_services], _BRIEFLY)

    if reached := _describe(open_ports, internal):
        session.report.warn(
            f"this host is not a node, but it can connect to {reached}. A stranger's idle connections there"
            f" can stop failovers and requests. To admit only the nodes: fab up {spec.name} --firewall, or"
            " firewall: true in its file"
        )
    for port, service in of_services.items():
        if reached := _describe(open_ports, [port]):
            session.report.warn(
                f"strangers can connect to {service} at {reached}, without the proxy and its TLS, and can"
                " forge X-Forwarded-For. Let it listen on 127.0.0.1, or write firewall: true and"
                f" close-ports: true into the file (without one: fab up {spec.name} --firewall --close-ports)"
            )


def _describe(open_ports: Mapping[str, Sequence[int]], ports: Collection[int]) -> str:
    """Which of those ports are open on which nodes: `TCP 80, 443 of node0`; empty if none is."""
    names = [name for name, node_ports in open_ports.items() if set(node_ports).intersection(ports)]
    numbers = sorted({port for name in names for port in open_ports[name] if port in ports})
    return f"TCP {', '.join(map(str, numbers))} of {listed(names)}" if names else ""


def warn_of_closed_ports(session: Session) -> None:
    """Warn of ports that a firewall of the host or of its provider closes to visitors or to other nodes."""
    public = closed_ports.public_ports(session.spec)
    internal = certificate_ports(session.spec)
    if session.spec.provider != "adhoc" or not (public or internal):
        return
    running = session.running()
    answers = session.patient().ask(
        running, lambda node: closed_ports.question(node, running, [*public, *internal])
    )
    reaches = {name: answer for name, answer in answers.items() if isinstance(answer, Reach)}

    direct = _direct_addresses(session)
    open_ports = _open_ports(direct, public, closed_ports.TIMEOUT)
    to_visitors = {}
    to_nodes = {}
    for node in running:
        if node.name not in reaches:
            continue
        if node.name in direct:
            unreached = reaches[node.name].listening.difference(open_ports.get(node.name, ()))
            closed = [port for port in public if port in unreached]
        else:
            closed = closed_ports.closed_to_peers(node, reaches, public)
        if closed:
            to_visitors[node.name] = closed
        if closed := closed_ports.closed_to_peers(node, reaches, internal):
            to_nodes[node.name] = closed

    if to_visitors:
        session.report.warn(closed_ports.public_warning(to_visitors, reaches))
    if to_nodes:
        session.report.warn(closed_ports.internal_warning(to_nodes, reaches))


def _direct_addresses(session: Session) -> dict[str, str]:
    """Those at which SSH reaches nodes directly, by name.  The ports are open on every address of a node."""
    nodes = session.running()
    answers = session.remote.ask(nodes, lambda node: session.remote.connect(node).addresses())
    direct = {name: answer for name, answer in answers.items() if isinstance(answer, tuple)}

    ours = {local for local, _ in direct.values()}
    theirs = {name: remote for name, (_, remote) in direct.items()}
    if ours & {*theirs.values(), *(node.address for node in nodes)}:
        return {}  # this host is a node, which a firewall admits
    return {name: ip for name, ip in theirs.items() if not is_loopback(ip)}


def _open_ports(addresses: Mapping[str, str], ports: Sequence[int], timeout: float) -> dict[str, list[int]]:
    def accepts(target: tuple[str, int]) -> bool:
        name, port = target
        return host.reaches(addresses[name], port, timeout)

    targets = [(name, port) for name in addresses for port in ports]
    open_ports: dict[str, list[int]] = {}
    for (name, port), is_open in zip(targets, at_once(targets, accepts, max_workers=_AT_ONCE), strict=True):
        if is_open:
            open_ports.setdefault(name, []).append(port)
    return open_ports
