"""Clients of a cluster's proxy, on this host.  They need no DNS."""

import json
import socket
import ssl
import threading
import time
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass, field
from functools import cache
from http.client import HTTPConnection, HTTPException
from typing import Any

from cryptography import x509

from .lab import Cluster


@cache
def _context(authority: str, protocols: tuple[str, ...]) -> ssl.SSLContext:
    """It takes longer to make than a handshake."""
    context = ssl.create_default_context(cadata=authority)
    context.set_alpn_protocols(protocols)
    return context


@dataclass(frozen=True)
class Site:
    """A name at one address.  `authority`: the PEM that verifies its certificate.  `patience`: seconds."""

    name: str
    address: str
    authority: str
    patience: float = 30

    def open(self, *protocols: str) -> ssl.SSLSocket:
        context = _context(self.authority, protocols or ("http/1.1",))
        plain = socket.create_connection((self.address, 443), timeout=self.patience)
        return context.wrap_socket(plain, server_hostname=self.name)

    def connect(self) -> HTTPConnection:
        """A connection that fails, instead of connecting again, if the server closes it without a word."""
        connection = HTTPConnection(self.name)
        connection.sock = self.open()
        connection.auto_open = 0
        return connection

    def request(self, path: str = "/", body: bytes | None = None, **headers: str) -> tuple[int, bytes]:
        with closing(self.connect()) as connection:
            connection.request("GET" if body is None else "POST", path, body, headers)
            response = connection.getresponse()
            return response.status, response.read()

    def json(self, path: str = "/", body: bytes | None = None, **headers: str) -> Any:
        status, content = self.request(path, body, **headers)
        assert status == 200, (status, content)
        return json.loads(content)

    def certificate(self) -> x509.Certificate | None:
        """The one that it serves; None if that is not valid."""
        try:
            with self.open() as connection:
                return x509.load_der_x509_certificate(connection.getpeercert(binary_form=True) or b"")
        except ssl.SSLCertVerificationError:
            return None


def own_authority(cluster: Cluster) -> str:
    return (cluster.home.path / "clusters" / cluster.name / "secrets/proxy-authority.crt").read_text()


def node_addresses(cluster: Cluster) -> list[str]:
    machines = json.loads(cluster.ok("cluster.nodes.list", "--json").out)
    return [machine["address"] for machine in machines if machine["role"] == "node"]


@dataclass
class Load:
    """The versions and nodes that have answered; and each failure, with the time at which it was sent."""

    answers: list[Any] = field(default_factory=list)
    failures: list[tuple[float, str]] = field(default_factory=list)
    # For each WebSocket that has ended, its last bytes.
    endings: list[bytes] = field(default_factory=list)


@contextmanager
def load(sites: Sequence[Site], *, slow: bool = True) -> Iterator[Load]:
    """100 requests a second on kept-alive connections, half of them POST; some of 5 s, and a WebSocket."""
    result = Load()
    ended = threading.Event()
    jobs = [(_keep_asking, sites[number % len(sites)], "/") for number in range(10)]
    if slow:
        jobs += [(_keep_asking, site, "/slow") for site in sites]
        jobs.append((_keep_pinging, sites[0], "/socket"))
    threads = [threading.Thread(target=job, args=(site, path, result, ended)) for job, site, path in jobs]
    for thread in threads:
        thread.start()
    try:
        yield result
    finally:
        ended.set()
        for thread in threads:
            thread.join()


def _keep_asking(site: Site, path: str, result: Load, ended: threading.Event) -> None:
    connection = None
    body = None
    while not ended.wait(0.1):
        body = b"an order" if body is None and path == "/" else None
        sent = time.monotonic()
        try:
            if connection is None or connection.sock is None:
                connection = site.connect()
            connection.request("GET" if body is None else "POST", path, body)
            response = connection.getresponse()
            content = response.read()
        except (OSError, HTTPException) as error:
            result.failures.append((sent, f"{site.address}{path}: {error!r}"))
            connection = None
            continue
        if response.status == 200:
            result.answers.append(json.loads(content))
        else:
            result.failures.append((sent, f"{site.address}{path}: {response.status}"))
    if connection:
        connection.close()


def open_websocket(site: Site) -> ssl.SSLSocket:
    connection = site.open()
    lines = ["GET /socket HTTP/1.1", f"Host: {site.name}", "Upgrade: websocket", "Connection: Upgrade"]
    lines += ["Sec-WebSocket-Version: 13", "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==", "", ""]
    connection.sendall("\r\n".join(lines).encode())
    assert connection.recv(4096).startswith(b"HTTP/1.1 101")
    return connection


PING = b"\x89\x80mask"
PONG = b"\x8a\x00"


def _keep_pinging(site: Site, path: str, result: Load, ended: threading.Event) -> None:
    while not ended.is_set():
        frame = PONG
        try:
            with open_websocket(site) as connection:
                while frame == PONG and not ended.wait(0.2):
                    connection.sendall(PING)
                    frame = connection.recv(16)
        except (OSError, AssertionError) as error:
            result.failures.append((time.monotonic(), f"{site.address}{path}: {error!r}"))
            ended.wait(0.2)
        if frame != PONG:
            result.endings.append(frame.removeprefix(PONG))
