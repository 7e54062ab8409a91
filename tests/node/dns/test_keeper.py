"""The keeper against a stand-in for its provider.  The test plays the cluster and the clock."""

from collections.abc import Iterator
from dataclasses import replace

import pytest

from fabfile.node.actions import Failure
from fabfile.node.dns import keeper, rules
from fabfile.node.shared.dns_cib import Cluster, Parameters
from fabfile.node.shared.dns_providers.provider import Account
from fabfile.node.shared.dns_providers.zones import Zones
from tests.dns_apis import Api, Clock, stand_in

from .conftest import STAND_INS, account

NAME = "example.org"
ADDRESSES = {"a": "192.0.2.1", "b": "192.0.2.2", "c": "192.0.2.3"}
IPV6 = {"A": "2001:db8::1", "B": "2001:db8::2", "C": "2001:db8::3"}


class Scene:
    """Nodes are letters, and so are their IPv4 addresses.  Capitals are IPv6.  The keeper runs on `a`."""

    def __init__(self, api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
        self.api = api
        self.zones = Zones(account(api.provider, api.url))
        self.addresses = dict(ADDRESSES)
        self.online = self.proxies = "abc"
        self.withdrawn = ""
        self.claim(NAME)
        for module in ("node", "health"):
            monkeypatch.setattr(keeper, module, self)
        self.keeper = keeper.Keeper()

    def claim(self, *names: str) -> None:
        self.names = names
        for name in names:
            self.zones.point(self.zones.domain(name), self.addresses.values(), self.addresses.values())

    def name(self) -> str:
        return "a"

    def answering(self, addresses: set[str]) -> set[str]:
        return {self.addresses[node] for node in self.proxies}

    def account(self, parameters: Parameters) -> Account:
        return self.zones.account

    def require_quorum(self) -> None:
        if len(self.online) < 2:
            raise Failure("no quorum")

    def cluster(self) -> Cluster:
        pairs = self.addresses.items()
        return Cluster(
            parameters=Parameters(names=self.names),
            size=3,
            addresses={node: tuple(ip for key, ip in pairs if key.lower() == node) for node in "abc"},
            online=frozenset(self.online),
            withdrawn=frozenset(self.withdrawn),
        )

    def after(self, seconds: int, name: str = NAME) -> str:
        """The addresses in the records, with `?` for another one."""
        clock = self.api.clock
        end = clock.now // 2 * 2 + seconds
        while clock.now < end:
            clock.now = clock.now // 2 * 2 + 2
            self.keeper.take_round()
        nodes = {address: node for node, address in self.addresses.items()}
        rows = [row for row in self.api.named(name) if row["type"] != "NS"]
        return "".join(sorted(nodes.get(row["value"], "?") for row in rows))


@pytest.fixture
def scene(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch, clock: Clock) -> Iterator[Scene]:
    with stand_in(getattr(request, "param", "cloudflare"), clock) as api:
        yield Scene(api, monkeypatch)


def many(count: int) -> list[str]:
    return [f"shop{number}.{NAME}" for number in range(count)]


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
    scene.api.clock.sleep(300)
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


# The IPv6 addresses that the nodes get, and stages as above.
FAMILIES = {
    "a lost node": ("ABC", [("abc", "abcABC", 2, "ABCabc"), ("ab", "abAB", 2, "ABab")]),
    "one address fails": ("ABC", [("abc", "abcABC", 2, "ABCabc"), ("abc", "abcAB", 8, "ABabc")]),
    "a firewall closes IPv6": ("ABC", [("abc", "abcA", 100, "abc"), ("abc", "abcABC", 2, "ABCabc")]),
    "the keeper loses its route": (
        "ABC",
        [("abc", "abcABC", 2, "ABCabc"), ("abc", "abcA", 100, "ABCabc"), ("ab", "abA", 2, "ABab")],
    ),
    "the keeper has no IPv6": ("BC", [("abc", "abc", 2, "BCabc"), ("abc", "ab", 8, "Bab")]),
    "the only node with IPv6 is lost": ("C", [("abc", "abc", 2, "Cabc"), ("ab", "ab", 2, "ab")]),
}


@pytest.mark.parametrize("story", FAMILIES)
def test_a_running_cluster_gets_the_ipv6_addresses_that_answer(scene: Scene, story: str) -> None:
    letters, stages = FAMILIES[story]
    scene.addresses.update({letter: IPV6[letter] for letter in letters})
    for scene.online, scene.proxies, seconds, expected in stages:
        assert scene.after(seconds) == expected


def test_a_silent_address_is_a_problem_only_while_visitors_get_it(scene: Scene) -> None:
    scene.addresses.update(IPV6)
    scene.proxies = "abcA"
    scene.after(10)
    assert (scene.keeper.unreached, scene.keeper.problem) == ([IPV6["B"], IPV6["C"]], "")
    scene.proxies = "abcABC"
    scene.after(2)
    scene.proxies = "abcA"
    scene.after(10)
    assert "port 80 of 2001:db8::2 does not answer" in scene.keeper.problem


@pytest.mark.parametrize(
    ("nodes", "answering", "expected"),
    [
        ("abcABC", "abcABC", "abcABC"),
        ("abcABC", "abcA", "abc"),
        ("abcA", "abcA", "abcA"),
        ("abAB", "aA", "aA"),
    ],
)
def test_a_new_name_gets_no_family_in_which_a_node_reaches_only_itself(
    nodes: str, answering: str, expected: str
) -> None:
    def addresses(letters: str) -> set[str]:
        return {(ADDRESSES | IPV6)[letter] for letter in letters}

    assert rules.confirmed(addresses(nodes), addresses(answering)) == addresses(expected)


@pytest.mark.parametrize("scene", STAND_INS, indirect=True)
def test_a_lost_node_leaves_16_names_within_seconds(scene: Scene) -> None:
    scene.claim(*many(16))
    scene.after(120)
    scene.online = scene.proxies = "ab"
    scene.after(8)
    assert {scene.after(0, name) for name in scene.names} == {"ab"}
    scene.after(22)
    assert scene.api.served(scene.names[-1]) == {ADDRESSES["a"], ADDRESSES["b"]}
    assert scene.keeper.problem == ""


@pytest.mark.parametrize("scene", ["hetzner"], indirect=True)
def test_an_action_that_keeps_failing_is_a_lasting_problem(scene: Scene) -> None:
    scene.api.outcome = "error"
    scene.online = scene.proxies = "ab"
    scene.after(24)
    for _ in range(20):
        scene.after(2)
        assert scene.keeper.problem.endswith("has not confirmed the change of example.org: Action failed")


@pytest.mark.parametrize("scene", ["hetzner"], indirect=True)
@pytest.mark.parametrize("failing", [1, 24])
def test_failing_names_take_half_of_the_requests_at_most_and_recover(scene: Scene, failing: int) -> None:
    scene.claim(*many(24))
    scene.api.protected = set(scene.names[:failing])
    scene.online = scene.proxies = "ab"
    scene.after(60)
    scene.api.requests = 0
    scene.after(240)
    assert scene.api.requests * 3600 / 240 < 1800
    assert "status 423" in scene.keeper.problem

    scene.api.protected = set()
    scene.after(44)
    assert ({scene.after(0, name) for name in scene.names}, scene.keeper.problem) == ({"ab"}, "")


def test_a_short_outage_of_the_provider_delays_many_names_only_briefly(scene: Scene) -> None:
    scene.claim(*many(8))
    scene.api.status = 502
    scene.online = scene.proxies = "ab"
    scene.after(4)
    scene.api.status = 0
    scene.after(8)
    assert {scene.after(0, name) for name in scene.names} == {"ab"}


def test_a_flapping_proxy_that_is_not_in_the_records_costs_no_request(scene: Scene) -> None:
    scene.proxies = "ab"
    scene.after(8)
    scene.api.requests = 0
    for scene.proxies in ("abc", "ab") * 3:
        scene.after(8)
    assert scene.api.requests == 0
