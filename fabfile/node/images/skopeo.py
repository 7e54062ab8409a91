"""Reading and copying images with skopeo(1).  Its sources are those of containers-transports(5)."""

import base64
import hashlib
import json
import os
import re
from collections.abc import Mapping
from typing import Any, NamedTuple

from ..commands import Result, run
from ..releases.archives import Rejected
from . import blobs, tags

_QUESTION_TIMEOUT = 20  # seconds
_COPY_TIMEOUT = 3600
_TIME_TO_END = 10
_UNTRUSTED = "x509: "
_TIMED_OUT = "context deadline exceeded"
_SILENT = f"dial tcp|timed out|{_TIMED_OUT}"
_STATUS = "(StatusCode:|HTTP status:|from registry) "
_LIMITED = "too many requests"
# What a message of skopeo means, and the next step.
_CAUSES = {
    _UNTRUSTED: "the node does not trust the certificate of the registry. Use 'files:' to install its CA"
    " certificate on the nodes, as /etc/containers/certs.d/HOST/ca.crt",
    f"{_LIMITED}|toomanyrequests:|{_STATUS}429": "the registry limits the requests of the node (HTTP 429)."
    " Try again later; with registry-login, the limit may be higher",
    f"unauthorized|authentication required|denied|invalid username|{_STATUS}40[13]": "the registry refuses"
    " the login, or has no such repository. Check the name of the image, and whether the login in"
    " registry-login is right and has not expired",
    f"{_STATUS}5[0-9][0-9]": "the registry has a fault of its own. Try again later",
    f"manifest unknown|name unknown|{_STATUS}404": "the registry has no such image. Check its name and its"
    " tag",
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


def _failure(result: Result) -> Rejected:
    message = result.reason
    # skopeo answers HTTP 429 by waiting and asking again, and says so only among its debug messages.
    if _TIMED_OUT in message and _LIMITED in result.err.lower():
        message = _LIMITED
    kind = Unreached if re.search(f"{_UNTRUSTED}|{_SILENT}", message) else Rejected
    return kind(explained(message))


def login_file(logins: Mapping[str, str]) -> str:
    """The path of a containers-auth.json(5) that ends with this process.  `logins`: USER:PASSWORD by host."""
    entries = {host: {"auth": base64.b64encode(login.encode()).decode()} for host, login in logins.items()}
    descriptor = os.memfd_create("logins")
    os.write(descriptor, json.dumps({"auths": entries}).encode())
    return f"/proc/{os.getpid()}/fd/{descriptor}"


class Selection(NamedTuple):
    """An image as a source for skopeo, and the bytes of each layer by its checksum."""

    source: str
    layer_sizes: dict[str, int]


def _is_for_this_node(entry: dict[str, Any]) -> bool:
    platform = entry.get("platform", {})
    return bool(platform.get("os") == "linux" and platform.get("architecture") == blobs.own_architecture())


class Skopeo:
    """Its methods raise Rejected."""

    def __init__(self, logins: Mapping[str, str]) -> None:
        self._logins = logins
        self.login_file = login_file(logins)

    def digest(self, name: str) -> str:
        """The digest of what HOST/PATH:TAG stands for now, which may be a list for several platforms."""
        if stated := tags.digest(name, self._logins):
            return stated
        manifest = self._inspect(f"docker://{name}")
        return f"sha256:{hashlib.sha256(manifest.encode()).hexdigest()}"

    def configuration(self, source: str) -> dict[str, Any]:
        """As the source has it: a conversion to the format of OCI drops the health check."""
        return dict(json.loads(self._inspect(source, "--config")))

    def select(self, repository: str, digest: str) -> Selection:
        """The image for this node.  Each later use of its source downloads as few manifests as it can."""
        source = f"docker://{repository}@{digest}"
        manifest = json.loads(self._inspect(source))
        suitable = [entry for entry in manifest.get("manifests", ()) if _is_for_this_node(entry)]
        if not suitable:
            layers = manifest.get("layers", ())
            return Selection(source, {layer["digest"].partition(":")[2]: layer["size"] for layer in layers})

        first = self.select(repository, suitable[0]["digest"])
        # skopeo chooses among the variants of an architecture.
        return first if len(suitable) == 1 else Selection(source, first.layer_sizes)

    def copy_to_layout(self, source: str) -> None:
        # umoci unpacks no Zstandard.
        options = ["--quiet", "--retry-times=2", "--remove-signatures", "--dest-compress-format=gzip"]
        self._run("copy", *options, source, f"oci:{blobs.LAYOUT}:{blobs.TAG}", timeout=_COPY_TIMEOUT)

    def _inspect(self, source: str, *options: str) -> str:
        timeout = _QUESTION_TIMEOUT if source.startswith("docker://") else _COPY_TIMEOUT
        return self._run("inspect", "--raw", *options, source, timeout=timeout)

    def _run(self, action: str, *arguments: str, timeout: float) -> str:
        options = ["--debug", f"--tmpdir={blobs.WORK}", f"--command-timeout={timeout}s"]
        command = ["skopeo", *options, action, f"--authfile={self.login_file}", *arguments]
        result = run(*command, timeout=timeout + _TIME_TO_END)
        if not result.ok:
            raise _failure(result)
        return result.out
