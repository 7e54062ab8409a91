"""A visitor who places orders in each store of the application, and remembers those that were confirmed."""

import os
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from itertools import pairwise

from ..lab import Done, eventually
from ..visitor import Visitor

DOMAIN = "orders.example.org"
URL = f"https://{DOMAIN}/"
STORES = ("postgresql", "redis", "volume", "disk")
_BETWEEN_ORDERS = 1  # seconds
# Seconds: longer than the proxy holds a request.
_PATIENCE = 90


@dataclass(frozen=True)
class Order:
    """`answered` is a time.monotonic()."""

    id: str
    store: str
    answered: float
    done: Done

    @property
    def is_confirmed(self) -> bool:
        return self.done.exit == 0 and self.done.out == self.id


def _entrance(address: str) -> list[str]:
    """The options by which curl goes to that address.  Without one, it asks DNS."""
    return ["--resolve", f"{DOMAIN}:443:{address}"] if address else []


@dataclass
class Customer:
    visitor: Visitor
    orders: list[Order] = field(default_factory=list)

    def get(self, path: str, *, at: str = "") -> Done:
        return self.visitor.curl(f"{URL}{path}", *_entrance(at)).done

    def place_order(self, store: str, *, at: str = "") -> Order:
        name = os.urandom(8).hex()
        visit = self.visitor.curl(f"{URL}{store}/{name}", "--data", "", *_entrance(at))
        order = Order(name, store, time.monotonic(), visit.done)
        self.orders.append(order)
        return order

    @contextmanager
    def ordering(self) -> Iterator[None]:
        """Place orders in all stores at once.  Each store confirms some before the block, and after it."""
        ended = threading.Event()

        def keep_ordering(store: str) -> None:
            while not ended.wait(_BETWEEN_ORDERS):
                self.place_order(store)

        with ThreadPoolExecutor(len(STORES)) as pool:
            threads = [pool.submit(keep_ordering, store) for store in STORES]
            try:
                self.await_service()
                yield
                self.await_service()
            finally:
                ended.set()
        for thread in threads:
            thread.result()

    @contextmanager
    def reading(self, *, at: str) -> Iterator[None]:
        """Each second, a new and patient visitor asks that address for a page.  Asserts that all get it."""
        ended = threading.Event()
        pending = []

        def keep_arriving() -> None:
            while not ended.wait(_BETWEEN_ORDERS):
                pending.append(pool.submit(self.visitor.curl, URL, *_entrance(at), patience=_PATIENCE))

        with ThreadPoolExecutor(_PATIENCE) as pool:
            arrivals = pool.submit(keep_arriving)
            try:
                yield
            finally:
                ended.set()
                arrivals.result()
        pages = [visit.result().done for visit in pending]
        print(f"{len(pages)} pages, the slowest after {max(page.seconds for page in pages):.1f} s")
        assert [str(page) for page in pages if page.exit] == []

    def placed(self, store: str, since: float = 0) -> list[Order]:
        return [order for order in self.orders if order.store == store and order.answered > since]

    def await_service(self, within: float = 60) -> None:
        """Wait until each store has confirmed three new orders in a row."""
        since = time.monotonic()

        def serves(store: str) -> bool:
            latest = self.placed(store, since)[-3:]
            return len(latest) == 3 and all(order.is_confirmed for order in latest)

        for store in STORES:
            try:
                eventually(partial(serves, store), within=within, what=f"{store} confirms orders")
            except AssertionError as error:
                answers = [order.done.err.strip() for order in self.placed(store, since)[-5:]]
                raise AssertionError(f"{error}: {answers}") from error

    def pauses(self, since: float) -> dict[str, float]:
        """The most seconds between two confirmations of each store."""
        pauses = {}
        for store in STORES:
            times = [order.answered for order in self.placed(store, since) if order.is_confirmed]
            pauses[store] = round(max(later - earlier for earlier, later in pairwise(times)), 1)
        return pauses

    def require_pauses_below(self, seconds: float, *, since: float) -> None:
        pauses = self.pauses(since)
        print(f"seconds without an order: {pauses}")
        assert max(pauses.values()) < seconds, pauses

    def require_all_orders(self) -> None:
        """Assert that each store lists every order that it has ever confirmed."""
        for store in STORES:
            confirmed = {order.id for order in self.placed(store) if order.is_confirmed}
            lost = confirmed - self._listed(store)
            assert confirmed
            assert not lost, f"{store} has lost {len(lost)} of {len(confirmed)} orders: {sorted(lost)[:5]}"

    def _listed(self, store: str) -> set[str]:
        """A request that fails is repeated.  The first answer counts."""
        pages = []

        def answers() -> bool:
            pages.append(self.get(store))
            return pages[-1].exit == 0

        eventually(answers, within=30, what=f"{store} lists its orders")
        return set(pages[-1].out.split())
