"""Signature Version 4 (IAM User Guide, "Create a signed AWS API request")."""

import hashlib
import hmac
from typing import NamedTuple
from urllib.parse import urlsplit


class Credentials(NamedTuple):
    access_key: str
    secret_key: str
    token: str


def signed_headers(url: str, body: bytes, region: str, credentials: Credentials, now: str) -> dict[str, str]:
    """The headers of a POST request to EC2.  `now` is the time in UTC, as in 20260131T180000Z."""
    address = urlsplit(url)
    headers = {  # in alphabetical order
        "content-type": "application/x-www-form-urlencoded; charset=utf-8",
        "host": address.netloc,
        "x-amz-date": now,
        "x-amz-security-token": credentials.token,
    }
    names = ";".join(headers)
    lines = "".join(f"{name}:{value}\n" for name, value in headers.items())
    request = f"POST\n{address.path}\n\n{lines}\n{names}\n{hashlib.sha256(body).hexdigest()}"

    scope = f"{now[:8]}/{region}/ec2/aws4_request"
    key = f"AWS4{credentials.secret_key}".encode()
    for part in scope.split("/"):
        key = hmac.digest(key, part.encode(), "sha256")

    text = f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(request.encode()).hexdigest()}"
    signature = hmac.digest(key, text.encode(), "sha256").hex()
    fields = f"Credential={credentials.access_key}/{scope}, SignedHeaders={names}, Signature={signature}"
    return headers | {"authorization": f"AWS4-HMAC-SHA256 {fields}"}
