"""Debian's docker-registry behind a front with TLS, tokens and limits, as a public registry has."""

import base64
import json
import os
import ssl
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import closing
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import bcrypt
import pytest
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding

from fabfile.effects.host import free_port, reaches
from tests.integration.lab import call, eventually
from tests.integration.minio import make_certificates
from tests.integration.programs import require
from tests.integration.registry import layer, save

from ..launch import FOLDER, PYTHON

LOGIN = "shipper:right"
_ADDRESS = "127.0.0.1"
_PRELUDE = """
import json, sys
_, package, folder = sys.argv
sys.path.append(package)
from sirikata_node.containers import layout as containers
from sirikata_node.shared.releases import layout as releases
releases.ROOT = folder
releases.LOCK = f"{folder}/lock"
for name in ("IMAGE_LAYERS", "WRITABLE_LAYERS", "STORAGE"):
    setattr(containers, name, getattr(containers, name).replace(containers.STORAGE, f"{folder}/storage"))
from sirikata_node.containers import image
from sirikata_node.images import acquire, digests, packages, reuse, unpack
from sirikata_node.releases import tree
packages.RUNNING = ("skopeo",)
"""


class Node:
    """Runs the programs for images, with a folder for its store and its settings."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.settings = folder / ".config/containers"

    def run(self, program: str, request: dict[str, Any], upload: bytes = b"") -> dict[str, Any]:
        return self.evaluate(f"sys.exit({program}.main([]))", json.dumps(request).encode() + b"\n" + upload)

    def evaluate(self, code: str, stdin: bytes = b"") -> Any:
        """The JSON that some lines of Python print."""
        done = call(
            [PYTHON, "-IS", "-c", _PRELUDE + code, str(FOLDER), str(self.folder)],
            stdin=stdin,
            env={"PATH": os.environ["PATH"], "HOME": str(self.folder)},
        )
        assert done.exit == 0, done
        return json.loads(done.out)


@pytest.fixture
def node(tmp_path: Path) -> Node:
    require("skopeo", "skopeo")
    return Node(tmp_path)


class Front(ThreadingHTTPServer):
    """The front of a registry.

    refusals   the status with which it answers each path that has a word
    manifests  the method of each request for a manifest that has succeeded
    """

    def __init__(self, folder: Path) -> None:
        super().__init__((_ADDRESS, 0), _Handler)
        self.folder = folder
        self.host = f"{_ADDRESS}:{self.server_port}"
        self.registry_port = free_port(0)
        self.refusals: dict[str, int] = {}
        self.manifests: list[str] = []
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(folder / "public.crt", folder / "private.key")
        self.socket = context.wrap_socket(self.socket, server_side=True)

    def token(self) -> str:
        """A JSON Web Token for the repository `wiki`."""
        certificate = ssl.PEM_cert_to_DER_cert((self.folder / "public.crt").read_text())
        header = {"alg": "RS256", "x5c": [base64.b64encode(certificate).decode()]}
        access = [{"type": "repository", "name": "wiki", "actions": ["pull", "push"]}]
        claims = {"iss": "front", "aud": "images", "exp": int(time.time()) + 300, "access": access}
        signed = b".".join(_encoded(json.dumps(part).encode()) for part in (header, claims))
        key = serialization.load_pem_private_key((self.folder / "private.key").read_bytes(), None)
        return (signed + b"." + _encoded(key.sign(signed, padding.PKCS1v15(), hashes.SHA256()))).decode()

    def push(self, tag: str, architecture: str = "") -> str:
        """Returns the digest of a new image."""
        archive = save(self.folder / "image.tar", [layer({"random": os.urandom(100)})], architecture)
        return self.copy(f"docker-archive:{archive}", tag)

    def copy(self, source: str, tag: str) -> str:
        options = ["--all", "--dest-tls-verify=false", f"--dest-creds={LOGIN}", "--digestfile=digest"]
        done = call(
            ["skopeo", "copy", *options, source, f"docker://{self.host}/wiki:{tag}"],
            cwd=self.folder,
            env={"PATH": os.environ["PATH"]},
        )
        assert done.exit == 0, done
        self.manifests.clear()
        return (self.folder / "digest").read_text()


def _encoded(data: bytes) -> bytes:
    return base64.urlsafe_b64encode(data).rstrip(b"=")


class _Handler(BaseHTTPRequestHandler):
    server: Front

    def log_message(self, *_: object) -> None:
        pass

    def _answer(self, status: int, body: bytes) -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def _serve(self) -> None:
        refusals = [status for word, status in self.server.refusals.items() if word in self.path]
        if refusals:
            self._answer(refusals[0], b"<html>No</html>")
        elif not self.path.startswith("/token"):
            self._forward()
        elif self.headers["Authorization"] == f"Basic {base64.b64encode(LOGIN.encode()).decode()}":
            self._answer(200, json.dumps({"token": self.server.token()}).encode())
        else:
            self._answer(401, b'{"details": "this login has expired"}')

    def _forward(self) -> None:
        body = self._body()
        headers = {name: ", ".join(self.headers.get_all(name)) for name in self.headers}
        headers.pop("Transfer-Encoding", None)
        with closing(HTTPConnection(_ADDRESS, self.server.registry_port)) as connection:
            connection.request(self.command, self.path, body, headers | {"X-Forwarded-Proto": "https"})
            response = connection.getresponse()
            if "/manifests/" in self.path and response.status == 200:
                self.server.manifests.append(self.command)
            self.send_response_only(response.status)
            for name, value in response.getheaders():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(response.read())

    def _body(self) -> bytes:
        if self.headers["Transfer-Encoding"] != "chunked":
            return self.rfile.read(int(self.headers.get("Content-Length", 0)))
        body = b""
        while size := int(self.rfile.readline(), 16):
            body += self.rfile.read(size)
            self.rfile.readline()
        self.rfile.readline()
        return body

    do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = _serve  # noqa: N815


@pytest.fixture
def registry(request: pytest.FixtureRequest, node: Node) -> Iterator[Front]:
    """An empty one, which the node trusts.  Its parameter is the kind of login: `token` or `htpasswd`."""
    require("docker-registry", "docker-registry")
    folder = node.folder / "registry"
    folder.mkdir()
    make_certificates(folder, _ADDRESS)
    front = Front(folder)
    trusted = node.settings / "certs.d" / front.host
    trusted.mkdir(parents=True)
    (trusted / "ca.crt").write_bytes((folder / "ca.crt").read_bytes())

    user, password = LOGIN.encode().split(b":")
    (folder / "users").write_bytes(user + b":" + bcrypt.hashpw(password, bcrypt.gensalt(4)))
    realm = f"https://{front.host}/token"
    logins = {
        "token": {"realm": realm, "service": "images", "issuer": "front", "rootcertbundle": "ca.crt"},
        "htpasswd": {"realm": "images", "path": "users"},
    }
    kind = getattr(request, "param", "token")
    settings = {
        "version": "0.1",
        "storage": {"inmemory": {}},
        "http": {"addr": f"{_ADDRESS}:{front.registry_port}"},
        "auth": {kind: logins[kind]},
    }
    (folder / "settings.yaml").write_text(json.dumps(settings))

    threading.Thread(target=front.serve_forever, daemon=True).start()
    with front, subprocess.Popen(["docker-registry", "serve", "settings.yaml"], cwd=folder) as process:
        try:
            eventually(lambda: reaches(_ADDRESS, front.registry_port), within=30, what="the registry listens")
            yield front
        finally:
            process.terminate()
            front.shutdown()
