"""Real HAProxy with the configuration of the nodes, on free ports of the loopback and without root.

The variable HAPROXY names another program than Debian's, such as that of another release.
"""

import os
import re
import shutil
import signal
import socket
import ssl
import subprocess
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from http.client import HTTPConnection
from json import loads
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest

from fabfile.core.proxy import bundle
from fabfile.core.spec import routes
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.node import Node
from fabfile.effects import certificates
from fabfile.node.proxy import certificates as served
from fabfile.node.proxy import control, layout
from tests.builders import nodes

HAPROXY = os.environ.get("HAPROXY", "/usr/sbin/haproxy")
AUTHORITY = certificates.authority("tests")
_RUNTIME = layout.RUNTIME


def until(condition: Callable[[], object], seconds: float = 20) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, "it has not happened in time"
        time.sleep(0.02)


def require_http2() -> None:
    if subprocess.check_output([HAPROXY, "-v"]).startswith(b"HAProxy version 2."):
        pytest.skip("the proxy offers HTTP/2 only with Debian 13's HAProxy")


@dataclass
class Proxy:
    """The proxy of a node.  `ports`: its own for each one of a real node."""

    name: str
    folder: Path
    ports: dict[int, int] = field(default_factory=dict)

    @contextmanager
    def here(self) -> Iterator[None]:
        """Let the nodes' programs in this process work on this node."""
        names = {"MASTER_SOCKET": "master.sock", "COPIES": "copies.map", "CLOSED": "closed"}
        paths = {constant: f"{self.folder}/{name}" for constant, name in names.items()}
        with patch.multiple(layout, RUNTIME=str(self.folder), **paths):  # type: ignore[call-overload]
            yield

    @contextmanager
    def running(self) -> Iterator[None]:
        command = [HAPROXY, "-W", "-f", "haproxy.cfg", "-S", f"{self.folder}/master.sock"]
        with subprocess.Popen(command, cwd=self.folder, start_new_session=True) as master:
            self._pid = master.pid
            try:
                with self.here():
                    until(lambda: master.poll() is not None or control.responds())
                assert master.poll() is None
                yield
            finally:
                if master.poll() is None:
                    self.kill()

    def kill(self) -> None:
        os.killpg(self._pid, signal.SIGKILL)

    @contextmanager
    def frozen(self) -> Iterator[None]:
        """Give it no processor time.  Its kernel still accepts connections."""
        os.killpg(self._pid, signal.SIGSTOP)
        try:
            yield
        finally:
            os.killpg(self._pid, signal.SIGCONT)

    def reload(self) -> None:
        with self.here():
            former = set(control.workers())
            os.kill(self._pid, signal.SIGUSR2)
            until(lambda: not former.issuperset(control.workers()))

    def servers(self, backend: str) -> list[control.Server]:
        """Those of a backend in the current worker."""
        with self.here():
            return [server for server in control.servers(control.workers()[0]) if server.backend == backend]

    def passing(self, backend: str) -> set[str]:
        """The servers of a backend that have passed their last check, without the fallbacks."""
        servers = [server for server in self.servers(backend) if server.name == server.node]
        return {server.name for server in servers if server.check == "L7OK"}

    def down(self, backend: str) -> set[str]:
        return {server.name for server in self.servers(backend) if server.is_down}

    def connect_http2(self, name: str) -> socket.socket:
        require_http2()
        context = ssl.create_default_context(cadata=certificates.public(AUTHORITY).decode())
        context.set_alpn_protocols(["h2"])
        connection = socket.create_connection(("127.0.0.1", self.ports[routes.HTTPS]), 20)
        return context.wrap_socket(connection, server_hostname=name)

    def connect(
        self, name: str, source: str = "127.0.0.1", preface: bytes = b"", *, tls: bool = True
    ) -> HTTPConnection:
        """A connection from that address, which sends `preface` before TLS."""
        address = ("127.0.0.1", self.ports[routes.HTTPS if tls else routes.HTTP])
        connection = HTTPConnection(name)
        connection.sock = socket.create_connection(address, 20, (source, 0))
        connection.sock.sendall(preface)
        if tls:
            context = ssl.create_default_context(cadata=certificates.public(AUTHORITY).decode())
            connection.sock = context.wrap_socket(connection.sock, server_hostname=name)
        return connection


@contextmanager
def proxies(
    folder: Path, spec: ClusterSpec, paths: Mapping[str, str] | None = None, **credentials: Any
) -> Iterator[list[Proxy]]:
    """The running proxies of two nodes.  `paths` has this host's for those of further sockets."""
    if not shutil.which(HAPROXY):
        pytest.skip("needs the package haproxy")
    members = nodes()[:2]
    wanted = routes.routes_of(spec.services)
    issued = {name: certificates.issue(AUTHORITY, [name], client=False) for name in routes.names_of(wanted)}
    keys = bundle.Credentials(
        authority=certificates.public(AUTHORITY),
        peer=certificates.issue(AUTHORITY, [bundle.PEER_NAME], client=True),
        served=issued,
        **credentials,
    )
    document = loads(bundle.render(spec, wanted, members, keys))
    listing = served.listing({name: files[0] for name, files in document["certificates"].items()})

    started = [Proxy(node.name, folder / node.name) for node in members]
    with ExitStack() as stack:
        for proxy in started:
            for port in bundle.listening_ports(spec, wanted):
                proxy.ports[port] = stack.enter_context(_reserved_port())
        for proxy in started:
            configuration = _moved(document["configurations"][proxy.name], proxy, members, started)
            for path, own_path in (paths or {}).items():
                configuration = configuration.replace(path, own_path)
            own = {"haproxy.cfg": configuration, "certificates.list": listing, "copies.map": ""}
            proxy.folder.mkdir()
            for name, text in (document["files"] | own).items():
                (proxy.folder / name).write_text(text)
            stack.enter_context(proxy.running())
        yield started


@contextmanager
def _reserved_port() -> Iterator[int]:
    """A port that only HAProxy, which sets the same option, can share."""
    with socket.socket() as holder:
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
        holder.bind(("127.0.0.1", 0))
        yield holder.getsockname()[1]


def _moved(configuration: str, own: Proxy, members: list[Node], everyone: list[Proxy]) -> str:
    """A configuration with other addresses and paths, and without a change of the user."""
    text = configuration.replace(_RUNTIME, str(own.folder)).replace(" user haproxy mode", " mode")
    text = re.sub(r"(?m)^  (user .*|group .*|bind :::.*)\n", "", text)
    text = text.replace("log /dev/log", f"log {own.folder}/log").replace("limit 50000", "limit 1000")
    text = re.sub(r"bind [0-9.]*:(\d+)", lambda match: f"bind 127.0.0.1:{own.ports[int(match[1])]}", text)
    text = re.sub(r"published:(\d+)", lambda match: f"published:{own.ports[int(match[1])]}", text)
    text = text.replace(f"127.0.0.1:{routes.TUNNEL_END}", f"127.0.0.1:{own.ports.get(routes.TUNNEL_END)}")
    for node, proxy in zip(members, everyone, strict=True):
        for port in (routes.PEERS, routes.DATABASE_PEERS):
            text = text.replace(f"{node.address}:{port}", f"127.0.0.1:{proxy.ports.get(port)}")
    return text
