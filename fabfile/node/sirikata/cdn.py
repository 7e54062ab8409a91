"""Runs nginx, and answers for it the two requests by which Sirikata loads a file `meerkat:///PATH`.

sirikata.cdn SOCKET NGINX [ARGUMENT]...

HEAD /dns/PATH       the headers Hash, with the file's SHA-256 checksum, and File-Size
GET  /download/HASH  the file with that checksum, which nginx sends (X-Accel-Redirect)
"""

import hashlib
import http.server
import os
import pwd
import socketserver
import subprocess
import threading
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache
from urllib.parse import quote, unquote, urlsplit

from .. import files

ROOT = "/var/lib/sirikata/cdn"
USER = "www-data"  # that of nginx's workers: cdn.conf

_paths: dict[str, str] = {}  # the last file that had each checksum


def checksum(path: str) -> str:
    """The SHA-256 checksum of a file below ROOT; empty if it cannot be read."""
    with suppress(OSError):
        if os.path.isfile(ROOT + path):
            status = os.stat(ROOT + path)
            digest = _digest(path, (status.st_ino, status.st_size, status.st_ctime_ns))
            _paths[digest] = path
            return digest
    return ""


@lru_cache(maxsize=100_000)
def _digest(path: str, version: tuple[int, ...]) -> str:
    with open(ROOT + path, "rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def find(digest: str) -> str:
    """The path of a file with that checksum; empty if there is none."""
    for path in _candidates(digest):
        if digest and checksum(path) == digest:
            return path
    return ""


def _candidates(digest: str) -> Iterator[str]:
    """A client may have looked its name up on another node, or before a restart."""
    if digest in _paths:
        yield _paths[digest]
    for folder, _, names in os.walk(ROOT):
        for name in names:
            yield f"{folder}/{name}".removeprefix(ROOT)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        # Normalized first, so that no `..` leads out of ROOT.
        requested = os.path.normpath(unquote(urlsplit(self.path).path))
        headers = {}
        if requested.startswith("/dns/"):
            path = requested.removeprefix("/dns")
            if digest := checksum(path):
                # Sirikata rejects an answer with a Content-Length.
                headers = {"Hash": digest, "File-Size": str(os.path.getsize(ROOT + path))}
        elif path := find(requested.removeprefix("/download/")):
            headers = {"X-Accel-Redirect": quote(os.fsencode(path))}

        self.send_response_only(200 if headers else 404)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()

    def do_HEAD(self) -> None:
        self.do_GET()

    def address_string(self) -> str:
        return "nginx"


def main(arguments: list[str]) -> int:
    socket_path, *nginx = arguments
    files.remove(socket_path)
    server = socketserver.ThreadingUnixStreamServer(socket_path, Handler)
    server.daemon_threads = True
    process = subprocess.Popen(nginx)

    if os.getuid() == 0:
        account = pwd.getpwnam(USER)
        os.chown(socket_path, account.pw_uid, account.pw_gid)
        os.initgroups(USER, account.pw_gid)
        os.setgid(account.pw_gid)
        os.setuid(account.pw_uid)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return process.wait()
