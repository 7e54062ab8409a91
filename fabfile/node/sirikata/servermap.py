"""Sirikata's HTTP server map: the present address of each space server.

    GET  /internal[?server=N]   the address of server N for space servers; without N: of any server
    GET  /external[?server=N]   its address for object hosts
                                {"server": 1, "host": "198.18.3.11", "port": "6667"}
    GET  /                      all servers
    POST /internal?server=N     {"host": "198.18.3.12", "port": "6666"}; likewise /external
    POST /                      {"server": N, "internal": "HOST:PORT", "external": "HOST:PORT", "service": ID}

Only root on the cluster's members may post, from a port below 1024: `run` does, before it becomes a space
server.  A post is answered once it is stored in Pacemaker's configuration, so the map has every acknowledged
post on whichever node it starts (places.py).  A server that is a service of the cluster is removed with it.
"""

import argparse
import http.server
import json
import random
import re
import socket
import sys
import threading
import time
from collections.abc import Callable
from ipaddress import IPv6Address, ip_address
from urllib.parse import parse_qs, urlsplit

from .. import corosync
from ..shared.contract import MAP_PREFIX
from . import places
from .places import Server

SIDES = ("/internal", "/external")
MAX_POST_BYTES = 4096
MAX_AGE = 5  # seconds until the configuration is read again
MAX_AGE_IF_UNKNOWN = 1  # the same, for a server that is not in the map
ROOTS_PORTS = 1024  # those below it are root's


class Refused(Exception):
    """A request is refused with an HTTP status."""

    def __init__(self, status: int, reason: str) -> None:
        super().__init__(reason)
        self.status = status


class ServerMap:
    """The servers in the cluster's configuration."""

    def __init__(self, name: str) -> None:
        self._name = name
        self._lock = threading.Lock()
        self._read()

    def servers(self) -> dict[int, Server]:
        with self._lock:
            self._refresh(MAX_AGE)
            return dict(sorted(self._servers.items()))

    def find(self, number: int | None) -> tuple[int, Server]:
        """A server with its number; any server if `number` is None.  Raises Refused."""
        with self._lock:
            self._refresh(MAX_AGE if number in self._servers else MAX_AGE_IF_UNKNOWN)
            if number is None:
                if not self._servers:
                    raise Refused(404, "no server yet")
                number = random.choice(list(self._servers))
            if number not in self._servers:
                raise Refused(404, f"no server {number}")
            return number, self._servers[number]

    def store(self, number: int, posted: Server) -> None:
        """Empty fields keep their values; the first post sets both sides.  Raises Refused."""
        with self._lock:
            endpoint = posted.internal or posted.external
            previous = self._servers.get(number, Server(endpoint, endpoint))
            server = Server(
                posted.internal or previous.internal,
                posted.external or previous.external,
                posted.service or previous.service,
            )
            try:
                places.publish(f"{MAP_PREFIX}{self._name}-{number}", " ".join(server).strip())
            except places.Unavailable as error:
                raise Refused(503, f"it cannot be stored: {error}") from error
            self._servers[number] = server

    def _read(self) -> None:
        self._servers: dict[int, Server] = places.read().server_maps().get(self._name, {})
        self._read_at = time.monotonic()

    def _refresh(self, max_age: float) -> None:
        """Servers may have been removed, or published without this map."""
        if time.monotonic() <= self._read_at + max_age:
            return
        try:
            self._read()
        except places.Unavailable as error:
            print(f"servermap: {error}", file=sys.stderr, flush=True)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    timeout = 30  # seconds that a silent connection is kept
    server_map: ServerMap

    def do_GET(self) -> None:
        self._respond(self._get)

    def do_HEAD(self) -> None:
        self._respond(self._get)

    def do_POST(self) -> None:
        self._respond(self._post)

    def log_request(self, code: int | str = "-", size: int | str = "-") -> None:
        """Log changes and failures, not every query."""
        if self.command == "POST" or code != 200:
            super().log_request(code, size)

    def _respond(self, handle: Callable[[], object]) -> None:
        try:
            answer = handle()
            status = 200
        except Refused as refusal:
            answer = {"error": str(refusal)}
            status = refusal.status
            self.close_connection = True

        body = json.dumps(answer).encode() + b"\n"
        self.send_response(status)
        self.send_header("Content-Type", "application/json")  # Sirikata accepts exactly this
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def _get(self) -> object:
        path, number = _parse_url(self.path)
        if path == "/":
            listing = {}
            for number, server in self.server_map.servers().items():
                listing[number] = {"internal": server.internal, "external": server.external}
            return listing
        if path not in SIDES:
            raise Refused(404, f"no {path} here: /internal, /external")

        number, server = self.server_map.find(number)
        endpoint = server.internal if path == "/internal" else server.external
        host, _, port = endpoint.rpartition(":")
        return {"server": number, "host": host, "port": port}

    def _post(self) -> object:
        address, port = self.client_address
        if not is_member(address):
            raise Refused(403, f"{address} is not a member of the cluster")
        if port >= ROOTS_PORTS:
            raise Refused(403, f"only root may post, from a port below {ROOTS_PORTS}")

        path, number_in_url = _parse_url(self.path)
        body = self._read_body()
        server = _parse_server(path, body)
        number = body.get("server") if path == "/" else number_in_url
        if not isinstance(number, int) or not 0 < number < 2**31:
            raise Refused(400, "server=N is missing: an integer from 1")

        self.server_map.store(number, server)
        return {"server": number}

    def _read_body(self) -> dict[str, object]:
        length = self.headers.get("Content-Length", "")
        if not length.isdecimal() or int(length) > MAX_POST_BYTES:
            raise Refused(413, f"the Content-Length must be {MAX_POST_BYTES} at most")
        try:
            body = json.loads(self.rfile.read(int(length)))
        except ValueError as error:
            raise Refused(400, f"not valid JSON: {error}") from error
        if not isinstance(body, dict):
            raise Refused(400, "not a JSON object")
        return body


