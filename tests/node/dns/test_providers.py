"""The same changes at BIND, at moto's Route 53, and at the stand-ins for the other providers."""

from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise

import pytest

from fabfile.node.shared.dns_providers.domain import Domain, marker_name
from fabfile.node.shared.dns_providers.provider import DnsError, Record
from fabfile.node.shared.dns_providers.zones import AT_ONCE, UnknownZone, Zones
from tests.dns_apis import Clock, route53, stand_in
from tests.nameserver import ZONE, NameServer

from .conftest import STAND_INS, account, create

NODES = ["192.0.2.1", "192.0.2.2", "192.0.2.3"]
NAME = f"shop.{ZONE}"


def test_the_apex_a_wildcard_and_a_name_follow_the_nodes(zones: Zones) -> None:
    for name in (ZONE, f"*.{ZONE}", NAME):
        assert zones.domain(name).records == []
        for addresses in (NODES, NODES[1:], ["2001:db8::1"], [*NODES, "2001:db8::2"], NODES[:1]):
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


@pytest.mark.parametrize("foreign", [[], ["A 192.0.2.9"], ["AAAA 2001:db8::9"]])
def test_a_name_that_is_given_up_keeps_only_the_records_of_others(zones: Zones, foreign: list[str]) -> None:
    own = [*NODES, "2001:db8::1"]
    zones.point(zones.domain(NAME), own, own)
    added = [Record(*text.split(), 60) for text in foreign]
    present = zones.domain(NAME).records
    zones.replace(NAME, present, [*(Record(record.type, record.value, 60) for record in present), *added])

    for _ in range(2):
        zones.give_up(zones.domain(NAME))
        assert zones.domain(NAME) == Domain(NAME, added, [])


@pytest.mark.parametrize(
    ("marker", "stays"),
    [
        ("", True),
        ("cluster=shop-2222 replaces=shop-1111", True),
        ("leaving=shop-2222", True),
        ("leaving=shop-1111", False),
    ],
)
def test_only_its_owner_gives_a_name_up(zones: Zones, marker: str, stays: bool) -> None:
    create(zones, NAME, "A 192.0.2.1")
    create(zones, marker_name(NAME), "TXT address=192.0.2.1", *(f"TXT {text}" for text in marker.split()))
    before = zones.domain(NAME)
    zones.give_up(before)
    after = zones.domain(NAME)
    assert {*after.records, *after.marker} == ({*before.records, *before.marker} if stays else set())


def test_a_name_never_loses_its_last_address(zones: Zones) -> None:
    create(zones, NAME, "A 192.0.2.9")
    with pytest.raises(DnsError, match="would have no address"):
        zones.point(zones.domain(NAME), [], NODES)


def test_a_name_outside_of_all_zones_is_refused(zones: Zones) -> None:
    with pytest.raises(UnknownZone, match=r"has no zone for myexample\.org"):
        zones.domain("myexample.org")


def test_a_delegated_name_is_not_in_the_zone(bind: NameServer) -> None:
    bind.put(NAME, "NS", "ns.example.net.")
    with pytest.raises(UnknownZone):
        Zones(account("rfc2136", bind.server, bind.token())).domain(f"www.{NAME}")


@pytest.mark.parametrize("provider", STAND_INS)
@pytest.mark.parametrize("former", ["A 192.0.2.9", "CNAME old.example.net"])
def test_whichever_request_fails_the_name_still_resolves(provider: str, former: str, clock: Clock) -> None:
    with stand_in(provider, clock) as api:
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
        assert writes >= 2
        assert zones.domain(NAME).addresses == set(NODES)


@pytest.mark.parametrize(
    ("status", "words"),
    [(429, "throttles"), (502, "status 502: <html> not now"), (200, "unexpected response")],
)
def test_a_failure_is_one_sentence(status: int, words: str, clock: Clock) -> None:
    with stand_in("cloudflare", clock) as api:
        api.status = status
        with pytest.raises(DnsError, match=words):
            Zones(account("cloudflare", api.url)).domain(NAME)


def test_a_refused_token_is_not_quoted(clock: Clock) -> None:
    with stand_in("hetzner", clock) as api, pytest.raises(DnsError, match="refuses the token") as refusal:
        Zones(account("hetzner", api.url, "mistyped")).domain(NAME)
    assert "mistyped" not in str(refusal.value)


def test_a_name_stays_behind_the_proxy_of_cloudflare(clock: Clock) -> None:
    with stand_in("cloudflare", clock) as api:
        api.add(NAME, "A", "192.0.2.9", 1, proxied=True)
        zones = Zones(account("cloudflare", api.url))
        zones.point(zones.domain(NAME), NODES, NODES)
        assert [row["proxied"] for row in api.named(NAME)] == [True] * 3
        api.writes_left = 0
        zones.point(zones.domain(NAME), NODES, NODES)


def test_an_alias_of_route_53_points_elsewhere(clock: Clock) -> None:
    with route53(clock=clock) as hosted:
        target = {"HostedZoneId": "Z1", "DNSName": "balancer.example.net.", "EvaluateTargetHealth": False}
        change = {"Action": "CREATE", "ResourceRecordSet": {"Name": NAME, "Type": "A", "AliasTarget": target}}
        hosted.client.change_resource_record_sets(HostedZoneId=hosted.id, ChangeBatch={"Changes": [change]})
        zones = Zones(account("route53", hosted.url))
        assert zones.domain(NAME).foreign(NODES) == [Record("A", "alias of balancer.example.net")]
        zones.point(zones.domain(NAME), NODES, NODES)
        assert hosted.addresses(NAME) == set(NODES)


