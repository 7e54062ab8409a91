"""A cluster whose alerts go to a receiver on this host."""

import json
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

from tests.receivers import Request, Webhook, webhook

from .lab import Cluster, eventually

PATH = "/hook/very-secret-token"
_STATE = "cat /var/lib/sirikata-cluster/events/state.json"


@dataclass
class Alerted:
    """`address` is that of this host in the cluster's network; messages count from `since` on."""

    cluster: Cluster
    address: str
    receiver: Webhook
    since: float

    def url(self, path: str) -> str:
        return f"http://localhost:{self.receiver.port}{path}"

    def messages(self, **fields: str) -> list[Request]:
        """The messages with these values."""
        requests = self.receiver.at(PATH, self.since)
        return [request for request in requests if fields.items() <= request.body.items()]

    def texts(self, **fields: str) -> list[str]:
        return [request.body["text"] for request in self.messages(**fields)]

    def await_message(self, within: float = 20, **fields: str) -> Request:
        eventually(lambda: self.messages(**fields), within=within, what=f"a message with {fields}")
        return self.messages(**fields)[0]

    def state(self, asked: int = 0) -> Any:
        return json.loads(self.cluster.machine(asked).said(_STATE))

    @property
    def sender(self) -> int:
        return int(self.state()["sender"].removeprefix("node"))

    def await_calm(self) -> None:
        """Wait until every incident is resolved and reported; earlier messages then no longer count."""

        def is_calm() -> bool:
            state = self.state()
            members = state["members"].values()
            is_whole = all(member["status"] == "online" and not member["lost_at"] for member in members)
            return is_whole and not state["incidents"] and not state["outbox"]

        eventually(is_calm, within=120, what="all incidents are resolved")
        self.since = time.time()

    def timeline(self, *options: str) -> list[dict[str, Any]]:
        return list(json.loads(self.cluster.ok("cluster.timeline", "--json", *options).out))


@contextmanager
def alerted(cluster: Cluster) -> Iterator[Alerted]:
    """The cluster with the receiver `hook`, which a user would add in the same way."""
    address = f"{cluster.status()['nodes'][0]['address'].rpartition('.')[0]}.1"
    with webhook(address) as receiver:
        watched = Alerted(cluster, address, receiver, time.time())
        cluster.ok("alerts.add", f"--webhook={watched.url(PATH)}", "--id=hook")
        try:
            watched.await_calm()
            yield watched
        finally:
            cluster.fab("up")  # a test that has failed may have left a node off
            cluster.fab("alerts.remove", "hook")
