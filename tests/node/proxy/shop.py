"""The service `web`, with a copy on each of two nodes, behind their proxies."""

import json
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

from fabfile.node.proxy import copies
from tests.builders import service, spec

from .application import Copy, copy
from .rig import Proxy, proxies, until

DOMAIN = "shop.example.org"
NODES = {"node0", "node1"}


@dataclass
class Shop:
    """Clients connect to the first of the proxies, unless they name another `entrance`."""

    proxies: list[Proxy]
    copies: list[Copy]

    def connect(self, entrance: int = 0) -> HTTPConnection:
        return self.proxies[entrance].connect(DOMAIN)

    def get(self, headers: dict[str, str] | None = None, entrance: int = 0) -> tuple[int, Any]:
        """The status, and what the copy has seen."""
        with closing(self.connect(entrance)) as connection:
            connection.request("GET", "/", headers=headers or {})
            response = connection.getresponse()
            body = response.read()
        return response.status, json.loads(body) if response.status == 200 else None

    def answering(self) -> set[str]:
        """The nodes that answer some requests to each proxy, and the statuses of those that fail."""
        responses = [self.get(entrance=entrance) for entrance in (0, 0, 1, 1)]
        return {seen["node"] if seen else str(status) for status, seen in responses}

    def keep_only(self, index: int) -> Copy:
        """Let only the copy of one node get requests, and return it."""
        with self.proxies[1 - index].here():
            copies.end("web")
        other = f"node{1 - index}"
        until(lambda: self.proxies[0].down("waiting:web") == {other, f"{other}.fallback"})
        return self.copies[index]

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
def running_shop(
    folder: Path, cluster: dict[str, Any] | None = None, kept: dict[str, Any] | None = None, **options: Any
) -> Iterator[Shop]:
    """`cluster`: options of the cluster; `kept`: fields of Credentials.  The others are the service's."""
    web = service(**{"domains": (DOMAIN,), "port": 8000, **options})
    with ExitStack() as stack:
        started = stack.enter_context(proxies(folder, spec(services=(web,), **cluster or {}), **kept or {}))
        shop = Shop(started, [stack.enter_context(copy(proxy.name)) for proxy in started])
        for proxy, own in zip(shop.proxies, shop.copies, strict=True):
            with proxy.here():
                copies.serve("web", own.port)
        until(lambda: all(proxy.passing("service:web") == NODES for proxy in started))
        until(lambda: not any(proxy.down("waiting:web") for proxy in started))
        yield shop
