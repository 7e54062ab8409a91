"""The service `web`, with a copy on each of two nodes, behind their proxies."""

import json
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

from sirikata_node.proxy import copies
from tests.builders import service, spec

from .application import Copy, copy
from .rig import Proxy, proxies, until

DOMAIN = "shop.example.org"
NODES = {"node0", "node1"}


@dataclass
class Shop:
    """Clients connect to the first of the proxies."""

    proxies: list[Proxy]
    copies: list[Copy]

    def connect(self) -> HTTPConnection:
        return self.proxies[0].connect(DOMAIN)

    def get(self, headers: dict[str, str] | None = None) -> tuple[int, Any]:
        """The status, and what the copy has seen."""
        with closing(self.connect()) as connection:
            connection.request("GET", "/", headers=headers or {})
            response = connection.getresponse()
            body = response.read()
        return response.status, json.loads(body) if response.status == 200 else None

    def answering(self) -> set[str]:
        """The nodes that answer some requests, and the statuses of those that fail."""
        responses = [self.get() for _ in range(4)]
        return {seen["node"] if seen else str(status) for status, seen in responses}

    @contextmanager
    def holding(self, method: str = "GET") -> Iterator[HTTPConnection]:
        """A connection whose request waits in the copy of node1 for its `release`."""
        with self.proxies[0].here():
            copies.withdraw("web")
        until(lambda: self.answering() == {"node1"})
        with closing(self.connect()) as connection:
            connection.request(method, "/held")
            assert self.copies[1].reached.wait(20)
            with self.proxies[0].here():
                copies.serve("web", self.copies[0].port)
            yield connection


@contextmanager
def running_shop(folder: Path, cluster: dict[str, Any] | None = None, **options: Any) -> Iterator[Shop]:
    """`cluster`: options of the cluster; the others are those of the service."""
    web = service(**{"domains": (DOMAIN,), "port": 8000, **options})
    with ExitStack() as stack:
        started = stack.enter_context(proxies(folder, spec(services=(web,), **cluster or {})))
        shop = Shop(started, [stack.enter_context(copy(proxy.name)) for proxy in started])
        for proxy, own in zip(shop.proxies, shop.copies, strict=True):
            with proxy.here():
                copies.serve("web", own.port)
        until(lambda: all(proxy.passing("service:web") == NODES for proxy in started))
        yield shop
