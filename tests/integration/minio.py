"""S3 servers on this host, with TLS from a private authority: MinIO, and moto's stand-in."""

import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import IO, Any

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

from fabfile.effects import certificates
from fabfile.effects.host import free_port

from .lab import SUDO, call, eventually
from .programs import require
from .rig import Rig

BUCKET = "backups"
PORT = 9000
# In a network for examples (RFC 5737).
ADDRESS = f"203.0.113.{os.getpid() % 100 + 150}"
_INSTALLED = Path("/var/cache/sirikata-cluster/minio")
_HAPROXY = """\
global
  maxconn 200
listen s3
  mode http
  timeout connect 60s
  timeout client 300s
  timeout server 300s
  bind {address}:{port} ssl crt public.crt alpn http/1.1
  server moto 127.0.0.1:{backend}
"""


def _program() -> str:
    """Debian has no package of it."""
    path = shutil.which("minio") or shutil.which(_INSTALLED / "bin/minio")
    if path:
        return str(path)
    micromamba = shutil.which("micromamba")
    assert micromamba, "this test needs the program minio, or micromamba to install it"
    done = call(
        [*SUDO, micromamba, "create", "-qy", "-p", str(_INSTALLED), "-c", "conda-forge", "minio-server"]
    )
    assert done.exit == 0, done
    return str(_INSTALLED / "bin/minio")


@dataclass
class Minio:
    """`environment` has the variables that a user exports for it."""

    folder: Path
    address: str
    environment: dict[str, str] = field(default_factory=dict)
    process: "subprocess.Popen[bytes] | None" = None
    client: Any = None

    @property
    def backup(self) -> dict[str, str]:
        """The value of the key `backup`."""
        return {
            "to": f"s3://{BUCKET}/shop?endpoint={self.address}:{PORT}",
            "key": "BACKUP_KEY",
            "ca": "S3_CA",
        }

    def start(self) -> None:
        """Start it with a new access key, which is the only valid one."""
        key_id = os.urandom(8).hex()
        secret = f"{os.urandom(16).hex()}/+"
        self.environment |= {"AWS_ACCESS_KEY_ID": key_id, "AWS_SECRET_ACCESS_KEY": secret}
        with (self.folder / "log").open("a") as log:
            self.process = self._launch(key_id, secret, log)
        self.client = boto3.Session(key_id, secret, region_name="us-east-1").client(
            "s3",
            endpoint_url=f"https://{self.address}:{PORT}",
            verify=str(self.folder / "ca.crt"),
            config=Config(proxies={}, retries={"total_max_attempts": 1}),
        )
        eventually(self._answers, within=20, what="the S3 server answers")

    def _launch(self, key_id: str, secret: str, log: IO[str]) -> "subprocess.Popen[bytes]":
        variables = {"MINIO_ROOT_USER": key_id, "MINIO_ROOT_PASSWORD": secret, "HOME": str(self.folder)}
        variables |= {"MINIO_BROWSER": "off", "MINIO_UPDATE": "off"}
        command = [
            _program(),
            "server",
            "--quiet",
            f"--address={self.address}:{PORT}",
            "--certs-dir=.",
            "data",
        ]
        return subprocess.Popen(command, cwd=self.folder, env=variables, stdout=log, stderr=log)

    def _answers(self) -> bool:
        with suppress(BotoCoreError, ClientError):
            return bool(self.client.list_buckets())
        return False

    def stop(self) -> None:
        if self.process:
            self.process.terminate()
            self.process.wait()

    def names(self, prefix: str = "") -> set[str]:
        pages = self.client.get_paginator("list_objects_v2").paginate(Bucket=BUCKET, Prefix=prefix)
        return {item["Key"] for page in pages for item in page.get("Contents", ())}

    def read(self, name: str) -> bytes:
        return self.client.get_object(Bucket=BUCKET, Key=name)["Body"].read()

    def require_encrypted(self, *texts: str) -> None:
        """Compression also hides a text, so the files of pgBackRest must have the header of a cipher."""
        assert self.names("shop/db/archive/") and self.names("shop/db/backup/")
        for name in self.names():
            with suppress(self.client.exceptions.NoSuchKey):  # the lock of an hourly backup
                content = self.read(name)
                assert not [text for text in texts if text.encode() in content or text in name], name
                if name.startswith(("shop/db/archive/", "shop/db/backup/")):
                    assert content.startswith(b"Salted__"), name

    def connect(self, hosts: Rig) -> None:
        """Put the server into the internet of those hosts, which is this machine."""
        for name in hosts.hosts:
            hosts[name].said(f"ip route replace {self.address} via {hosts.gate}")
            hosts[name].said(f"curl --silent --insecure --max-time 20 https://{self.address}:{PORT}/")


class Moto(Minio):
    """It stands in for MinIO in CI, which installs only Debian's and Python's packages.

    It accepts any access key, and forgets its objects when it stops.  HAProxy ends TLS, since moto's own
    server omits the close_notify that pgBackRest requires.
    """

    def _launch(self, key_id: str, secret: str, log: IO[str]) -> "subprocess.Popen[bytes]":
        port = free_port(0)
        command = [sys.executable, "-m", "moto.server", f"--port={port}"]
        self._backend = subprocess.Popen(command, env={}, stdout=log, stderr=log)

        shutil.copy(self.folder / "private.key", self.folder / "public.crt.key")
        settings = _HAPROXY.format(address=self.address, port=PORT, backend=port)
        (self.folder / "haproxy.cfg").write_text(settings)
        command = [require("/usr/sbin/haproxy", "haproxy"), "-f", "haproxy.cfg"]
        return subprocess.Popen(command, cwd=self.folder, stdout=log, stderr=log)

    def stop(self) -> None:
        super().stop()
        self._backend.terminate()
        self._backend.wait()


def make_certificates(folder: Path, address: str) -> None:
    """Debian 12's pgBackRest checks only host names, and there is no DNS here, so the address is one."""
    authority = certificates.authority("a private S3 server")
    (folder / "ca.pem").write_bytes(authority)
    (folder / "ca.crt").write_bytes(certificates.public(authority))
    command = (
        "openssl req -CA ca.pem -newkey rsa:2048 -noenc -subj /CN=s3 -keyout private.key -out public.crt"
    )
    command += f" -addext subjectAltName=IP:{address},DNS:{address} -addext basicConstraints=CA:false"
    done = call(command.split(), cwd=folder)
    assert done.exit == 0, done


@contextmanager
def minio(folder: Path, kind: type[Minio] = Minio) -> Iterator[Minio]:
    """A server with an empty bucket."""
    server = kind(folder, ADDRESS)
    folder.mkdir(mode=0o700)
    make_certificates(folder, server.address)
    server.environment = {
        "S3_CA": (folder / "ca.crt").read_text(),
        "BACKUP_KEY": f"a #$ {os.urandom(12).hex()}=",
    }

    assert call([*SUDO, "ip", "address", "add", f"{server.address}/32", "dev", "lo"]).exit == 0
    try:
        server.start()
        server.client.create_bucket(Bucket=BUCKET)
        yield server
    finally:
        server.stop()
        call([*SUDO, "ip", "address", "del", f"{server.address}/32", "dev", "lo"])