def _parse_url(url: str) -> tuple[str, int | None]:
    """The path, and the number of a server."""
    parts = urlsplit(url)
    numbers = parse_qs(parts.query).get("server")
    if not numbers:
        return parts.path, None
    if not re.fullmatch("[1-9][0-9]{0,8}", numbers[0]):
        raise Refused(400, f"server={numbers[0]} is not an integer from 1")
    return parts.path, int(numbers[0])


def _parse_server(path: str, body: dict[str, object]) -> Server:
    if path in SIDES:
        endpoint = _parse_endpoint(f"{body.get('host')}:{body.get('port')}")
        return Server(endpoint, "") if path == "/internal" else Server("", endpoint)
    if path != "/":
        raise Refused(404, f"no {path} here: /, /internal, /external")

    internal = _parse_endpoint(body.get("internal"))
    external = _parse_endpoint(body.get("external"))
    service = body.get("service", "")
    if not isinstance(service, str) or not re.fullmatch("[A-Za-z0-9_-]{0,63}", service):
        raise Refused(400, f"{service!r} is not the id of a service")
    return Server(internal, external, service)


def _parse_endpoint(value: object) -> str:
    host, _, port = str(value).rpartition(":")
    if not places.HOST.fullmatch(host) or not re.fullmatch("[0-9]{1,5}", port) or not 0 < int(port) < 65536:
        raise Refused(400, f"{value!r} is not HOST:PORT")
    return f"{host}:{port}"


def is_member(address: str) -> bool:
    """Whether an address is this machine's, or in corosync.conf."""
    peer = ip_address(address)
    if isinstance(peer, IPv6Address) and peer.ipv4_mapped:
        peer = peer.ipv4_mapped
    if peer.is_loopback:
        return True

    for name in corosync.member_addresses():
        try:
            records = socket.getaddrinfo(name, None)
        except OSError:
            continue
        if any(ip_address(socket_address[0]) == peer for *_, socket_address in records):
            return True
    return False


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--port", type=int, default=6700)
    parser.add_argument("--name", default="servermap", help="its name in the cluster's configuration")
    options = parser.parse_args(arguments)

    try:
        Handler.server_map = ServerMap(options.name)
        server = http.server.ThreadingHTTPServer(("0.0.0.0", options.port), Handler)
    except (places.Unavailable, OSError) as error:
        sys.exit(f"servermap: {error}")
    server.serve_forever()
    return 0
