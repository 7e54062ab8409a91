"""Single requests to S3, which fail within seconds and with their reason.

restic and pgBackRest retry in silence for minutes, also if a key or a name is wrong.
"""

import base64
import hashlib
import re
import socket
import ssl
import time
from contextlib import closing
from http.client import HTTPException, HTTPSConnection
from urllib.parse import quote

from .. import tls
from ..actions import Failure
from ..commands import one_line
from ..ec2.metadata import Metadata
from ..ec2.signature import Credentials, Request, sign
from ..shared.backups import Repository

_TIMEOUT = 5  # seconds for each attempt
_THROTTLED = (429, 503)
_PAUSES = (1, 2, 4)  # seconds before the attempts that follow a throttled one
_REGION = "Add the bucket's region to its URL, as ?region=REGION"
# By the codes of the S3 API Reference, "Error responses".
_ADVICE = {
    "InvalidAccessKeyId": "Check AWS_ACCESS_KEY_ID, or the variable that 'access-key' names",
    "SignatureDoesNotMatch": "Check AWS_SECRET_ACCESS_KEY, or the variable that 'secret-key' names",
    "NoSuchBucket": "Check the name of the bucket, or create it",
    "AccessDenied": "Allow the access key to list the bucket, and to read, write and delete its objects",
    "PermanentRedirect": _REGION,
    "AuthorizationHeaderMalformed": _REGION,
    "RequestTimeTooSkewed": "Set the clock of this node",
}


class _Outage(Failure):
    """Another attempt may succeed."""


class _Throttled(Failure):
    """Another attempt may succeed after a pause."""


class Bucket:
    """The objects of a repository.  Methods raise Failure."""

    def __init__(self, repository: Repository) -> None:
        self._variables = repository["variables"]
        location = self._variables["RESTIC_REPOSITORY"].removeprefix("s3:https://")
        self._endpoint, self._bucket, self._folder = location.split("/", 2)

    def is_empty(self) -> bool:
        prefix = quote(f"{self._folder}/", safe="")
        listing = self._call("GET", f"?list-type=2&max-keys=1&prefix={prefix}")
        if b"<ListBucketResult" not in listing:
            raise Failure(f"{self._endpoint} does not speak S3. Check the endpoint and its port")
        return b"<Key>" not in listing

    def read(self, name: str) -> bytes:
        """Empty if there is no such object."""
        return self._call("GET", f"/{self._folder}/{name}")

    def write(self, name: str, content: bytes) -> None:
        self._call("PUT", f"/{self._folder}/{name}", content)

    def delete(self, name: str) -> None:
        self._call("DELETE", f"/{self._folder}/{name}")

    def _call(self, method: str, target: str, body: bytes = b"") -> bytes:
        for pause in _PAUSES:
            try:
                return self._attempt(method, target, body)
            except _Throttled:
                time.sleep(pause)
            except _Outage:
                break
        return self._attempt(method, target, body)

    def _attempt(self, method: str, target: str, body: bytes) -> bytes:
        try:
            status, content = self._send(method, f"/{self._bucket}{target}", body)
        except ssl.SSLCertVerificationError as error:
            raise Failure(
                f"the certificate of {self._endpoint} is not accepted ({error.verify_message}). If a private"
                " authority has signed it, name that authority's certificate as 'ca' of the key 'backup'"
            ) from error
        except (OSError, HTTPException, UnicodeError) as error:
            text = (
                f"{self._endpoint} does not answer ({error}). Check the endpoint, and that the nodes can"
                " connect to it"
            )
            raise _Outage(text) from error

        code = _element("Code", content)
        if status < 300:
            return content
        if code == "NoSuchKey":
            return b""
        reason = f"{code}: {_element('Message', content)}" if code else f"HTTP status {status}"
        if status in _THROTTLED:
            raise _Throttled(f"{self._endpoint} is too busy ({reason}). Try again later")
        text = f"{self._endpoint} refuses the request ({reason}). {_ADVICE.get(code, 'Check the endpoint')}"
        raise _Outage(text) if status >= 500 else Failure(text)

    def _send(self, method: str, target: str, body: bytes) -> tuple[int, bytes]:
        checksums = {"x-amz-content-sha256": hashlib.sha256(body).hexdigest()}
        if method == "PUT":  # a bucket with Object Lock demands it
            checksums["content-md5"] = base64.b64encode(hashlib.md5(body).digest()).decode()
        request = Request(method, f"https://{self._endpoint}{target}", checksums, body)
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        headers = sign(request, "s3", self._variables["AWS_DEFAULT_REGION"], self._credentials(), now)

        context = tls.outside_context(self._variables.get("SSL_CERT_FILE"))
        with closing(HTTPSConnection(self._endpoint, context=context)) as connection:
            # Each address of the host gets the whole timeout, and Amazon's names have eight.
            addresses = socket.getaddrinfo(connection.host, connection.port, type=socket.SOCK_STREAM)
            connection.timeout = max(_TIMEOUT / len(addresses), 1)
            connection.connect()
            connection.sock.settimeout(_TIMEOUT)
            connection.request(method, target, body, headers)
            response = connection.getresponse()
            return response.status, response.read()

    def _credentials(self) -> Credentials:
        if "AWS_ACCESS_KEY_ID" in self._variables:
            return Credentials(
                self._variables["AWS_ACCESS_KEY_ID"], self._variables["AWS_SECRET_ACCESS_KEY"], ""
            )
        credentials = Metadata().credentials()
        if credentials is None:
            raise Failure("this instance has no instance profile, which it needs for S3")
        return credentials


def _element(name: str, document: bytes) -> str:
    match = re.search(f"<{name}>([^<]*)", document.decode(errors="ignore"))
    return one_line(match[1]) if match else ""
