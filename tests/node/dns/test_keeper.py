"""The keeper against a stand-in for its provider.  The test plays the cluster and the clock."""

from collections.abc import Iterator
from dataclasses import replace

import pytest

from sirikata_node.actions import Failure
from sirikata_node.dns import keeper
from sirikata_node.dns.cib import Cluster, Parameters
from sirikata_node.dns.provider import Account
from sirikata_node.dns.zones import Zones
from tests.dns_apis import Api, stand_in

from .conftest import account

NAME = "example.org"
ADDRESSES = {"a": "192.0.2.1", "b": "192.0.2.2", "c": "192.0.2.3"}


class Scene:
    """Nodes are letters."""

    def __init__(self, api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
        self.api = api
        self.zones = Zones(account("cloudflare", api.url))
        self.zones.point(self.zones.domain(NAME), ADDRESSES.values(), ADDRESSES.values())
        self.addresses = dict(ADDRESSES)
        self.online = self.proxies = "abc"
        self.withdrawn = ""
        self.names: tuple[str, ...] = (NAME,)
        self.now = 1000.0
        for module in ("node", "health", "time"):
            monkeypatch.setattr(keeper, module, self)
        self.keeper = keeper.Keeper()

    def monotonic(self) -> float:
        return self.now

    def answering(self, addresses: set[str]) -> set[str]:
        return {self.addresses[node] for node in self.proxies}

    def account(self, parameters: Parameters) -> Account:
        return self.zones.account

    def require_quorum(self) -> None:
        if len(self.online) < 2:
            raise Failure("no quorum")

    def cluster(self) -> Cluster:
        return Cluster(
            parameters=Parameters(names=self.names),
            size=3,
            addresses=self.addresses,
            online=frozenset(self.online),
            withdrawn=frozenset(self.withdrawn),
        )

    def after(self, seconds: int) -> str:
        """The nodes in the records, with `?` for another address."""
        for _ in range(seconds // 2):
            self.now += 2
            self.keeper.take_round()
        nodes = {address: node for node, address in self.addresses.items()}
        return "".join(sorted(nodes.get(row["value"], "?") for row in self.api.named(NAME)))


@pytest.fixture
def scene(monkeypatch: pytest.MonkeyPatch) -> Iterator[Scene]:
    with stand_in("cloudflare") as api:
        yield Scene(api, monkeypatch)


# Each stage has the members, the proxies that answer, its seconds, and the records at its end.
STORIES = {
    "a lost node": [("ab", "ab", 2, "ab"), ("abc", "abc", 30, "ab"), ("abc", "abc", 2, "abc")],
    "a restart of a proxy": [("abc", "ab", 4, "abc"), ("abc", "abc", 2, "abc"), ("abc", "ab", 4, "abc")],
    "a flapping proxy": [("abc", "ab", 8, "ab"), *[("abc", "abc", 20, "ab"), ("abc", "ab", 2, "ab")] * 3],
    "a proxy whose node has not rejoined": [("ab", "ab", 2, "ab"), ("ab", "abc", 100, "ab")],
    "no proxy": [("abc", "", 200, "abc")],
    "two dead proxies": [("abc", "a", 58, "abc"), ("abc", "a", 6, "a")],
    "only unsteady nodes": [("abc", "a", 64, "a"), ("bc", "bc", 2, "bc")],
}


@pytest.mark.parametrize("story", STORIES)
def test_the_records_follow(scene: Scene, story: str) -> None:
    for scene.online, scene.proxies, seconds, expected in STORIES[story]:
        assert scene.after(seconds) == expected


def test_a_minority_changes_nothing_before_or_after_it_knows(scene: Scene) -> None:
    scene.proxies = "a"
    assert scene.after(20) == "abc"
    scene.online = "a"
    with pytest.raises(Failure, match="no quorum"):
        scene.after(2)
    assert scene.after(0) == "abc"


def test_a_keeper_that_was_frozen_does_not_put_its_node_back(scene: Scene) -> None:
    scene.after(40)
    scene.zones.point(scene.zones.domain(NAME), [ADDRESSES["b"], ADDRESSES["c"]], ADDRESSES.values())
    scene.now += 300
    assert scene.after(4) == "bc"


def test_a_withdrawn_node_goes_at_once_unless_it_is_the_last(scene: Scene) -> None:
    scene.withdrawn = "ab"
    assert scene.after(2) == "c"
    scene.withdrawn = "abc"
    assert scene.after(100) == "c"


def test_a_new_address_replaces_the_former_one_also_in_the_marker(scene: Scene) -> None:
    scene.addresses["c"] = "192.0.2.4"
    assert scene.after(2) == "ab"
    assert scene.after(32) == "abc"
    assert scene.zones.domain(NAME).noted("address") == sorted(scene.addresses.values())


def test_a_record_of_the_user_stops_it(scene: Scene) -> None:
    scene.api.add(NAME, "A", "192.0.2.80", 60)
    scene.proxies = "ab"
    assert scene.after(100) == "?abc"
    assert "A 192.0.2.80, which points elsewhere" in scene.keeper.problem


def test_a_name_that_is_taken_over_is_reported_beside_the_others(scene: Scene) -> None:
    scene.names = (f"*.apps.{NAME}", NAME, "a.example.org", "b.example.org")
    successor = Zones(replace(scene.zones.account, cluster="shop-2222"))
    for name in scene.names:
        successor.point(successor.domain(name), ["192.0.2.80"], ["192.0.2.80"])
    scene.after(2)
    assert f"; the cluster shop-2222 has taken over {NAME};" in scene.keeper.problem
    assert scene.keeper.problem.endswith("; and 1 more")


def test_a_successor_stops_it(scene: Scene) -> None:
    scene.after(40)
    successor = Zones(replace(scene.zones.account, cluster="shop-2222"))
    successor.point(successor.domain(NAME), ["192.0.2.80"], ["192.0.2.80"])
    assert scene.after(100) == "?"
    assert scene.keeper.problem == "the cluster shop-2222 has taken over example.org"


def test_it_pauses_as_long_as_a_throttling_provider_asks(scene: Scene) -> None:
    scene.api.status = 429
    scene.api.requests = 0
    scene.proxies = "ab"
    assert scene.after(118) == "abc"
    assert (scene.api.requests, scene.keeper.problem) == (1, "Cloudflare throttles the requests")
    scene.api.status = 0
    assert (scene.after(6), scene.keeper.problem) == ("ab", "")


def test_an_idle_keeper_only_reads_and_does_so_once_a_minute(scene: Scene) -> None:
    scene.after(40)
    scene.api.requests = 0
    scene.api.writes_left = 0
    scene.after(600)
    # The addresses and the marker have two pages each.
    assert (scene.api.requests, scene.api.writes_left) == (10 * 4, 0)
