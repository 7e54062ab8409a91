"""Signature Version 4 (IAM User Guide, "Create a signed AWS API request")."""

import hashlib
import hmac
from typing import NamedTuple
from urllib.parse import urlsplit


class Credentials(NamedTuple):
    access_key: str
    secret_key: str
    token: str


class Request(NamedTuple):
    """The query of its `url` is sorted and encoded, and the names of its `headers` are in lower case."""

    method: str
    url: str
    headers: dict[str, str]
    body: bytes


def signed_headers(url: str, body: bytes, region: str, credentials: Credentials, now: str) -> dict[str, str]:
    """The headers of a POST request to EC2."""
    headers = {"content-type": "application/x-www-form-urlencoded; charset=utf-8"}
    return sign(Request("POST", url, headers, body), "ec2", region, credentials, now)


def sign(request: Request, service: str, region: str, credentials: Credentials, now: str) -> dict[str, str]:
    """All headers of a request.  `now` is the time in UTC, as in 20260131T180000Z."""
    address = urlsplit(request.url)
    headers = request.headers | {"host": address.netloc, "x-amz-date": now}
    if credentials.token:
        headers["x-amz-security-token"] = credentials.token
    names = ";".join(sorted(headers))
    lines = "".join(f"{name}:{headers[name]}\n" for name in sorted(headers))
    checksum = hashlib.sha256(request.body).hexdigest()
    canonical = "\n".join([request.method, address.path, address.query, lines, names, checksum])

    scope = f"{now[:8]}/{region}/{service}/aws4_request"
    key = f"AWS4{credentials.secret_key}".encode()
    for part in scope.split("/"):
        key = hmac.digest(key, part.encode(), "sha256")

    text = f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"
    signature = hmac.digest(key, text.encode(), "sha256").hex()
    fields = f"Credential={credentials.access_key}/{scope}, SignedHeaders={names}, Signature={signature}"
    return headers | {"authorization": f"AWS4-HMAC-SHA256 {fields}"}
