"""The addresses of containers on a node."""

import zlib
from ipaddress import IPv4Address


def source_address(service_id: str) -> str:
    """The address from which a container's connections seem to come.  Its relay sets it, out of its reach."""
    return str(IPv4Address(zlib.crc32(service_id.encode())))
