"""The instance metadata service, version 2 (EC2 User Guide, "Use the Instance Metadata Service")."""

import json

from .signature import Credentials
from .transport import Response, send

URL = "http://169.254.169.254"
_TOKEN_HEADER = "X-aws-ec2-metadata-token"
_TOKEN_TTL = 21600  # seconds; the maximum
_TIMEOUT = 3


class Metadata:
    """What an instance can ask about itself."""

    def __init__(self, url: str = "") -> None:
        self._url = url or URL
        self._token = ""

    def get(self, path: str) -> str:
        """The text at a path below `meta-data`; empty if there is none.  Raises OSError."""
        if not self._token:
            self._renew_token()
        response = self._read(path)
        if response.status == 401:  # the token has expired
            self._renew_token()
            response = self._read(path)
        if response.status == 404:
            return ""
        return _text(response)

    def role(self) -> str:
        """The role of the instance profile; empty if there is none.  Raises OSError."""
        return self.get("iam/security-credentials/").partition("\n")[0]

    def credentials(self) -> Credentials | None:
        """The access key of the instance profile, if there is one.  Raises OSError, ValueError, KeyError."""
        role = self.role()
        if not role:
            return None
        document = json.loads(self.get(f"iam/security-credentials/{role}"))
        return Credentials(document["AccessKeyId"], document["SecretAccessKey"], document["Token"])

    def _read(self, path: str) -> Response:
        return send("GET", f"{self._url}/latest/meta-data/{path}", {_TOKEN_HEADER: self._token}, _TIMEOUT)

    def _renew_token(self) -> None:
        headers = {f"{_TOKEN_HEADER}-ttl-seconds": str(_TOKEN_TTL)}
        self._token = _text(send("PUT", f"{self._url}/latest/api/token", headers, _TIMEOUT))


def _text(response: Response) -> str:
    if response.status != 200:
        raise OSError(f"HTTP status {response.status}")
    return response.body.decode()
