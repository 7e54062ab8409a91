"""Names and addresses of hosts, and names of accounts.

Accounts that this tool creates have names that useradd(8) accepts.  Existing accounts may have any name that
Linux accepts: directories of users (SSSD, Samba) have names such as `Jane Doe` or `jane.doe@example.edu`.
"""

import hashlib
import ipaddress
import re
from typing import Final

from ...node.shared.contract import ACCOUNT_PREFIX
from .. import limits

# RFC 1123, with the underscore that an alias of ~/.ssh/config may have.
HOST: Final = r"[A-Za-z0-9_]([A-Za-z0-9._-]{0,252}[A-Za-z0-9])?"
# RFC 1918, RFC 6598 and RFC 4193.
_PRIVATE = ("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7")
_LONGEST_CREATED = 31  # characters in the name of an account, for systemd-sysusers(8)


def is_host(text: str) -> bool:
    """Whether the text can be an IP address, a host name, or an alias of ~/.ssh/config.

    Numbers alone are not a name.
    """
    if is_address(text):
        return True
    return bool(re.fullmatch(HOST, text)) and ".." not in text and not re.fullmatch(r"[0-9.]+", text)


def is_address(text: str) -> bool:
    address, percent, scope = text.partition("%")
    try:
        ipaddress.ip_address(address)
    except ValueError:
        return False
    # Only an IPv6 address may name an interface (RFC 4007).
    return not percent or (":" in address and bool(re.fullmatch(r"[A-Za-z0-9_.-]{1,15}", scope)))


def is_loopback(text: str) -> bool:
    """Whether the text is an address that means the local host on every host."""
    return is_address(text) and (
        ipaddress.ip_address(text).is_loopback or ipaddress.ip_address(text).is_unspecified
    )


def is_public(text: str) -> bool:
    """Whether the text is a public internet address."""
    return is_address(text) and ipaddress.ip_address(text).is_global


def is_private(address: str) -> bool:
    """Whether an address belongs to the ranges for private networks."""
    return any(ipaddress.ip_address(address) in ipaddress.ip_network(network) for network in _PRIVATE)


def is_new_user(text: str) -> bool:
    """Whether an account of that name can be created (useradd(8), "CAVEATS")."""
    return bool(re.fullmatch(r"[a-z_][a-z0-9_.-]{0,30}", text))


def is_user(text: str) -> bool:
    """Whether an account can have that name, or that number, as systemd's `User=` takes it (systemd.io,
    "User/Group Name Syntax", relaxed mode)."""
    if text.isascii() and text.isdecimal():
        # 65535 and 4294967295 mean "no user" (systemd.io, "Users, Groups, UIDs and GIDs on systemd Systems").
        return bool(re.fullmatch(r"0|[1-9][0-9]{0,9}", text)) and int(text) < 2**32 - 1 and text != "65535"
    return _is_name(text) and not re.fullmatch("-[0-9]*", text)


def is_login_user(text: str) -> bool:
    """Whether SSH can log in to an account of that name (ssh.c, valid_ruser)."""
    return _is_name(text) and not re.search(r"^-|['`\"$;&<>|(){}]|\\$|\s-", text)


def _is_name(text: str) -> bool:
    return (
        text not in ("", ".", "..")
        and text == text.strip(" ")
        and limits.is_line(text)
        and len(text.encode()) <= limits.NAME
        and not re.search("[:/]", text)
    )


def own_account(service_id: str) -> str:
    """The name of the account of a service that names no user, such as service-web."""
    name = ACCOUNT_PREFIX + service_id
    if len(name) <= _LONGEST_CREATED:
        return name
    checksum = hashlib.sha256(service_id.encode()).hexdigest()[:6]
    return f"{name[: _LONGEST_CREATED - 7]}-{checksum}"
