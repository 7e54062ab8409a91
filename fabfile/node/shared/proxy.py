"""What a node says of its proxy."""

from dataclasses import dataclass


@dataclass(frozen=True, kw_only=True)
class State:
    """The proxy of a node.

    bundle    the checksum of the bundle that it has loaded; empty if a file has changed since
    routes    what it routes: `shop.example.org/api api`
    expiries  a sentence for each certificate near its end
    """

    installed: bool = False
    responds: bool = False
    bundle: str = ""
    routes: tuple[str, ...] = ()
    expiries: tuple[str, ...] = ()
