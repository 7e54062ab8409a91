"""Requests to etcd and Patroni, against a server that requires a node's certificate as they do."""

import socket
import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from fabfile.effects import certificates
from fabfile.node.postgresql.patroni import https


@pytest.fixture
def context(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> ssl.SSLContext:
    monkeypatch.setattr(https, "FOLDER", tmp_path)
    return certify(tmp_path)


def certify(tmp_path: Path) -> ssl.SSLContext:
    """Give the node a certificate of a new authority.  Returns the server's side of TLS."""
    authority = certificates.authority("demo")
    (tmp_path / "ca.crt").write_bytes(certificates.public(authority))
    (tmp_path / "node.pem").write_bytes(certificates.issue(authority, ["localhost"], client=True))

    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=tmp_path / "ca.crt")
    context.load_cert_chain(tmp_path / "node.pem")
    context.verify_mode = ssl.CERT_REQUIRED
    return context


@contextmanager
def serving(context: ssl.SSLContext, protocol: str) -> Iterator[tuple[str, list[socket.socket]]]:
    """The address of a server, and the connections that it has accepted."""
    accepted: list[socket.socket] = []

    class Handler(BaseHTTPRequestHandler):
        protocol_version = protocol

        def setup(self) -> None:
            accepted.append(self.request)
            super().setup()

        def do_GET(self) -> None:
            self.send_response(200)
            self.send_header("Content-Length", "2")
            self.end_headers()
            self.wfile.write(b"ok")

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"localhost:{server.server_port}", accepted
        finally:
            server.shutdown()
            for connection in https._connections.idle.values():
                connection.close()
            https._connections.idle.clear()


@pytest.mark.parametrize(("protocol", "connections"), [("HTTP/1.1", 1), ("HTTP/1.0", 3)])
def test_a_connection_is_kept_if_the_server_allows_it(
    context: ssl.SSLContext, protocol: str, connections: int
) -> None:
    with serving(context, protocol) as (address, accepted):
        for _ in range(3):
            assert https.request(address, "GET", "/", timeout=10) == (200, "ok")
    assert len(accepted) == connections


def test_a_request_succeeds_after_the_server_has_closed_the_connection(context: ssl.SSLContext) -> None:
    with serving(context, "HTTP/1.1") as (address, accepted):
        https.request(address, "GET", "/", timeout=10)
        accepted[0].shutdown(socket.SHUT_RDWR)
        assert https.request(address, "GET", "/", timeout=10) == (200, "ok")
    assert len(accepted) == 2


def test_a_running_program_follows_a_new_authority(context: ssl.SSLContext, tmp_path: Path) -> None:
    with serving(context, "HTTP/1.0") as (address, _):
        https.request(address, "GET", "/", timeout=10)
    with serving(certify(tmp_path), "HTTP/1.0") as (address, _):
        assert https.request(address, "GET", "/", timeout=10) == (200, "ok")
