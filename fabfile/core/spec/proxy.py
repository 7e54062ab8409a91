"""The values of a cluster's options for its proxy."""

import re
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
