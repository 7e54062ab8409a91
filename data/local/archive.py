"""Serves Debian's archive to the machines of one cluster, as the proxy of their apt for deb.debian.org.

    archive.py FOLDER ADDRESS:PORT CACHE

`machine` starts it.  FOLDER is the cluster's own: `environment` has the proxy variables of the user, and
`alive` is locked while the server listens.  All clusters share the folder CACHE.

It is no general proxy: a request chooses a file of the archive, never a host.  Machines verify the archive's
signatures themselves.
"""

import fcntl
import os
import re
import sys
from contextlib import suppress
from functools import partial
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler
from ipaddress import ip_address, ip_interface
from pathlib import Path
from socketserver import ThreadingTCPServer
from typing import Any
from urllib.parse import unquote

from archive_cache import Cache
from archive_mirrors import DownloadError, Mirrors

# No part of the path begins with a dot, so none leaves the archive.
_URL = re.compile(
    r"http://deb\.debian\.org/(?P<archive>debian|debian-security)"
    r"/(?P<path>(dists|pool)(/\w[\w.+~-]*)+)",
    re.ASCII,
)


class Server(ThreadingTCPServer):
    """Listens on the host's address in a cluster's network.

    Not an HTTPServer: that looks up its own name first, which takes long on an offline host.
    """

    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 64

    def __init__(self, address: str, port: int, cache: Cache) -> None:
        self.cache = cache
        self.mirrors = Mirrors()
        self._host = ip_interface(f"{address}/24")
        super().__init__((address, port), Handler)

    def verify_request(self, request: Any, client_address: Any) -> bool:
        """Linux accepts packets for an address on every interface, so other networks can connect, too."""
        client = ip_address(client_address[0])
        return client in self._host.network and client != self._host.ip


class Handler(BaseHTTPRequestHandler):
    """One connection of a machine's apt."""

    server: Server
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    # Seconds.  A machine that loses power does not close its connections.
    timeout = 120

    def handle(self) -> None:
        with suppress(ConnectionError):
            super().handle()

    def do_GET(self) -> None:
        url = _URL.fullmatch(unquote(self.path))
        if not url:
            self._refuse(HTTPStatus.FORBIDDEN, "The host serves only Debian's archive")
            return

        download = partial(self.server.mirrors.download, url["archive"], url["path"])
        try:
            file = self.server.cache.open(f"{url['archive']}/{url['path']}", download)
        except DownloadError as error:
            self._refuse(error.status, str(error))
            return
        except OSError as error:
            self._refuse(HTTPStatus.INTERNAL_SERVER_ERROR, f"The host cannot store the file: {error}")
            return

        with file:
            self.send_response(HTTPStatus.OK)
            self.send_header("Content-Length", str(os.fstat(file.fileno()).st_size))
            self.end_headers()
            self.connection.sendfile(file)

    def _refuse(self, status: HTTPStatus, reason: str) -> None:
        """apt shows only the status line.  But without a body it also claims that the archive is unsigned."""
        body = reason.encode("ascii", "replace")
        self.send_response(status, body.decode())
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: Any) -> None:
        """A log would grow without bound, and machines get the reason of each failure."""


def main(folder: str, address: str, cache: str) -> None:
    for line in Path(folder, "environment").read_text().splitlines():
        name, _, value = line.partition("=")
        os.environ[name] = value

    host, _, port = address.rpartition(":")
    with Server(host, int(port), Cache(Path(cache))) as server, open(f"{folder}/alive", "a") as alive:
        fcntl.flock(alive, fcntl.LOCK_EX)
        server.serve_forever(poll_interval=3600)


if __name__ == "__main__":
    main(*sys.argv[1:])
