"""What a node does before its corosync starts: it takes the key and corosync.conf that its master has."""

import datetime
import socket
import ssl
from collections.abc import Iterator, Mapping
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from threading import Thread, Timer
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from fabfile.node import corosync_files as program
from fabfile.node import master as puppet


def conf(version: int) -> bytes:
    return f"totem {{\n    config_version: {version}\n}}\n".encode()


KEYS = {1: b"\1" * 256, 2: b"\2" * 256}


@pytest.mark.parametrize(
    ("here", "master", "changed"),
    [
        pytest.param((1, 1), (1, 1), [], id="nothing has changed"),
        pytest.param((1, 1), (2, 2), ["authkey", "corosync.conf"], id="both changed while it was off"),
        pytest.param((1, 1), (2, 1), ["authkey"], id="the key alone is another one"),
        pytest.param((1, 3), (1, 2), [], id="the nodes are ahead of the master"),
        pytest.param((1, 0), (1, 1), ["corosync.conf"], id="its own file is damaged"),
    ],
)
def test_what_has_changed_is_put_in_place(
    tmp_path: Path, here: tuple[int, int], master: tuple[int, int], changed: list[str]
) -> None:
    (tmp_path / "authkey").write_bytes(KEYS[here[0]])
    (tmp_path / "corosync.conf").write_bytes(conf(here[1]) if here[1] else b"stray")
    answers = {"authkey": KEYS[master[0]], "corosync.conf": conf(master[1])}
    assert program.update(answers, str(tmp_path)) == changed
    assert (tmp_path / "authkey").read_bytes() == KEYS[master[0]]
    assert sorted(path.name for path in tmp_path.iterdir()) == ["authkey", "corosync.conf"]
    if "authkey" in changed:
        assert (tmp_path / "authkey").stat().st_mode & 0o777 == 0o400


@pytest.mark.parametrize("answers", [{}, {"authkey": b"short", "corosync.conf": b""}])
def test_a_master_without_the_files_changes_nothing(tmp_path: Path, answers: Mapping[str, bytes]) -> None:
    assert program.update(answers, str(tmp_path)) == []
    assert list(tmp_path.iterdir()) == []


class Handler(BaseHTTPRequestHandler):
    """A Puppet server that has the key and no corosync.conf."""

    def do_GET(self) -> None:
        has = self.path == "/puppet/v3/file_content/cluster/authkey?environment=production"
        body = KEYS[2] if has else b"Not Found"
        self.send_response(200 if has else 404)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: Any) -> None: ...


def certify(ssldir: Path, name: str) -> None:
    """A certificate of that name, which is its own authority."""
    key = ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
    now = datetime.datetime.now(datetime.UTC)
    made = (
        x509.CertificateBuilder(subject, subject, key.public_key(), x509.random_serial_number())
        .not_valid_before(now - datetime.timedelta(days=1))
        .not_valid_after(now + datetime.timedelta(days=1))
        .add_extension(x509.SubjectAlternativeName([x509.DNSName(name)]), critical=False)
        .sign(key, hashes.SHA256())
    )
    for folder in ("certs", "private_keys"):
        (ssldir / folder).mkdir(parents=True, exist_ok=True)
    text = made.public_bytes(serialization.Encoding.PEM)
    (ssldir / f"certs/{name}.pem").write_bytes(text)
    (ssldir / "certs/ca.pem").write_bytes(text)
    plain = (
        serialization.Encoding.PEM,
        serialization.PrivateFormat.PKCS8,
        serialization.NoEncryption(),
    )
    (ssldir / f"private_keys/{name}.pem").write_bytes(key.private_bytes(*plain))


@pytest.fixture
def master(tmp_path: Path) -> Iterator[int]:
    """The port of a server that admits the nodes of its authority alone."""
    certify(tmp_path, "localhost")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "certs/localhost.pem", tmp_path / "private_keys/localhost.pem")
    context.load_verify_locations(tmp_path / "certs/ca.pem")
    context.verify_mode = ssl.CERT_REQUIRED
    with HTTPServer(("localhost", 0), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        thread = Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01})
        thread.start()
        yield server.server_port
        server.shutdown()
        thread.join()


def test_the_master_is_asked_as_the_agent_would_ask_it(
    tmp_path: Path, master: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    block = (
        f"{puppet.MARK} the next empty line.\ncertname = localhost\nserver = localhost\n\nserver = other\n"
    )
    (tmp_path / "puppet.conf").write_text(f"[main]\n{block}")
    monkeypatch.setattr(puppet, "AGENTS", {"/nowhere": "", str(tmp_path): str(tmp_path)})
    monkeypatch.setattr(puppet, "PORT", master)
    assert puppet.fetch(puppet.agent_settings(), ("authkey", "corosync.conf"), 6) == {"authkey": KEYS[2]}


def test_a_master_that_does_not_respond_is_not_waited_for(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    certify(tmp_path, "localhost")
    monkeypatch.setattr(puppet, "PORT", 1)
    with pytest.raises(OSError, match="refused"):
        puppet.fetch(
            {"server": "localhost", "certname": "localhost", "ssldir": str(tmp_path)}, ("authkey",), 6
        )


def test_a_node_without_a_certificate_asks_nobody(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "puppet.conf").write_text(f"{puppet.MARK}\ncertname = node0.demo\nserver = pm\n")
    monkeypatch.setattr(puppet, "AGENTS", {str(tmp_path): str(tmp_path / "ssl")})
    assert puppet.agent_settings() is None
    assert program.main([]) == 0


def test_a_busy_master_has_more_time_for_its_handshake_than_a_dead_one_for_the_connection(
    master: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(puppet, "PORT", master)
    monkeypatch.setattr(puppet, "CONNECT_TIMEOUT", 0.1)
    settings = {"ssldir": str(tmp_path), "certname": "localhost", "server": "localhost"}
    # The server shakes hands with one client at a time, and this one says nothing.
    with socket.create_connection(("localhost", master)) as silent:
        Timer(1.0, silent.shutdown, [socket.SHUT_RDWR]).start()
        assert puppet.fetch(settings, ("authkey",), 30) == {"authkey": KEYS[2]}
