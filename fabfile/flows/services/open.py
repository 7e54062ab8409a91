"""Where a service is reached from this computer: at its address, or through a tunnel to its node."""

from collections.abc import Iterator
from contextlib import contextmanager
from urllib.parse import quote

from ...core.errors import ClusterError, Problem, UsageError, named, shown
from ...core.pacemaker.addresses import bracketed, endpoint
from ...core.releases.secrets import main_database
from ...core.report import listed
from ...core.services.logs import unit
from ...core.spec.database import Database
from ...core.spec.node import Node
from ...core.spec.redis import USUAL_PORT, Redis
from ...core.spec.service import Service, ip_of
from ...core.templates import script
from ...effects.host import free_port, reaches
from ...effects.waiting import wait_until
from ...node.shared.contract import CONTAINERS_PREFIX
from ..facts import pacemaker, postgresql, redis
from ..session import Session
from . import views

_TUNNEL_TIMEOUT = 10  # seconds until a tunnel accepts connections


def url(session: Session, service_id: str) -> str:
    """The URL of a service.  Raises ClusterError if it does not run, or accepts no connections."""
    if _is_store(session, service_id):
        text = f"this computer reaches {service_id} only through a tunnel: leave {named('print')} out"
        raise UsageError(Problem("", "print", text))
    if by_name := _by_name(session, service_id):
        return by_name
    host, port, _ = _locate(session, service_id)
    return _url(host, port)


@contextmanager
def connect(session: Session, service_id: str) -> Iterator[tuple[str, bool]]:
    """The same as this computer reaches it, and whether that is a tunnel, which ends with the context."""
    if _is_store(session, service_id):
        with _connect_to_store(session, service_id) as with_login:
            yield with_login, True
        return
    if by_name := _by_name(session, service_id):
        yield by_name, False
        return
    host, port, node = _locate(session, service_id)
    if reaches(host, port):
        yield _url(host, port), False
        return
    with _tunnel(session, node, host, port, free_port(port)) as local:
        yield _url("localhost", local), True


@contextmanager
def forward(session: Session, service_id: str, port: int) -> Iterator[int]:
    """A port on this computer's loopback that leads to any port of a service, or to a database or a Redis.

    Raises NotFound, UsageError, and ClusterError if nothing accepts connections there.
    """
    owner = views.service_or_database(session, service_id)
    if not 0 < port < 65536:
        raise UsageError(Problem("", "port", f"{named('port')} must be from 1 to 65535, got {port}"))
    if isinstance(owner, Service):
        node = _node_of(session, service_id)
        host = ""
        target = port
    else:
        if port != _usual_port(owner):
            raise UsageError(Problem(service_id, "port", f"it has only one port: leave {named('port')} out"))
        node = pacemaker.member(session, session.running())
        host, target = owner.endpoint

    finding = script(
        "services/host.sh", unit=unit(service_id), host=host, port=target, containers_prefix=CONTAINERS_PREFIX
    )
    host = session.remote.sudo(node, finding).out.strip()
    if not host:
        raise ClusterError(
            f"{service_id} accepts no connections on port {port}. In a container, it must listen on 0.0.0.0"
        )
    with _tunnel(session, node, host, target, free_port(port)) as local:
        yield local


def _is_store(session: Session, resource_id: str) -> bool:
    return resource_id.partition("/")[0] in (*session.spec.database_ids, *session.spec.redis_ids)


def _usual_port(store: Database | Redis) -> int:
    return USUAL_PORT if isinstance(store, Redis) else store.port


@contextmanager
def _connect_to_store(session: Session, resource_id: str) -> Iterator[str]:
    """The URL of a Redis, or of a database as ID or ID/NAME, with the login that services get."""
    store_id, _, name = resource_id.partition("/")
    store = views.service_or_database(session, store_id)
    assert not isinstance(store, Service)
    if isinstance(store, Redis):
        scheme, user, password = "redis", "default", redis.passwords(session, store)["services"]
    else:
        scheme = "postgresql"
        user = name = name or main_database(store)
        if name not in store.databases:
            raise UsageError(f"{store_id} has no database {shown(name)}. It has {listed(store.databases)}")
        password = postgresql.passwords(session, store)[name]
    with forward(session, store_id, _usual_port(store)) as local:
        yield f"{scheme}://{user}:{quote(password, safe='')}@localhost:{local}/{name}"


@contextmanager
def _tunnel(session: Session, node: Node, host: str, port: int, local: int) -> Iterator[int]:
    with session.remote.connection(node).forward_local(local, port, host):
        # It is opened in the background.
        wait_until(lambda: reaches("localhost", local), timeout=_TUNNEL_TIMEOUT, poll=0.05)
        yield local


def _by_name(session: Session, service_id: str) -> str:
    """The URL of a running service with a domain; empty for any other."""
    view = views.find(session, service_id)
    if view.running and views.definition(session, service_id).domains:
        return view.preview or view.address
    return ""


def _url(host: str, port: int) -> str:
    if port == 80:
        return f"http://{bracketed(host)}"
    return f"http://{bracketed(host)}:{port}"


def _node_of(session: Session, service_id: str) -> Node:
    view = views.find(session, service_id)
    node = next((node for node in session.members() if node.name in view.node.split()), None)
    if node is None or not view.running:
        status = f"fab service.status {session.spec.name} {service_id}"
        raise ClusterError(f"{service_id} does not run. To see why: {status}")
    return node


def _locate(session: Session, service_id: str) -> tuple[str, int, Node]:
    node = _node_of(session, service_id)
    service = views.definition(session, service_id)
    if service.image:
        command = f"fab service.open {session.spec.name} {service_id} --port=PORT"
        raise ClusterError(f"{service_id} has no domain. To reach a port of its container: {command}")
    port = endpoint(service)[1]
    if not port:  # no probe names it
        port = session.remote.sudo(node, script("services/port.sh", unit=unit(service_id))).out.strip()
    if not port:
        raise ClusterError(f"{service_id} accepts no TCP connections from other machines")
    return ip_of(service.address) or node.address, int(port), node
