"""What a probe sends, and when its success is another program's."""

import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest

from fabfile.node.service import processes
from fabfile.node.service.parameters import Service
from fabfile.node.service.probes import Probe
from fabfile.node.service.state import State
from tests.receivers import webhook

# Opens a socket for each argument, `tcp ADDRESS` or `udp ADDRESS`, and prints the port of the first.
PROGRAM = """import socket, sys
opened = []
for kind, address in map(str.split, sys.argv[1:]):
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    opened.append(socket.socket(family, socket.SOCK_STREAM if kind == "tcp" else socket.SOCK_DGRAM))
    opened[-1].bind((address, 0))
    if kind == "tcp":
        opened[-1].listen()
import time; time.sleep(0.02)  # the kernel tells the age of processes in hundredths of a second
print(opened[0].getsockname()[1] if opened else 0, flush=True)
sys.stdin.read()"""

# Starts that program, and returns its process id and its port.
Starter = Callable[..., tuple[int, int]]


@pytest.fixture
def program() -> Iterator[Starter]:
    with ExitStack() as stack:

        def start(*sockets: str) -> tuple[int, int]:
            command = [sys.executable, "-IS", "-c", PROGRAM, *sockets]
            process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            stack.enter_context(process)
            assert process.stdout
            return process.pid, int(process.stdout.readline())

        yield start


def doubt(monkeypatch: pytest.MonkeyPatch, pid: int, ready: str, address: str = "") -> str:
    """The doubt about a probe of the service whose only process is `pid`."""
    monkeypatch.setattr(processes, "pids", lambda state: {str(pid)})
    monkeypatch.setenv("OCF_RESKEY_ready", ready)
    monkeypatch.setenv("OCF_RESKEY_address", address)
    return Probe(Service("web"), "ready").doubt(State({}))


@pytest.mark.parametrize("probe", ["tcp:{}", "tcp:127.0.0.1:{}", "http://localhost:{}/health"])
def test_the_port_of_an_older_program_is_doubted(
    program: Starter, monkeypatch: pytest.MonkeyPatch, probe: str
) -> None:
    neighbour, port = program("tcp 127.0.0.1")
    service, _ = program()
    objection = doubt(monkeypatch, service, probe.format(port))
    assert objection.startswith(f"port {port} belongs to python")
    assert f"(process {neighbour})" in objection


@pytest.mark.parametrize("is_proxied", [False, True])
def test_only_a_proxied_port_keeps_a_service_from_starting(
    program: Starter, monkeypatch: pytest.MonkeyPatch, is_proxied: bool
) -> None:
    _, port = program("tcp 127.0.0.1")
    service, _ = program()
    monkeypatch.setenv("OCF_RESKEY_port", str(port) if is_proxied else "")
    assert doubt(monkeypatch, service, f"tcp:{port}")
    assert bool(Probe(Service("web"), "ready").false_success(State({}))) == is_proxied


def test_a_probe_may_name_another_machine(program: Starter, monkeypatch: pytest.MonkeyPatch) -> None:
    _, port = program("tcp 127.0.0.1")
    service, _ = program()
    assert doubt(monkeypatch, service, f"tcp:db.example.edu:{port}") == ""


def test_a_younger_program_may_listen_for_the_service(
    program: Starter, monkeypatch: pytest.MonkeyPatch
) -> None:
    service, _ = program()
    _, port = program("tcp 127.0.0.1")
    assert doubt(monkeypatch, service, f"tcp:{port}") == ""


@pytest.mark.parametrize(
    ("sockets", "address", "is_doubted"),
    [
        (["tcp 127.0.0.1"], "10.0.3.50", True),
        (["tcp 127.0.0.1", "udp 127.0.0.2"], "10.0.3.50", True),
        (["tcp 127.0.0.1"], "", False),
        (["tcp 0.0.0.0"], "10.0.3.50", False),
        (["tcp 127.0.0.1", "tcp 0.0.0.0"], "10.0.3.50", False),
        (["tcp 127.0.0.1", "udp 0.0.0.0"], "10.0.3.50", False),
    ],
)
def test_a_service_with_an_address_is_doubted_if_it_listens_only_on_the_loopback(
    program: Starter, monkeypatch: pytest.MonkeyPatch, sockets: list[str], address: str, is_doubted: bool
) -> None:
    service, port = program(*sockets)
    objection = doubt(monkeypatch, service, f"tcp:{port}", address)
    assert objection.partition(",")[0] == (f"it listens only on localhost:{port}" if is_doubted else "")


