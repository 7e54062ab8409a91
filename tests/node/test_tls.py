"""Outside servers whose certificates are made as people make them."""

import base64
import hashlib
import ssl
import subprocess
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest

from fabfile.node.actions import Failure
from fabfile.node.backups.s3 import Bucket
from fabfile.node.shared.backups import Repository


class LockedBucket(BaseHTTPRequestHandler):
    """With Object Lock and a default retention, S3 stores only an object that comes with its checksum."""

    def do_PUT(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        is_checked = self.headers["Content-MD5"] == base64.b64encode(hashlib.md5(body).digest()).decode()
        self.send_response(200 if is_checked else 400)
        self.send_header("Content-Length", "0")
        self.end_headers()


@pytest.fixture
def variables(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[dict[str, str]]:
    request = "openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc"
    leaf = "-addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:false"
    for options in (
        "-x509 -subj /CN=ca -keyout ca.key -out ca.crt",
        f"-CA ca.crt -CAkey ca.key -subj /CN=s3 -keyout s3.key -out s3.crt {leaf}",
    ):
        subprocess.run(f"{request} {options}".split(), cwd=tmp_path, check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "s3.crt", tmp_path / "s3.key")

    def as_in_python_3_13(**options: str) -> ssl.SSLContext:
        made = create(**options)
        made.verify_flags |= ssl.VERIFY_X509_STRICT
        return made

    create = ssl.create_default_context
    monkeypatch.setattr(ssl, "create_default_context", as_in_python_3_13)
    with HTTPServer(("127.0.0.1", 0), LockedBucket) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield {
            "RESTIC_REPOSITORY": f"s3:https://127.0.0.1:{server.server_port}/bucket/shop",
            "AWS_DEFAULT_REGION": "us-east-1",
            "AWS_ACCESS_KEY_ID": "id",
            "AWS_SECRET_ACCESS_KEY": "secret",
        }
        server.shutdown()


def test_a_locked_bucket_with_a_plain_authority_takes_an_object_if_that_is_trusted(
    variables: dict[str, str], tmp_path: Path
) -> None:
    def write(**more: str) -> None:
        Bucket(Repository(place="s3://bucket", cluster="demo", variables=variables | more)).write(
            "note", b"a"
        )

    write(SSL_CERT_FILE=str(tmp_path / "ca.crt"))
    with pytest.raises(Failure, match="is not accepted"):
        write()
