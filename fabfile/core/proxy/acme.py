"""The ACME client of the nodes: its files, and the scripts that look at it and change it."""

import base64
import hashlib
import json
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from ...node.shared.contract import ACME_DOCUMENT, DEPOT_FOLDER, PROXY_FOLDER
from ..files import answers
from ..look import Question
from ..releases.manifest import program_script
from ..result import Result
from ..spec.cluster import ClusterSpec
from ..spec.proxy import acme_directory
from ..spec.routes import file_stem, is_wildcard
from ..templates import Script, program, script

FILE: Final = ACME_DOCUMENT
# The document of a cluster without a client.
EMPTY: Final = b"{}"


@dataclass(frozen=True, kw_only=True)
class Client:
    """The state of the client.

    checksum  that of its document; empty if it cannot run, or if the machines differ
    problems  why names lack a new certificate, by name
    """

    installed: bool = False
    checksum: str = ""
    problems: Mapping[str, str] = field(default_factory=dict)


def _prefix(spec: ClusterSpec) -> str:
    """Tells the certificates of one authority from those of another, such as its staging environment."""
    return "acme-" + hashlib.sha256(acme_directory(spec.acme).encode()).hexdigest()[:8]


def file_name(spec: ClusterSpec, name: str) -> str:
    """The file of a name's certificate on the nodes, and among the secrets of a home."""
    return f"{_prefix(spec)}-{file_stem(name)}.pem"


def has_dns_challenge(spec: ClusterSpec, name: str) -> bool:
    """Whether the cluster proves a name by a TXT record, which works before the name leads to the nodes."""
    return spec.writes_dns and spec.dns.covers(name)


def can_order(spec: ClusterSpec, name: str) -> bool:
    """Authorities issue wildcards only through the DNS challenge."""
    return not is_wildcard(name) or has_dns_challenge(spec, name)


def document(spec: ClusterSpec, names: Sequence[str], account: bytes, thumbprint: str, root: str) -> bytes:
    """The client's files, by name.  `root`: the certificate that verifies the directory, if it needs one."""
    settings = {
        "directory": acme_directory(spec.acme),
        "prefix": _prefix(spec),
        "thumbprint": thumbprint,
        "names": " ".join(map(file_stem, names)),
        "by_dns": " ".join(file_stem(name) for name in names if has_dns_challenge(spec, name)),
        "check": "yes" if spec.acme_check else "no",
    }
    lines = [f"{key}={shlex.quote(value)}\n" for key, value in settings.items()]
    files = {
        "renew": program("acme/renew"),
        "dns-hook": program("acme/dns-hook"),
        "settings": "".join(lines),
        "account.pem": account.decode(),
        "root.crt": root,
    }
    return json.dumps(files, sort_keys=True).encode()


def _read_client(result: Result) -> Client:
    values = answers.parse(result.out)
    problems = {}
    for line in values["problem"]:
        stem, _, reason = line.partition(" ")
        problems[stem.replace("_", "*")] = reason
    return Client(
        installed=bool(values["installed"]), checksum="".join(values["checksum"]), problems=problems
    )


CLIENT: Final = Question(script("proxy/acme-look.sh"), _read_client)


def combined(clients: Sequence[Client]) -> Client:
    """The clients of several machines as one."""
    checksums = {client.checksum for client in clients}
    return Client(
        installed=any(client.installed for client in clients),
        checksum=checksums.pop() if len(checksums) == 1 else "",
        problems={name: reason for client in clients for name, reason in client.problems.items()},
    )


def _read_certificates(result: Result) -> list[tuple[str, bytes]]:
    rows = [line.partition(" ") for line in result.out.splitlines()]
    return [(name, base64.b64decode(content)) for name, _, content in rows]


# The name of each file with an ordered certificate on a node, and its content.
CERTIFICATES: Final = Question(
    script("proxy/certificates.sh", folders=[PROXY_FOLDER, DEPOT_FOLDER]), _read_certificates
)


def run_script() -> Script:
    """Give a node the published client.  The coordinator orders the certificates that are due."""
    return program_script("proxy.renewal")
