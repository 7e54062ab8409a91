"""The ACME client on the Puppet master: its files, and the scripts that look at it and change it."""

import base64
import hashlib
import json
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from ..files import answers
from ..files.contents import Files
from ..look import Question
from ..puppet.master import FOUND
from ..result import Result
from ..spec.cluster import ClusterSpec
from ..spec.proxy import acme_directory
from ..templates import Script, program, script

_NODE_FOLDER = "/etc/sirikata-cluster/proxy"


@dataclass(frozen=True, kw_only=True)
class Client:
    """The state of the client.

    checksum  that of its files; empty if its timer does not run
    problems  why names lack a new certificate, by name
    """

    installed: bool = False
    checksum: str = ""
    problems: Mapping[str, str] = field(default_factory=dict)


def _prefix(spec: ClusterSpec) -> str:
    """Tells the certificates of one authority from those of another, such as its staging environment."""
    return "acme-" + hashlib.sha256(acme_directory(spec.acme).encode()).hexdigest()[:8]


def file_name(spec: ClusterSpec, name: str) -> str:
    """The file of a name's certificate: on the master, on the nodes, and among the secrets of a home."""
    return f"{_prefix(spec)}-{name}.pem"


def files(spec: ClusterSpec, names: Sequence[str], account: bytes, thumbprint: str, root: str) -> Files:
    """The folder of the client.  `root`: the certificate that verifies the directory; empty: the system's."""
    settings = {
        "directory": acme_directory(spec.acme),
        "prefix": _prefix(spec),
        "thumbprint": thumbprint,
        "names": " ".join(names),
        "check": "yes" if spec.acme_check else "no",
    }
    lines = [f"{key}={shlex.quote(value)}\n" for key, value in settings.items()]
    return {
        "acme/renew": (program("acme/renew"), 0o700),
        "acme/settings": ("".join(lines), 0o600),
        "acme/account.pem": (account.decode(), 0o600),
        "acme/root.crt": (root, 0o600),
    }


def checksum(client_files: Files) -> str:
    return hashlib.sha256(json.dumps(client_files, sort_keys=True).encode()).hexdigest()


def client(spec: ClusterSpec) -> Question[Client]:
    def read(result: Result) -> Client:
        values = answers.parse(result.out)
        problems = dict(line.split(" ", 1) for line in values["problem"])
        installed = bool(values["installed"])
        return Client(installed=installed, checksum="".join(values["checksum"]), problems=problems)

    return Question(_on_master(spec, "proxy/acme-look.sh"), read)


def certificates(spec: ClusterSpec, *, of_master: bool) -> Question[Mapping[str, bytes]]:
    """The ordered certificates that a machine has, with their keys, by the names of their files."""

    def read(result: Result) -> dict[str, bytes]:
        rows = [line.partition(" ") for line in result.out.splitlines()]
        return {name: base64.b64decode(content) for name, _, content in rows}

    if of_master:
        return Question(_on_master(spec, "proxy/certificates.sh", folder=""), read)
    return Question(script("proxy/certificates.sh", folder=_NODE_FOLDER), read)


def install_script(spec: ClusterSpec, client_files: Files) -> Script:
    """Set up the client from a tar of its files and of the certificates on standard input."""
    parts = ("sh/folder.sh", "puppet/applied.sh", "puppet/install.sh.j2", "proxy/acme-install.sh")
    return _on_master(spec, *parts, checksum=checksum(client_files), catalog="")


def run_script(spec: ClusterSpec) -> Script:
    """Order the certificates that are due."""
    return script("sh/heartbeat.sh", "proxy/acme-run.sh", id=spec.id)


def remove_script(spec: ClusterSpec) -> Script:
    return _on_master(spec, "proxy/acme-remove.sh")


def _on_master(spec: ClusterSpec, *parts: str, **values: str) -> Script:
    return script(*FOUND, *parts, cluster=spec.name, id=spec.id, **values)
