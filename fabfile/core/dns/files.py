"""The files and packages that a node needs to change DNS records."""

import hashlib
import json
from typing import Any, Final

from ...node.shared.contract import DNS_ACCOUNT, DNS_ADDRESS_TIMER
from ..files import answers
from ..files.contents import Files
from ..look import Question
from ..spec.cluster import ClusterSpec
from ..spec.routes import names_of, routes_of
from ..templates import program, script

_LIBRARIES: Final = {"rfc2136": (), "route53": ("python3-boto3",)}


def names(spec: ClusterSpec) -> list[str]:
    """The names whose records a cluster keeps, sorted."""
    return [name for name in names_of(routes_of(spec.services)) if spec.writes_dns and spec.dns.covers(name)]


def account(spec: ClusterSpec, token: str) -> dict[str, Any]:
    """The fields of Account in node/shared/dns_providers/provider.py."""
    dns = spec.dns
    return {
        "provider": dns.provider,
        "token": token.strip(),
        "server": dns.server,
        "ttl": dns.seconds,
        "cluster": spec.id,
    }


def files(spec: ClusterSpec, token: str) -> Files:
    units = ["sirikata-dns.service"]
    if spec.provider == "ec2":
        units += ["sirikata-dns-address.service", DNS_ADDRESS_TIMER]
    return {
        "/usr/lib/ocf/resource.d/sirikata/dns": (program("dns/agent"), 0o755),
        **{f"/etc/systemd/system/{unit}": (program(f"dns/{unit}"), 0o644) for unit in units},
        DNS_ACCOUNT: (json.dumps(account(spec, token)), 0o600),
    }


def account_checksum(wanted: Files) -> str:
    """Empty without files."""
    return hashlib.sha256(wanted[DNS_ACCOUNT][0].encode()).hexdigest() if wanted else ""


def packages(spec: ClusterSpec) -> list[str]:
    return ["python3-dnspython", *_LIBRARIES.get(spec.dns.provider, ("python3-requests",))]


def checksums() -> Question[dict[str, str]]:
    """The checksums of the files that a node has, by path."""
    return Question(
        script("sh/units.sh", "dns/look.sh"), lambda done: answers.checksums(done.out.splitlines())
    )
