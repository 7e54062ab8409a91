"""The same changes at BIND, at moto's Route 53, and at the stand-ins for the other providers."""

from collections.abc import Iterator
from dataclasses import replace

import pytest

from sirikata_node.dns import challenge, hetzner
from sirikata_node.dns.provider import DnsError, Record
from sirikata_node.dns.zones import UnknownZone, Zones, _provider
from tests.dns_apis import route53, stand_in
from tests.nameserver import ZONE, NameServer

from .conftest import account

STAND_INS = ["cloudflare", "digitalocean", "hetzner"]
NODES = ["192.0.2.1", "192.0.2.2", "192.0.2.3"]
NAME = f"shop.{ZONE}"


@pytest.fixture(autouse=True)
def _fast_actions(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(hetzner, "_POLL", 0)


@pytest.fixture(params=["rfc2136", "route53", *STAND_INS])
def zones(request: pytest.FixtureRequest) -> Iterator[Zones]:
    if request.param == "rfc2136":
        bind = request.getfixturevalue("bind")
        yield Zones(account("rfc2136", bind.server, bind.token()))
    else:
        with route53() if request.param == "route53" else stand_in(request.param) as api:
            yield Zones(account(request.param, api.url))


def create(zones: Zones, name: str, *records: str) -> None:
    provider = _provider(zones.account)
    provider.replace(provider.zone_of(name), name, [], [Record(*text.split(), 3600) for text in records])


def test_the_apex_a_wildcard_and_a_name_follow_the_nodes(zones: Zones) -> None:
    for name in (ZONE, f"*.{ZONE}", NAME):
        assert zones.domain(name).records == []
        for addresses in (NODES, NODES[1:], ["2001:db8::1"], NODES[:1]):
            zones.point(zones.domain(name), addresses, addresses)
            domain = zones.domain(name)
            assert (domain.addresses, domain.owner, domain.foreign([])) == (set(addresses), "shop-1111", [])


@pytest.mark.parametrize(
    "former", [["CNAME old.example.net"], ["A 192.0.2.1", "A 192.0.2.9", "AAAA 2001:db8::9"]]
)
def test_former_records_are_replaced_and_the_ttl_is_short(zones: Zones, former: list[str]) -> None:
    create(zones, NAME, *former)
    assert sorted(map(str, zones.domain(NAME).records)) == former
    zones.point(zones.domain(NAME), NODES, NODES)
    assert {record.value: record.ttl for record in zones.domain(NAME).records} == dict.fromkeys(NODES, 60)


def test_other_names_and_types_stay(zones: Zones) -> None:
    create(zones, NAME, "TXT verified", "A 192.0.2.9")
    create(zones, f"*.{NAME}", "CNAME old.example.net")
    zones.point(zones.domain(NAME), NODES, NODES)
    assert [(record.value, record.ttl) for record in zones.texts(NAME)] == [("verified", 3600)]
    assert zones.domain(f"*.{NAME}").records == [Record("CNAME", "old.example.net")]


def test_a_name_never_loses_its_last_address(zones: Zones) -> None:
    create(zones, NAME, "A 192.0.2.9")
    with pytest.raises(DnsError, match="would have no address"):
        zones.point(zones.domain(NAME), [], NODES)


def test_a_name_outside_of_all_zones_is_refused(zones: Zones) -> None:
    with pytest.raises(UnknownZone, match=r"has no zone for myexample\.org"):
        zones.domain("myexample.org")


def test_a_challenge_is_removed_alone(zones: Zones) -> None:
    create(zones, f"_acme-challenge.{ZONE}", "TXT first", "TXT second")
    for value, remaining in (("first", ["second"]), ("first", ["second"]), ("second", [])):
        challenge.remove(zones, ZONE, value)
        assert [record.value for record in zones.texts(f"_acme-challenge.{ZONE}")] == remaining


def test_challenges_are_served_until_a_successor_has_the_name(bind: NameServer) -> None:
    zones = Zones(account("rfc2136", bind.server, bind.token()))
    zones.point(zones.domain(f"*.{ZONE}"), NODES, NODES)
    challenge.add(zones, ZONE, "first")
    challenge.add(zones, ZONE, "-second")
    successor = Zones(replace(zones.account, cluster="shop-2222"))
    successor.point(zones.domain(f"*.{ZONE}"), NODES, NODES)
    with pytest.raises(DnsError, match="shop-2222 has taken over"):
        challenge.add(zones, ZONE, "third")
    assert bind.values(f"_acme-challenge.{ZONE}", "TXT") == {"first", "-second"}


def test_a_delegated_name_is_not_in_the_zone(bind: NameServer) -> None:
    bind.put(NAME, "NS", "ns.example.net.")
    with pytest.raises(UnknownZone):
        Zones(account("rfc2136", bind.server, bind.token())).domain(f"www.{NAME}")


@pytest.mark.parametrize("provider", STAND_INS)
@pytest.mark.parametrize("former", ["A 192.0.2.9", "CNAME old.example.net"])
def test_whichever_request_fails_the_name_still_resolves(provider: str, former: str) -> None:
    with stand_in(provider) as api:
        zones = Zones(account(provider, api.url))
        for writes in range(20):
            api.rows.clear()
            create(zones, NAME, former)
            api.writes_left = writes
            try:
                zones.point(zones.domain(NAME), NODES, NODES)
            except DnsError:
                assert api.named(NAME)
            else:
                break
        assert writes >= 3
        assert zones.domain(NAME).addresses == set(NODES)


@pytest.mark.parametrize(
    ("status", "words"),
    [(429, "throttles"), (502, "status 502: <html> not now"), (200, "unexpected response")],
)
def test_a_failure_is_one_sentence(status: int, words: str) -> None:
    with stand_in("cloudflare") as api:
        api.status = status
        with pytest.raises(DnsError, match=words):
            Zones(account("cloudflare", api.url)).domain(NAME)


def test_a_refused_token_is_not_quoted() -> None:
    with stand_in("hetzner") as api, pytest.raises(DnsError, match="refuses the token") as refusal:
        Zones(account("hetzner", api.url, "mistyped")).domain(NAME)
    assert "mistyped" not in str(refusal.value)


def test_a_name_stays_behind_the_proxy_of_cloudflare() -> None:
    with stand_in("cloudflare") as api:
        api.add(NAME, "A", "192.0.2.9", 1, proxied=True)
        zones = Zones(account("cloudflare", api.url))
        zones.point(zones.domain(NAME), NODES, NODES)
        assert [row["proxied"] for row in api.named(NAME)] == [True] * 3
        api.writes_left = 0
        zones.point(zones.domain(NAME), NODES, NODES)


def test_an_alias_of_route_53_points_elsewhere() -> None:
    with route53() as hosted:
        target = {"HostedZoneId": "Z1", "DNSName": "balancer.example.net.", "EvaluateTargetHealth": False}
        change = {"Action": "CREATE", "ResourceRecordSet": {"Name": NAME, "Type": "A", "AliasTarget": target}}
        hosted.client.change_resource_record_sets(HostedZoneId=hosted.id, ChangeBatch={"Changes": [change]})
        zones = Zones(account("route53", hosted.url))
        assert zones.domain(NAME).foreign(NODES) == [Record("A", "alias of balancer.example.net")]
        zones.point(zones.domain(NAME), NODES, NODES)
        assert hosted.addresses(NAME) == set(NODES)
