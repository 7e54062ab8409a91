"""Give the nodes their proxy: each gets the bundle, and loads it."""

import hashlib
from collections.abc import Sequence
from dataclasses import replace

from ...core.errors import ClusterError, NodeError, Problem, UsageError
from ...core.proxy import bundle, logins, state
from ...core.releases import history
from ...core.report import listed
from ...core.spec import guards, streams
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...core.spec.routes import Route, names_of, routes_of
from ...core.spec.service import Service
from ...effects.providers import own_hosts
from ..facts import postgresql
from ..facts import redis as redis_facts
from ..releases import configs, depot, secrets
from ..session import Session
from . import acme, certificates

# Seconds without a heartbeat after which a node counts as lost.
_SILENCE = 30


def with_services(session: Session, coming: Sequence[Service] = ()) -> ClusterSpec:
    """What the proxy serves during a change: the saved services, and those that are not saved yet.

    Among these are the services of deployments that stand aside, since their migrations need their streams.
    """
    pending = history.being_deployed(session.spec, session.turn.others)
    return replace(session.spec, services=(*session.spec.services, *coming, *pending))


def render(session: Session, routes: Sequence[Route], coming: Sequence[Service] = ()) -> bytes:
    """The bundle for those routes."""
    spec = with_services(session, coming)
    if not bundle.is_needed(spec, routes):
        return bundle.EMPTY
    nodes = [node for node in session.members() if node.address]
    used = [redis for redis in spec.redis if redis.id in streams.of(spec.services).redis_users]
    passwords = {redis.id: redis_facts.passwords(session, redis)["services"] for redis in used}
    credentials = certificates.credentials(session, names_of(routes))
    credentials = replace(credentials, redis=passwords, logins=_container_logins(session, spec))
    credentials = replace(credentials, passwords=_passwords(session, routes), pages=_pages(session, routes))
    return bundle.render(spec, routes, nodes, credentials)


def _passwords(session: Session, routes: Sequence[Route]) -> dict[str, str]:
    """The proxy admits nobody to a service whose secret is missing here."""
    names = {route.guard.password for route in routes} - {""}
    values = {name: secrets.value(session, name) or "" for name in names}
    return {name: value for name, value in values.items() if not guards.login_problem(value)}


def _pages(session: Session, routes: Sequence[Route]) -> dict[str, str]:
    versions = {route.guard.page for route in routes} - {""}
    texts = {version: configs.text(session, version) for version in versions}
    return {version: text for version, text in texts.items() if text}


def _container_logins(session: Session, spec: ClusterSpec) -> dict[str, str]:
    if not streams.of(spec.services).has_containers:
        return {}
    by_database = {}
    for database in spec.databases:
        values = {name: secrets.value(session, name) or "" for name in database.login_secrets}
        if arguments := logins.arguments(database, values, postgresql.passwords(session, database)):
            by_database[database.id] = arguments
    return by_database


def checksum(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


def require_ports(session: Session, routes: Sequence[Route], coming: Sequence[Service] = ()) -> None:
    """Raise UsageError for each port of the proxy that another program has."""
    spec = with_services(session, coming)
    ports = bundle.listening_ports(spec, routes)
    nodes = [node for node in session.members() if node.running]
    if not ports:
        return
    if session.spec.provider == "adhoc" and not session.members():  # before any host is changed
        nodes = own_hosts(session.provider).trusted_nodes()
    holders: dict[tuple[int, str], list[str]] = {}
    for name, taken in session.answers(nodes, state.taken_ports(ports)).items():
        for port, program in taken.items():
            holders.setdefault((port, program), []).append(name)

    problems = []
    for (port, program), names in sorted(holders.items()):
        text = f"the proxy needs port {port}, which {program} uses on {listed(names)}"
        subject, field = _cause(spec, routes, port)
        problems.append(Problem(subject, field, f"{text}. Stop it, or give it another port"))
    if problems:
        raise UsageError(problems)


def _cause(spec: ClusterSpec, routes: Sequence[Route], port: int) -> tuple[str, str]:
    """The subject and the field for which the proxy needs a port."""
    published = streams.of(spec.services).published
    if port in published:
        return published[port][0], "publish"
    if routes:
        return routes[0].service, "domains"
    return (spec.proxied_servers[-1].id, "port") if spec.proxied_servers else ("", "")


def deliver(session: Session, routes: Sequence[Route], coming: Sequence[Service] = ()) -> None:
    """Let all running nodes route so; or remove a proxy without a use.  Raises ClusterError."""
    ordered = acme.save(session, certificates.to_order(session, names_of(routes)))
    nodes = depot.publish(session, bundle.FILE, render(session, routes, coming), ordered)
    is_needed = bundle.is_needed(with_services(session, coming), routes)
    with session.report.step("configure the proxy" if is_needed else "remove the proxy"):
        synchronize(session, nodes)


def synchronize(session: Session, nodes: Sequence[Node]) -> None:
    """Let nodes load the bundle and the certificates that they were just given."""

    def fetch(node: Node) -> None:
        try:
            result = session.remote.sudo(node, state.sync_script(), check=False, timeout=_SILENCE)
        except NodeError as error:
            session.remote.forget(node)
            session.report.warn(f"{error}. Its proxy catches up when it is back")
            return
        if not result.ok:
            raise NodeError(node.name, "cannot set up its proxy", result.last_words)

    session.remote.fan_out(nodes, "set up the proxy", fetch)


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
