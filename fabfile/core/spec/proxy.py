"""The values of a cluster's options for its proxy."""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from ipaddress import ip_network
from typing import Final

from .service_checks import AUTO, address

NONE: Final = "none"
_DIRECTORIES: Final = {
    "letsencrypt": "https://acme-v02.api.letsencrypt.org/directory",
    "letsencrypt-staging": "https://acme-staging-v02.api.letsencrypt.org/directory",
}
EXPECTED_ACME: Final = f"{', '.join(_DIRECTORIES)}, or the https URL of an ACME directory"
SECRET_NAME: Final = r"[A-Za-z_][A-Za-z0-9_]*"
_PROXY_PROTOCOL: Final = "proxy-protocol:"
EXPECTED_TRUSTED: Final = (
    f"a network of your CDN or balancer, such as 203.0.113.0/24 or {_PROXY_PROTOCOL}10.0.0.0/24, and not /0"
)


@dataclass(frozen=True)
class Trusted:
    """The networks that may name the client: in X-Forwarded-For, or by the PROXY protocol."""

    by_headers: list[str]
    by_protocol: list[str]


def is_acme(text: str) -> bool:
    """Whether a text names an ACME directory."""
    return text in _DIRECTORIES or bool(
        re.fullmatch(r"https://[A-Za-z0-9.:\[\]-]+(/[\w./~%-]*)?", text, re.A)
    )


def acme_directory(text: str) -> str:
    """The URL of the directory that a text names."""
    return _DIRECTORIES.get(text, text)


def is_proxy_address(text: str) -> bool:
    return text in (NONE, AUTO) or not address(text)


def is_network(text: str) -> bool:
    try:
        ip_network(text)
    except ValueError:
        return False
    return True


def is_trusted_proxy(text: str) -> bool:
    """Whether a text is an entry of `trusted-proxies`.  With /0, any client could forge its address."""
    network = text.removeprefix(_PROXY_PROTOCOL)
    has_zone = "%" in network
    return is_network(network) and not has_zone and ip_network(network).prefixlen > 0


def trusted(entries: Sequence[str]) -> Trusted:
    """The networks of valid entries, in the notation that HAProxy reads."""
    networks = Trusted([], [])
    for entry in entries:
        kind = networks.by_protocol if entry.startswith(_PROXY_PROTOCOL) else networks.by_headers
        kind.append(str(ip_network(entry.removeprefix(_PROXY_PROTOCOL))))
    return networks
