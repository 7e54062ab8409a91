"""Connections to a former primary or a lost node end, and those to a busy node do not."""

import select
import socket
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

import pytest

from fabfile.core.spec.database import Database
from fabfile.node.proxy import control, copies, watch
from fabfile.node.proxy.control import Server
from tests.builders import spec

from .rig import Proxy, proxies, until
from .shop import NODES, Shop

BACKEND = "database-servers:db"


@dataclass
class Session:
    """A client on node0 of the primary on node1."""

    proxies: list[Proxy]
    client: socket.socket
    server: socket.socket

    def is_open(self) -> bool:
        readable, _, _ = select.select([self.client], [], [], 0.2)
        return not readable


@pytest.fixture
def session(tmp_path: Path) -> Iterator[Session]:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(20)
        database = Database(id="db", address="none", port=listener.getsockname()[1])
        with proxies(tmp_path, spec(databases=(database,))) as started:
            promote(started[1])
            until(lambda: started[0].down(BACKEND) == {"node0"})
            with socket.create_connection(("127.0.0.1", started[0].ports[database.endpoint[1]])) as client:
                client.sendall(b"hello")
                with listener.accept()[0] as server:
                    yield Session(started, client, server)


def promote(proxy: Proxy) -> None:
    with proxy.here():
        copies.serve("db", "5432")


def look(proxy: Proxy, times: int = 1) -> None:
    silence = watch.Silence()
    with proxy.here():
        for _ in range(times):
            watch.look(silence)


@contextmanager
def stalled(near: Proxy, far: Proxy, backend: str) -> Iterator[None]:
    """Give one proxy no time until the other has marked it down.  The check of a fallback fails later."""

    def is_marked_down() -> bool:
        return {server.is_down for server in near.servers(backend) if server.node == far.name} == {True}

    with far.frozen():
        until(is_marked_down)
        yield


def test_a_proxy_that_was_too_busy_to_hear_of_a_promotion_is_told_again(session: Session) -> None:
    near, far = session.proxies
    with near.frozen():
        promote(near)
    look(near)
    until(lambda: "node0" in far.passing(BACKEND))


def test_checks_share_their_connections(session: Session) -> None:
    near = session.proxies[0]

    def connections_and_checks() -> tuple[int, int]:
        with near.here():
            header, *lines = (control.send("@1 show stat") or "").splitlines()
        [line] = [line for line in lines if line.startswith("peer:node1,relay,")]
        row = dict(zip(header.split(","), line.split(","), strict=False))
        return int(row["connect"]), int(row["hrsp_2xx"])

    connections, checks = connections_and_checks()
    until(lambda: connections_and_checks()[1] >= checks + 6)
    assert connections_and_checks()[0] <= connections + 1


def test_a_proxy_that_has_ended_does_not_count_as_saying_that_it_has_no_primary(session: Session) -> None:
    near, far = session.proxies
    far.kill()
    until(lambda: "node1" in near.down(BACKEND))
    assert watch.non_primaries(near.servers(BACKEND)) == {f"{BACKEND}/node0"}


@pytest.mark.parametrize("reloads", [0, 2])
def test_a_demotion_closes_the_connections_of_every_worker(session: Session, reloads: int) -> None:
    near, far = session.proxies
    for _ in range(reloads):
        near.reload()
        far.reload()
    look(near)
    assert session.is_open()

    with far.here():
        copies.end("db")
    until(lambda: "node1" in near.down(BACKEND))
    look(near)
    assert not session.is_open()


@pytest.mark.parametrize("reloads", [0, 1])
def test_a_stalled_primary_keeps_its_connections_until_it_has_a_successor(
    session: Session, reloads: int
) -> None:
    near, far = session.proxies
    for _ in range(reloads):
        near.reload()
    with stalled(near, far, BACKEND):
        look(near, times=watch.LOOKS_SILENT - 1)
        assert session.is_open()

        promote(near)
        until(lambda: near.passing(BACKEND) == {"node0"})
        look(near)
        assert not session.is_open()


def test_a_client_whose_connection_to_a_lost_primary_has_just_begun_is_not_left_waiting(
    session: Session,
) -> None:
    near, far = session.proxies
    with far.frozen(), socket.create_connection(session.client.getpeername(), timeout=20) as late:
        late.sendall(b"hello")
        with near.here():
            [worker] = control.workers()
            until(lambda: any(server.sessions == 2 for server in control.servers(worker)))
            control.close_sessions(worker, Server(BACKEND, "node1", 2, False, "L4TOUT"))
        assert not session.is_open()
        with suppress(ConnectionResetError):
            assert late.recv(1) == b""


def test_a_stalled_node_gets_no_new_request_and_finishes_those_that_it_has(shop: Shop) -> None:
    near, far = shop.proxies
    with shop.holding() as connection, ExitStack() as stack:
        until(lambda: near.passing("service:web") == NODES)
        with stalled(near, far, "waiting:web"):
            look(near, times=watch.LOOKS_SILENT - 1)
            for _ in range(3):
                stack.enter_context(closing(shop.connect())).request("POST", "/held", b"an order")
            until(lambda: shop.copies[0].posts == 3)
        shop.copies[1].release.set()
        assert connection.getresponse().status == 200


def test_a_node_that_stays_silent_loses_the_requests_of_a_former_worker(shop: Shop) -> None:
    near, far = shop.proxies
    with shop.holding("POST") as connection:
        near.reload()
        with stalled(near, far, "waiting:web"):
            look(near, times=watch.LOOKS_SILENT)
            with suppress(ConnectionError):  # HAProxy 3.0 sends no response
                assert connection.getresponse().status >= 500


@pytest.mark.parametrize(
    ("looks", "is_lost"),
    [
        (["L4TOUT L4TOUT"] * 4, True),
        (["L4TOUT L4TOUT"] * 3, False),
        (["L4TOUT L4TOUT"] * 3 + ["L4TOUT L7STS"] + ["L4TOUT L4TOUT"] * 3, False),
        (["L4TOUT L7OK"] * 40, False),
        (["L7OKC"] * 40, False),
        (["L6TOUT L7TOUT"] * 29, False),
        (["L4CON L4CON"] * 30, True),
        (["L4TOUT L7TOUT"] * 4, True),
        (["L4OK L7TOUT"] * 29, False),
        (["L4OK L7TOUT"] * 30, True),
    ],
)
def test_a_node_that_accepts_no_connection_is_lost_sooner_than_a_slow_one(
    looks: list[str], is_lost: bool
) -> None:
    silence = watch.Silence()
    lost = set[str]()
    for checks in looks:
        lost = silence.lost_nodes(
            [Server("service:web", "node1", 1, True, check) for check in checks.split()]
        )
    assert lost == ({"node1"} if is_lost else set())