@pytest.mark.parametrize(("option", "header"), [("", "127.0.0.1:{}"), ("www.example.edu", "www.example.edu")])
def test_an_http_probe_sends_its_host_and_names_it_if_that_is_refused(
    monkeypatch: pytest.MonkeyPatch, option: str, header: str
) -> None:
    with webhook("127.0.0.1") as server:
        monkeypatch.setenv("OCF_RESKEY_ready", f"http://127.0.0.1:{server.port}/")
        monkeypatch.setenv("OCF_RESKEY_probe_host", option)
        probe = Probe(Service("web"), "ready")
        assert probe.attempt(5) == ""
        assert server.requests[0].headers["Host"] == header.format(server.port)

        server.status = 400
        refusal = (
            f"400 Bad Request (for Host: {header.format(server.port)}; the option probe-host sets another)"
        )
        assert probe.attempt(5).endswith(refusal)


@pytest.mark.parametrize("probe", ["/health/?full=1", "http://localhost:PORT/health/?full=1"])
def test_a_probe_may_leave_the_port_to_the_cluster(monkeypatch: pytest.MonkeyPatch, probe: str) -> None:
    with webhook("127.0.0.1") as server:
        for name, value in {"ready": probe, "port": server.port, "auto_port": "true", "release": "a"}.items():
            monkeypatch.setenv(f"OCF_RESKEY_{name}", str(value))
        ready = Probe(Service("web"), "ready")
        assert ready.attempt(5) == ""
        assert server.requests[0].path == "/health/?full=1"
        assert ready.local_port == Service("web").variables()["PORT"] == str(server.port)

        server.status = 500
        assert ready.attempt(5).endswith("500 Internal Server Error")


def test_a_path_with_a_file_or_in_a_system_folder_is_a_program(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setenv("OCF_RESKEY_port", "8000")
    (tmp_path / "check").touch()
    for path in (str(tmp_path / "check"), "/usr/bin/no-such-check"):
        monkeypatch.setenv("OCF_RESKEY_ready", path)
        assert Probe(Service("web"), "ready").program == path
    assert "PORT" not in Service("web").variables()


@contextmanager
def forcing_https(status: int) -> Iterator[int]:
    """The port of an application that redirects to HTTPS, and gives that status to the proxy's requests."""

    class Application(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            forwarded = [self.headers[f"X-Forwarded-{name}"] for name in ("Proto", "Port", "Host", "For")]
            is_https = forwarded == ["https", "443", "shop.example.org", "127.0.0.1"]
            self.send_response(status if is_https else 301)
            self.end_headers()

    with HTTPServer(("127.0.0.1", 0), Application) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield server.server_port
        finally:
            server.shutdown()


@pytest.mark.parametrize(
    ("has_domain", "status", "failure"),
    [(True, 500, "500 Internal Server Error"), (True, 200, ""), (True, 404, ""), (False, 500, "")],
)
def test_the_probe_of_a_service_with_a_domain_gets_past_a_redirection_to_https(
    monkeypatch: pytest.MonkeyPatch, has_domain: bool, status: int, failure: str
) -> None:
    with forcing_https(status) as port:
        monkeypatch.setenv("OCF_RESKEY_ready", f"http://127.0.0.1:{port}/")
        monkeypatch.setenv("OCF_RESKEY_probe_host", "shop.example.org")
        monkeypatch.setenv("OCF_RESKEY_port", str(port) if has_domain else "")
        assert Probe(Service("web"), "ready").attempt(5).partition("HTTP/1.0 ")[2] == failure
