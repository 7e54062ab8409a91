"""Give the nodes their proxy: the Puppet master gets the bundle, and every node fetches it."""

import hashlib
from collections.abc import Sequence

from ...core.errors import ClusterError, NodeError, Problem, UsageError
from ...core.proxy import bundle, state
from ...core.report import listed
from ...core.spec.node import Node
from ...core.spec.routes import Route, names_of, routes_of
from ...effects.providers import own_hosts
from ..puppet import master as puppet_master
from ..puppet import programs
from ..session import Session
from . import certificates

# Seconds without a heartbeat after which a node counts as lost.
_SILENCE = 30


def render(session: Session, routes: Sequence[Route]) -> bytes:
    """The bundle for those routes."""
    if not bundle.is_needed(session.spec, routes):
        return bundle.EMPTY
    nodes = [node for node in session.members() if node.address]
    return bundle.render(session.spec, routes, nodes, certificates.credentials(session, names_of(routes)))


def checksum(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


def require_ports(session: Session, routes: Sequence[Route]) -> None:
    """Raise UsageError for each port of the proxy that another program has."""
    ports = bundle.listening_ports(session.spec, routes)
    nodes = [node for node in session.members() if node.running]
    if not ports:
        return
    if session.spec.provider == "adhoc" and not session.members():  # before any host is changed
        nodes = own_hosts(session.provider).trusted_nodes()
    holders: dict[tuple[int, str], list[str]] = {}
    for name, taken in session.answers(nodes, state.taken_ports(ports)).items():
        for port, program in taken.items():
            holders.setdefault((port, program), []).append(name)

    subject, field = (
        (routes[0].service, "domains") if routes else (session.spec.proxied_servers[-1].id, "port")
    )
    problems = []
    for (port, program), names in sorted(holders.items()):
        text = f"the proxy needs port {port}, which {program} has on {listed(names)}"
        problems.append(Problem(subject, field, f"{text}. Stop it, or give it another port"))
    if problems:
        raise UsageError(problems)


def deliver(session: Session, routes: Sequence[Route]) -> None:
    """Let all running nodes route so; or remove a proxy without a use.  Raises ClusterError."""
    programs.install_programs(session)
    puppet_master.publish(session, bundle.FILE, render(session, routes))
    is_needed = bundle.is_needed(session.spec, routes)
    with session.report.step("configure the proxy" if is_needed else "remove the proxy"):
        synchronize(session)


def synchronize(session: Session) -> None:
    """Let all running nodes fetch the bundle and its certificates."""

    def fetch(node: Node) -> None:
        try:
            result = session.remote.sudo(node, state.sync_script(), check=False, timeout=_SILENCE)
        except NodeError as error:
            session.remote.forget(node)
            session.report.warn(f"{error}. Its proxy catches up when it is back")
            return
        if not result.ok:
            raise NodeError(node.name, "cannot set up its proxy", result.last_words)

    session.remote.fan_out(session.running(), "set up the proxy", fetch)


def deliver_before_joining(session: Session) -> None:
    """Give new nodes the proxy: their copies start as soon as they join.  The phase reports failures."""
    routes = routes_of(session.spec.services)
    if not bundle.is_needed(session.spec, routes):
        return
    states = session.answers(session.running(), state.STATE)
    if all(node.installed for node in states.values()):
        return
    try:
        deliver(session, routes)
    except ClusterError as error:
        session.report.warn(str(error))
