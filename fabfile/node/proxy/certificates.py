"""The certificates of the proxy.  Each is one PEM file: the chain, then the key."""

import subprocess
import time
from datetime import datetime

# Seconds before its end at which a certificate is in danger; a short-lived one later.
_WARNING = 14 * 24 * 3600


def lifetime(pem: bytes) -> list[float]:
    """Its start and its end in seconds since 1970; empty if it is no certificate."""
    command = ["openssl", "x509", "-noout", "-dates", "-dateopt", "iso_8601"]
    result = subprocess.run(command, input=pem, capture_output=True, check=False)
    dates = [line.partition("=")[2] for line in result.stdout.decode().splitlines()]
    return [int(datetime.fromisoformat(date).timestamp()) for date in dates]


def newer(present: bytes, offered: bytes) -> bytes:
    """The later one of two certificates for a name.  Either may be empty."""
    if offered in (b"", present):
        return present
    offered_lifetime = lifetime(offered)
    return offered if offered_lifetime and offered_lifetime >= lifetime(present) else present


def listing(served: dict[str, str]) -> str:
    """HAProxy's `crt-list` for the file of each name.

    A wildcard excludes the other names: HAProxy would prefer its ECDSA key to their RSA keys.
    """
    lines = []
    for name, file in served.items():
        excluded = [f"!{other}" for other in served if other != name and name == _wildcard_of(other)]
        lines.append(" ".join([file, name, *excluded]) + "\n")
    return "".join(lines)


def _wildcard_of(name: str) -> str:
    return f"*.{name.partition('.')[2]}"


def expiry(name: str, start: float, end: float, now: float) -> str:
    """The sentence about a certificate near its end; empty for another one.

    The renewal begins with the last third of the lifetime, so it has had some attempts by then.
    """
    if end - now > min(_WARNING, (end - start) / 4):
        return ""
    verb = "expires" if now < end else "has expired"
    return f"the certificate of {name} {verb} at {time.strftime('%Y-%m-%d %H:%M UTC', time.gmtime(end))}"
