"""A stream to a published port arrives whole, also through another node."""

import os
import socket
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import pytest

from fabfile.core.spec import routes
from fabfile.node.proxy import copies, watch
from tests.builders import service, spec

from .rig import Proxy, proxies, until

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


@as_root
def test_a_download_whose_service_is_lost_ends_with_a_reset(tmp_path: Path) -> None:
    silence = watch.Silence()

    def has_given_up() -> bool:
        with started[0].here():
            return "node1" in watch.look(silence)

    with stream(tmp_path) as (client, listener, started), listener.accept()[0] as server:
        server.sendall(b"half")
        assert client.recv(10) == b"half"
        with started[1].frozen():
            until(has_given_up)
            with pytest.raises(ConnectionResetError):
                client.recv(10)
