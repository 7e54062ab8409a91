"""What the machines of a local cluster can reach beyond their own network."""

from dataclasses import dataclass


@dataclass(frozen=True)
class NetworkAccess:
    """The state on this host.

    archive   whether the package server runs in its present version, and every running machine uses it
    outbound  `on`, `off`, or `broken`: the router is gone, or a change was interrupted
    """

    archive: bool
    outbound: str
