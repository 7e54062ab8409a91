"""The URLs of receivers.  They are secrets, so no problem shows more of them than the host."""

import ipaddress
import re
from dataclasses import dataclass

from ..spec.cluster import ClusterSpec

# RFC 3986, section 3.
_URL = re.compile(
    r"(?P<scheme>[a-z]+)://((?P<login>[^/?#@]*)@)?(?P<host>[A-Za-z0-9_.-]+|\[[0-9A-Fa-f:.]+\])"
    r"(:(?P<port>[0-9]{1,5}))?(?P<rest>[/?].*)?"
)
_PORTS = {"http": 80, "https": 443, "smtp": 25, "smtps": 465}
_LONGEST = 4000
_LOCAL_NETWORKS = ipaddress.ip_network("198.18.0.0/15")


@dataclass(frozen=True)
class Server:
    """The part of a URL that is no secret."""

    scheme: str
    host: str
    port: int

    def __str__(self) -> str:
        return f"{self.scheme}://{self.host}:{self.port}"

    @property
    def is_loopback(self) -> bool:
        address = _address(self.host)
        return address.is_loopback if address else self.host.lower() == "localhost"


def server(url: str) -> Server | None:
    """The server of a URL; None if it is not valid."""
    match = _URL.fullmatch(url)
    if not match or match["scheme"] not in _PORTS or not re.fullmatch(r"[!\"$-~]+", url):
        return None
    port = int(match["port"] or _PORTS[match["scheme"]])
    if len(url) > _LONGEST or not 0 < port < 65536:
        return None
    if match["host"].startswith("[") and not _address(match["host"]):
        return None
    if match["scheme"].startswith("smtp") and match["rest"] not in (None, "/"):
        return None
    return Server(match["scheme"], match["host"], port)


def form_problem(field: str, url: str) -> str:
    """Why a text cannot be the URL of `webhook`, `heartbeat` or `smtp`; empty if it can."""
    schemes = ("smtp", "smtps") if field == "smtp" else ("http", "https")
    found = server(url)
    if found and found.scheme in schemes:
        return ""
    path = "" if field == "smtp" else "[/PATH]"
    return (
        f"the URL must have the form {schemes[0]}://[USER:PASSWORD@]HOST[:PORT]{path}, or start with"
        f" {schemes[1]}://. Write special characters of a password like %40"
    )


def unreachable(spec: ClusterSpec, url: str) -> str:
    """Why the nodes certainly cannot connect to a valid URL, and the next step; empty if they may."""
    found = server(url)
    if found is None or spec.provider != "local" or spec.outbound or found.is_loopback:
        return ""
    address = _address(found.host)
    # The nodes know each other and their services by names without a dot.
    is_inside = address in _LOCAL_NETWORKS if address else "." not in found.host
    if is_inside:
        return ""
    return (
        f"local nodes cannot reach {found.host}. To allow that: fab up {spec.name} --outbound; for a receiver"
        " on this host, use localhost"
    )


def through_host(url: str, host: str) -> str:
    """The URL for local nodes: localhost means their `host`, whose address changes with their network."""
    match = _URL.fullmatch(url)
    found = server(url)
    if not (host and match and found and found.is_loopback):
        return url
    return url[: match.start("host")] + host + url[match.end("host") :]


def _address(host: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    try:
        return ipaddress.ip_address(host.strip("[]"))
    except ValueError:
        return None
