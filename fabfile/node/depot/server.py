"""depot.server: answers one connection of another node, which systemd passes as standard input.

It serves the depot at the URLs of the Puppet master's file server, with the Puppet agent's certificate.
It also takes the copies of that node's logs.
"""

import ipaddress
import os
import re
import shutil
import socket
import ssl
from contextlib import suppress
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler
from typing import Any

from .. import corosync, master
from ..logs import copies
from ..logs.store import Store
from ..quorum import standing
from ..shared.contract import QUORUM_FOLDER
from ..shared.releases import layout
from . import store

_HANDSHAKE_TIMEOUT = 10  # seconds
_URL = re.compile(r"/puppet/v3/file_content/cluster/(?P<archive>sirikata/)?(?P<name>\w[\w.-]*)(\?.*)?")


def file_at(url: str) -> str:
    """The path of the file that a URL names; empty if it names none of the depot."""
    match = _URL.fullmatch(url)
    if match is None:
        return ""
    if match["archive"]:
        return layout.blob(match["name"])
    if match["name"] in (standing.MEMBERS_DOCUMENT, standing.ISOLATED_DOCUMENT):
        return f"{QUORUM_FOLDER}/{match['name']}"
    return store.path(match["name"])


def is_member(certname: str, address: str, cluster: str) -> bool:
    """Whether a client is a present member of the cluster.

    A shared Puppet master also certifies strangers, and a replaced host still has a certificate.
    """
    node, _, domain = certname.partition(".")
    expected = corosync.address_of(node)
    if domain != cluster or not expected:
        return False
    return ipaddress.ip_address(address.removeprefix("::ffff:")) == ipaddress.ip_address(expected)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    timeout = 120  # seconds without a byte
    disable_nagle_algorithm = True

    def __init__(self, connection: ssl.SSLSocket, node: str) -> None:
        self._node = node
        self._logs: Store | None = None
        super().__init__(connection, connection.getpeername(), None)  # type: ignore[arg-type]  # systemd serves

    def do_GET(self) -> None:
        path = file_at(self.path)
        if not os.path.isfile(path):
            self._begin(HTTPStatus.NOT_FOUND, 0)
            return
        with open(path, "rb") as file:
            self._begin(HTTPStatus.OK, os.fstat(file.fileno()).st_size)
            shutil.copyfileobj(file, self.wfile)

    def do_POST(self) -> None:
        request = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path != copies.URL:
            self._begin(HTTPStatus.NOT_FOUND, 0)
            return
        self._logs = self._logs or Store(self._node)
        answer = copies.receive(self._logs, request)
        self._begin(HTTPStatus.OK, len(answer))
        self.wfile.write(answer)

    def _begin(self, status: HTTPStatus, length: int) -> None:
        self.send_response_only(status)
        self.send_header("Content-Length", str(length))
        self.end_headers()


def serve(plain: socket.socket, settings: dict[str, str]) -> None:
    """Answer the requests of a connection, if it comes from a member.  Raises OSError."""
    context = master.tls_context(settings, ssl.PROTOCOL_TLS_SERVER)
    plain.settimeout(_HANDSHAKE_TIMEOUT)
    with context.wrap_socket(plain, server_side=True) as connection:
        certificate: Any = connection.getpeercert()
        subject = dict(field[0] for field in certificate["subject"])
        certname = subject.get("commonName", "")
        if is_member(certname, connection.getpeername()[0], settings["certname"].partition(".")[2]):
            Handler(connection, certname.partition(".")[0])


def main(_arguments: list[str]) -> int:
    settings = master.agent_settings()
    if settings:
        with suppress(OSError, ValueError):  # the client reports it
            serve(socket.socket(fileno=0), settings)
    return 0
