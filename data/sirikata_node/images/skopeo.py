"""Reading and copying images with skopeo(1).  Its sources are those of containers-transports(5)."""

import base64
import hashlib
import json
import os
import re
from collections.abc import Mapping
from typing import Any

from ..commands import run
from ..releases.archives import Rejected
from . import blobs

_QUESTION_TIMEOUT = 20  # seconds
_COPY_TIMEOUT = 3600
_UNTRUSTED = "x509: "
_SILENT = "dial tcp|timed out"
# What a message of skopeo means, and the next step.
_CAUSES = {
    _UNTRUSTED: "the node does not trust the certificate of the registry. Use 'files:' to install its CA"
    " certificate on the nodes, as /etc/containers/certs.d/HOST/ca.crt",
    "unauthorized|authentication required|denied|invalid username": "the registry refuses the login, or has"
    " no such repository. Check the name of the image, and registry-login",
    "manifest unknown|name unknown": "the registry has no such image. Check its name and its tag",
    "no image found in": "the registry has no such image for the architecture of the nodes",
    _SILENT: "the node cannot reach the registry. Check its name; local nodes need 'outbound: true'",
}


class Unreached(Rejected):
    """The registry has said nothing about the image."""


def explained(errors: str) -> str:
    """The last message of skopeo, after its meaning if that is known."""
    message = re.sub(r'^time=.* msg="|"\s*$', "", errors).replace('\\"', '"').replace("\\n", " ")
    for pattern, cause in _CAUSES.items():
        if re.search(rf"\b({pattern})", message):
            return f"{cause} ({message})"
    return message


def login_file(logins: Mapping[str, str]) -> str:
    """The path of a containers-auth.json(5) that ends with this process.  `logins`: USER:PASSWORD by host."""
    entries = {host: {"auth": base64.b64encode(login.encode()).decode()} for host, login in logins.items()}
    descriptor = os.memfd_create("logins")
    os.write(descriptor, json.dumps({"auths": entries}).encode())
    return f"/proc/{os.getpid()}/fd/{descriptor}"


class Skopeo:
    """Its methods raise Rejected."""

    def __init__(self, logins: Mapping[str, str]) -> None:
        self.login_file = login_file(logins)

    def digest(self, source: str) -> str:
        """The digest of what a name stands for now, which may be a list of images for several platforms."""
        return f"sha256:{hashlib.sha256(self._inspect(source).encode()).hexdigest()}"

    def configuration(self, source: str) -> dict[str, Any]:
        """As the source has it: a conversion to the format of OCI drops the health check."""
        return dict(json.loads(self._inspect(source, "--config")))

    def layer_sizes(self, source: str) -> dict[str, int]:
        """The bytes of each layer by its checksum, for a source in a registry that ends in a digest."""
        manifest = json.loads(self._inspect(source))
        for entry in manifest.get("manifests", ()):
            if entry.get("platform", {}).get("architecture") == blobs.own_architecture():
                return self.layer_sizes(f"{source.partition('@')[0]}@{entry['digest']}")
        return {layer["digest"].partition(":")[2]: layer["size"] for layer in manifest.get("layers", ())}

    def copy_to_layout(self, source: str) -> None:
        # umoci unpacks no Zstandard.
        options = ["--quiet", "--retry-times=2", "--remove-signatures", "--dest-compress-format=gzip"]
        self._run("copy", *options, source, f"oci:{blobs.LAYOUT}:{blobs.TAG}", timeout=_COPY_TIMEOUT)

    def _inspect(self, source: str, *options: str) -> str:
        timeout = _QUESTION_TIMEOUT if source.startswith("docker://") else _COPY_TIMEOUT
        return self._run("inspect", "--raw", *options, source, timeout=timeout)

    def _run(self, action: str, *arguments: str, timeout: float) -> str:
        command = ["skopeo", f"--tmpdir={blobs.WORK}", action, f"--authfile={self.login_file}", *arguments]
        result = run(*command, timeout=timeout)
        if not result.ok:
            kind = Unreached if re.search(f"{_UNTRUSTED}|{_SILENT}", result.reason) else Rejected
            raise kind(explained(result.reason))
        return result.out
