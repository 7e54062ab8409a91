"""A stream to a published port or from a container arrives whole, also through another node."""

import json
import os
import socket
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path
from unittest.mock import patch

import pytest

from fabfile.core.spec import routes, streams
from fabfile.node.containers import layout, network
from fabfile.node.proxy import copies, resets, watch
from fabfile.node.proxy.layout import LINKS_SOCKET
from fabfile.node.shared.containers import source_address
from tests.builders import service, spec

from .rig import HAPROXY, Proxy, proxies, until

PUBLIC = 2222
as_root = pytest.mark.skipif(os.geteuid() != 0, reason="needs root")


@contextmanager
def stream(folder: Path) -> Iterator[tuple[socket.socket, socket.socket, list[Proxy]]]:
    """A client on node0, and the socket at which a service on node1 listens."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(20)
        git = service(publish=(f"{PUBLIC}:{listener.getsockname()[1]}",))
        with proxies(folder, spec(services=(git,))) as started:
            with started[1].here():
                copies.serve(git.id, "0")
            until(lambda: started[0].down(f"stream:{git.id}") == {"node0", "node0.fallback"})
            with socket.create_connection(("127.0.0.1", started[0].ports[PUBLIC]), 60) as client:
                yield client, listener, started


def test_an_upload_outlasts_a_long_pause_of_its_reader(tmp_path: Path) -> None:
    size = 60 << 20
    with stream(tmp_path) as (client, listener, _), ThreadPoolExecutor() as pool:
        sent = pool.submit(client.sendall, bytes(size))
        with listener.accept()[0] as server, server.makefile("rb") as received:
            time.sleep(30)
            assert len(received.read(size)) == size
        sent.result()


def test_a_client_that_closes_its_direction_at_once_gets_the_answer(tmp_path: Path) -> None:
    with stream(tmp_path) as (client, listener, _):
        client.sendall(b"question")
        client.shutdown(socket.SHUT_WR)
        with listener.accept()[0] as server, server.makefile("rb") as received:
            assert received.read() == b"question"
            server.sendall(b"answer")
        assert client.recv(10) == b"answer"


@as_root
def test_an_upload_whose_first_node_is_lost_ends_with_a_reset(tmp_path: Path) -> None:
    with stream(tmp_path) as (client, listener, started):
        client.sendall(b"half")
        with listener.accept()[0] as server:
            server.settimeout(20)
            assert server.recv(10) == b"half"
            # As the kernel does when its keepalives get no answer.
            tunnel = f"src 127.0.0.1:{started[1].ports[routes.DATABASE_PEERS]}"
            subprocess.run(["ss", "--tcp", "--kill", "state", "established", tunnel], check=True)
            with pytest.raises(ConnectionResetError):
                server.recv(10)


def give_up_node1(own: Proxy) -> None:
    silence = watch.Silence()
    with own.here():
        until(lambda: "node1" in watch.look(silence))


@as_root
def test_a_download_whose_service_is_lost_ends_with_a_reset(tmp_path: Path) -> None:
    with stream(tmp_path) as (client, listener, started), listener.accept()[0] as server:
        server.sendall(b"half")
        assert client.recv(10) == b"half"
        with started[1].frozen():
            give_up_node1(started[0])
            with pytest.raises(ConnectionResetError):
                client.recv(10)


@contextmanager
def container(units: Path, name: str, own: Proxy, target: tuple[str, int]) -> Iterator[socket.socket]:
    """A connection from a network with a container's relay.  It has the same port in each of them."""
    folder = units / name
    folder.mkdir(parents=True)
    settings = network._RELAY_SETTINGS.format(source=source_address(name))
    settings = settings.replace(LINKS_SOCKET, f"{own.folder}/links.sock").replace(" haproxy\n", " root\n")
    (folder / "relay.cfg").write_text(settings)
    rule = f"type nat hook output priority -100; ip daddr {target[0]} ip protocol tcp dnat to {layout.RELAY};"

    def connect() -> socket.socket:
        os.unshare(os.CLONE_NEWNET)  # only this thread's
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        subprocess.run(["nft", f"table ip container {{ chain services {{ {rule} }}; }}"], check=True)
        relay = stack.enter_context(subprocess.Popen([HAPROXY, "-db", "-f", f"{folder}/relay.cfg"]))
        stack.callback(relay.kill)
        (folder / layout.PID).write_text(str(relay.pid))
        (folder / layout.REQUEST).write_text(json.dumps({"service": name}))
        until(lambda: layout.RELAY in subprocess.check_output(["ss", "-ntl"], text=True))
        return stack.enter_context(socket.create_connection(target, 20, ("127.0.0.1", 40000)))

    with ExitStack() as stack, ThreadPoolExecutor(1) as pool:
        yield pool.submit(connect).result()


@as_root
@pytest.mark.parametrize("is_reloaded", [False, True], ids=["current worker", "former worker"])
def test_only_the_container_whose_service_is_lost_gets_a_reset(tmp_path: Path, is_reloaded: bool) -> None:
    units = tmp_path / "units"
    with ExitStack() as stack, patch.object(resets, "UNIT_FOLDERS", str(units)):
        listener = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        listener.settimeout(20)
        port = listener.getsockname()[1]
        near, far = service("near", publish=(f"2222:{port}",)), service("far", publish=(f"2223:{port}",))
        users = [service(name, image="busybox") for name in ("of-near", "of-far")]
        started = stack.enter_context(proxies(tmp_path, spec(services=(near, far, *users))))
        addresses = streams.addresses([near.id, far.id])

        for proxy, name in zip(started, (near.id, far.id), strict=True):
            with proxy.here():
                copies.serve(name, "0")
        until(lambda: started[0].passing("stream:near") and started[0].passing("stream:far"))

        ends = {}
        for name in (near.id, far.id):
            client = stack.enter_context(container(units, f"of-{name}", started[0], (addresses[name], port)))
            server = stack.enter_context(listener.accept()[0])
            server.sendall(b"half")
            assert client.recv(10) == b"half"
            ends[name] = client, server

        if is_reloaded:
            started[0].reload()
        with started[1].frozen():
            give_up_node1(started[0])
            with pytest.raises(ConnectionResetError):
                ends[far.id][0].recv(10)
        client, server = ends[near.id]
        server.sendall(b"the rest")
        assert client.recv(10) == b"the rest"