def test_a_name_that_is_too_long_for_its_marker_is_a_sentence(zones: Zones) -> None:
    with pytest.raises(DnsError, match="at most 253 characters"):
        zones.domain(f"{'a' * 57}." * 4 + ZONE)


@pytest.mark.parametrize("provider", STAND_INS)
def test_an_alias_is_replaced_within_a_second(provider: str, clock: Clock) -> None:
    with stand_in(provider, clock) as api:
        zones = Zones(account(provider, api.url))
        create(zones, NAME, "CNAME old.example.net")
        zones.point(zones.domain(NAME), NODES, NODES)
        zones.await_publication()
        assert zones.domain(NAME).addresses == set(NODES)
    for (start, rows), (end, _) in pairwise(api.history):
        assert any(row["name"] == NAME for row in rows) or end - start < 1


def test_a_change_waits_if_hetzner_has_locked_the_name(clock: Clock) -> None:
    with stand_in("hetzner", clock) as api:
        api.add(NAME, "CNAME", "old.example.net.", 60)
        api.locks = True
        zones = Zones(account("hetzner", api.url))
        zones.point(zones.domain(NAME), [*NODES, "2001:db8::1"], NODES)
        zones.await_publication()
        assert api.served(NAME) == {*NODES, "2001:db8::1"}


@pytest.mark.parametrize(("outcome", "words"), [("error", "Action failed"), ("running", "takes too long")])
def test_a_change_that_hetzner_accepts_can_still_fail(outcome: str, words: str, clock: Clock) -> None:
    with stand_in("hetzner", clock) as api:
        api.outcome = outcome
        zones = Zones(account("hetzner", api.url))
        zones.point(zones.domain(NAME), NODES, NODES)
        with pytest.raises(DnsError, match=f"not confirmed the change of {NAME}: .*{words}"):
            zones.await_publication()


def test_a_secondary_zone_of_hetzner_does_not_count(clock: Clock) -> None:
    with stand_in("hetzner", clock) as api:
        api.zones = [{"name": "example.net", "mode": "secondary"}]
        with pytest.raises(UnknownZone):
            Zones(account("hetzner", api.url)).domain("example.net")


@pytest.mark.parametrize(("zones", "count"), [("route53", 12), ("digitalocean", 48)], indirect=["zones"])
def test_a_command_takes_many_names_although_the_provider_throttles_it(zones: Zones, count: int) -> None:
    names = [f"shop{number}.{ZONE}" for number in range(count)]
    with ThreadPoolExecutor(AT_ONCE) as pool:
        list(pool.map(lambda name: zones.point(zones.domain(name), NODES[:1], NODES[:1]), names))
        assert [domain.addresses for domain in pool.map(zones.domain, names)] == [{NODES[0]}] * count


@pytest.mark.parametrize("status", ["moved", "pending", "initializing"])
def test_the_active_zone_of_cloudflare_wins(status: str, clock: Clock) -> None:
    with stand_in("cloudflare", clock) as api:
        api.zones = [{"id": "other", "name": ZONE, "status": status}]
        api.add(NAME, "A", NODES[0], 60)
        assert Zones(account("cloudflare", api.url)).domain(NAME).addresses == {NODES[0]}


@pytest.mark.parametrize(
    ("listed", "zone"), [("bücher.example", "xn--bcher-kva.example"), ("faß.example", "xn--fa-hia.example")]
)
def test_cloudflare_lists_an_international_zone_in_unicode(listed: str, zone: str, clock: Clock) -> None:
    with stand_in("cloudflare", clock) as api:
        api.zones = [{"id": "other", "name": listed, "status": "active"}]
        assert Zones(account("cloudflare", api.url)).zone_of(f"www.{zone}") == zone


@pytest.mark.parametrize(
    ("statuses", "words"), [(["moved"], "has no zone"), (["pending", "pending"], "several pending zones")]
)
def test_cloudflare_has_no_zone_to_choose(statuses: list[str], words: str, clock: Clock) -> None:
    with stand_in("cloudflare", clock) as api:
        api.zones = [{"id": "other", "name": "example.net", "status": status} for status in statuses]
        with pytest.raises(DnsError, match=words):
            Zones(account("cloudflare", api.url)).domain("example.net")


@pytest.mark.parametrize(("provider", "ttl", "seconds"), [("cloudflare", 1, 300), ("hetzner", None, 3600)])
def test_a_default_ttl_is_read_in_seconds(provider: str, ttl: int | None, seconds: int, clock: Clock) -> None:
    with stand_in(provider, clock) as api:
        api.add(NAME, "A", NODES[0], ttl)
        zones = Zones(account(provider, api.url))
        assert [record.ttl for record in zones.domain(NAME).records] == [seconds]
        zones.point(zones.domain(NAME), NODES, NODES)
        assert [row["ttl"] for row in api.named(NAME)] == [60] * 3
