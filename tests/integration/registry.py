"""Debian's docker-registry on this host, with TLS and a password, and images for it from mmdebstrap."""

import hashlib
import io
import json
import os
import re
import subprocess
import tarfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import bcrypt

from fabfile.effects.host import reaches
from tests.ec2lab.stock import image_bash

from .lab import SUDO, call, eventually
from .minio import make_certificates
from .programs import require

_PORT = 5000
_CACHE = Path("/var/cache/sirikata-cluster")


def base_layer() -> bytes:
    """Debian 13 with Python, its driver for PostgreSQL, and BusyBox."""
    return debian_layer("base", "busybox-static,python3,python3-psycopg2")


def debian_layer(title: str, packages: str) -> bytes:
    """Debian 13 with those packages, which is kept under that title."""
    cached = _CACHE / f"container-{title}.tar"
    if not cached.exists():
        partial = cached.with_name(f"container-{os.getpid()}.tar")
        command = ["mmdebstrap", "--mode=root", "--variant=essential", f"--include={packages}"]
        command += [f"--aptopt={option}" for option in image_bash("image_apt_options")]
        command += [f"--dpkgopt=path-exclude=/usr/share/{name}/*" for name in ("doc", "man", "locale")]
        command += ["--dpkgopt=force-unsafe-io", "trixie", str(partial), *image_bash("image_mirrors trixie")]
        done = call([*SUDO, "unshare", "--mount", *command], timeout=900)
        assert done.exit == 0, done
        assert call([*SUDO, "mv", str(partial), str(cached)]).exit == 0
    return cached.read_bytes()


def busybox() -> bytes:
    """A program that needs no other file."""
    with tarfile.open(fileobj=io.BytesIO(base_layer())) as tar:
        return tar.extractfile("./usr/bin/busybox").read()


def layer(files: Mapping[str, bytes]) -> bytes:
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as tar:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(content)
            entry.mode = 0o755
            tar.addfile(entry, io.BytesIO(content))
    return packed.getvalue()


def save(path: Path, layers: Sequence[bytes], architecture: str = "", **settings: Any) -> Path:
    """Write an image as `docker save` does."""
    by_checksum = {hashlib.sha256(content).hexdigest(): content for content in layers}
    configuration = {
        "architecture": architecture or call(["dpkg", "--print-architecture"]).out.strip(),
        "os": "linux",
        "config": settings,
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{checksum}" for checksum in by_checksum]},
        "history": [{"created": "2026-01-01T00:00:00Z"} for _ in layers],
    }
    documents = {
        "manifest.json": [{"Config": "config", "Layers": list(by_checksum)}],
        "config": configuration,
    }
    path.write_bytes(
        layer({name: json.dumps(value).encode() for name, value in documents.items()} | by_checksum)
    )
    return path


@dataclass
class Registry:
    folder: Path
    address: str
    login: str
    process: "subprocess.Popen[bytes] | None" = None

    @property
    def host(self) -> str:
        return f"{self.address}:{_PORT}"

    @property
    def trust(self) -> list[dict[str, Any]]:
        """The section `files` by which the nodes trust it."""
        path = f"/etc/containers/certs.d/{self.host}/ca.crt"
        return [{"path": path, "source": str(self.folder / "ca.crt"), "sudo": True}]

    def start(self) -> None:
        with (self.folder / "log").open("a") as log:
            command = ["docker-registry", "serve", "settings.yaml"]
            self.process = subprocess.Popen(command, cwd=self.folder, stdout=log, stderr=log)
        eventually(lambda: reaches(self.address, _PORT), within=20, what="the registry listens")

    def stop(self) -> None:
        if self.process:
            self.process.terminate()
            self.process.wait()

    @contextmanager
    def stopped(self) -> Iterator[None]:
        self.stop()
        try:
            yield
        finally:
            self.start()

    def push(self, name: str, layers: Sequence[bytes], **settings: Any) -> str:
        """Returns the digest of the image."""
        archive = save(self.folder / "image.tar", layers, **settings)
        command = [
            "skopeo",
            "copy",
            "--dest-tls-verify=false",
            f"--dest-creds={self.login}",
            "--digestfile=digest",
        ]
        command += ["--dest-compress-level=1", f"docker-archive:{archive}", f"docker://{self.host}/{name}"]
        done = call(command, cwd=self.folder, env={"PATH": os.environ["PATH"]})
        assert done.exit == 0, done
        return (self.folder / "digest").read_text()

    def bytes_served(self) -> int:
        """The bytes of all layers that were downloaded so far."""
        log = (self.folder / "log").read_text()
        return sum(map(int, re.findall(r'"GET /v2/\S+/blobs/\S+ \S+" 200 (\d+)', log)))


@contextmanager
def registry(folder: Path) -> Iterator[Registry]:
    """An empty registry, at an address of a network for examples (RFC 5737)."""
    require("docker-registry", "docker-registry")
    require("skopeo", "skopeo")
    password = os.urandom(12).hex()
    server = Registry(folder, f"198.51.100.{os.getpid() % 250 + 1}", f"shipper:{password}")
    folder.mkdir(mode=0o700)
    make_certificates(folder, server.address)
    (folder / "users").write_bytes(b"shipper:" + bcrypt.hashpw(password.encode(), bcrypt.gensalt(4)))
    settings = {
        "version": "0.1",
        "storage": {"filesystem": {"rootdirectory": str(folder / "data")}},
        "http": {"addr": server.host, "tls": {"certificate": "public.crt", "key": "private.key"}},
        "auth": {"htpasswd": {"realm": "images", "path": "users"}},
    }
    (folder / "settings.yaml").write_text(json.dumps(settings))

    assert call([*SUDO, "ip", "address", "add", f"{server.address}/32", "dev", "lo"]).exit == 0
    try:
        server.start()
        yield server
    finally:
        server.stop()
        call([*SUDO, "ip", "address", "del", f"{server.address}/32", "dev", "lo"])
