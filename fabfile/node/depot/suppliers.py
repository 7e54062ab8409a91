"""The machines from which this node fetches the cluster's files: the Puppet master, and the other nodes."""

import socket
from collections.abc import Callable, Collection, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager
from dataclasses import dataclass
from http.client import HTTPSConnection
from typing import TypeVar

from .. import corosync, master
from ..shared.contract import DEPOT_PORT

T = TypeVar("T")

PORT = DEPOT_PORT


@dataclass(frozen=True)
class Supplier:
    """`settings` are those of this node's agent.  `node` is empty for the Puppet master."""

    settings: dict[str, str]
    node: str = ""

    def __str__(self) -> str:
        return f"{self.node} (port {PORT})" if self.node else f"the Puppet master {self.settings['server']}"

    def connect(self, timeout: float) -> AbstractContextManager[HTTPSConnection]:
        """Like master.connect()."""
        if not self.node:
            return master.connect(self.settings, timeout)
        own_name, _, cluster = self.settings["certname"].partition(".")
        return master.connect(
            self.settings | {"server": f"{self.node}.{cluster}"},
            timeout,
            address=(corosync.address_of(self.node), PORT),
            source=(corosync.address_of(own_name), 0),
        )

    def is_among(self, addresses: Collection[str]) -> bool:
        if self.node:
            return corosync.address_of(self.node) in addresses
        try:
            resolved = socket.getaddrinfo(self.settings["server"], master.PORT)
        except OSError:
            return False
        return any(endpoint[0] in addresses for *_, endpoint in resolved)


def everyone(settings: dict[str, str]) -> list[Supplier]:
    """The Puppet master, and then the other members."""
    own_name = settings["certname"].partition(".")[0]
    peers = [Supplier(settings, name) for name in corosync.member_names() if name != own_name]
    return [Supplier(settings), *peers]


def living_first(settings: dict[str, str]) -> list[Supplier]:
    """Like everyone(), with the machines that have left the cluster at the end."""
    departed = corosync.departed_addresses()
    return sorted(everyone(settings), key=lambda supplier: supplier.is_among(departed))


def ask(suppliers: Sequence[Supplier], question: Callable[[Supplier], T]) -> list[T]:
    """The answers of the suppliers that respond, in their order.  Raises OSError if none does."""
    with ThreadPoolExecutor(len(suppliers)) as pool:
        futures = [pool.submit(question, supplier) for supplier in suppliers]

    answers = []
    reasons = []
    for supplier, future in zip(suppliers, futures, strict=True):
        try:
            answers.append(future.result())
        except OSError as error:
            reasons.append(f"{supplier} does not respond: {error}")
    if not answers:
        raise OSError("; ".join(reasons))
    return answers
