"""The record of ACME's DNS challenge, at each provider."""

from dataclasses import replace

import pytest

from fabfile.node.dns import challenge, servers
from fabfile.node.shared.dns_providers.provider import DnsError
from fabfile.node.shared.dns_providers.zones import Zones
from tests.dns_apis import Clock, route53, stand_in
from tests.nameserver import ZONE, NameServer

from .conftest import STAND_INS, account, create

NAME = f"shop.{ZONE}"
RECORD = f"_acme-challenge.{NAME}"
NODES = ["192.0.2.1"]
FORMER_SERVER = "192.0.2.80"


def texts(zones: Zones, name: str = RECORD) -> list[str]:
    return sorted(record.value for record in zones.texts(name))


def test_a_challenge_is_removed_alone(zones: Zones) -> None:
    create(zones, RECORD, "TXT first", "TXT second")
    for value, remaining in (("first", ["second"]), ("first", ["second"]), ("second", [])):
        challenge.remove(zones, NAME, value)
        assert texts(zones) == remaining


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


def test_names_that_a_wildcard_serves_resolve_during_a_challenge(bind: NameServer) -> None:
    bind.put(f"*.{ZONE}", "A", FORMER_SERVER)
    before = {line for line in bind.lines() if "SOA" not in line}
    zones = Zones(account("rfc2136", bind.server, bind.token()))
    for change, value in ((challenge.add, "first"), (challenge.add, "second"), (challenge.remove, "first")):
        change(zones, NAME, value)
        assert bind.values(NAME) == bind.values(f"eu.{NAME}") == {FORMER_SERVER}
    challenge.remove(zones, NAME, "second")
    assert {line for line in bind.lines() if "SOA" not in line} == before


@pytest.mark.parametrize("record", [f"A {FORMER_SERVER}", "CNAME old.example.net"])
def test_the_copies_of_a_wildcard_go_unless_the_cluster_has_claimed_them(zones: Zones, record: str) -> None:
    create(zones, f"*.{ZONE}", record)
    challenge.add(zones, NAME, "proof")
    assert list(map(str, zones.domain(NAME).records)) == [record]
    zones.point(zones.domain(NAME), [FORMER_SERVER], [FORMER_SERVER])
    challenge.remove(zones, NAME, "proof")
    assert zones.domain(NAME).addresses == {FORMER_SERVER}
    assert (zones.domain(f"*.{NAME}").records, texts(zones)) == ([], [])


def test_an_alias_of_route_53_is_copied_as_an_alias(clock: Clock) -> None:
    with route53(clock=clock) as hosted:
        target = {"HostedZoneId": "Z1", "DNSName": "balancer.example.net.", "EvaluateTargetHealth": False}
        alias = {"Name": rf"\052.{ZONE}.", "Type": "A", "AliasTarget": target}
        batch = {"Changes": [{"Action": "CREATE", "ResourceRecordSet": alias}]}
        hosted.client.change_resource_record_sets(HostedZoneId=hosted.id, ChangeBatch=batch)
        zones = Zones(account("route53", hosted.url))
        challenge.add(zones, NAME, "proof")
        assert [record.original["AliasTarget"] for record in zones.domain(NAME).records] == [target]


@pytest.mark.parametrize("seen", ["first", "another"])
def test_a_second_challenge_waits_until_resolvers_have_forgotten_the_first(
    bind: NameServer, clock: Clock, seen: str
) -> None:
    zones = Zones(account("rfc2136", bind.server, bind.token()))
    started = clock.now
    challenge.add(zones, NAME, seen)
    challenge.remove(zones, NAME, "first")
    assert clock.now == started
    challenge.add(zones, NAME, "second")
    # A resolver that counts in whole seconds keeps a record for up to one more.
    assert clock.now == started + zones.account.ttl + 1


def test_a_delegated_challenge_is_written_at_its_target(zones: Zones) -> None:
    create(zones, RECORD, f"CNAME proofs.{ZONE}")
    challenge.add(zones, NAME, "proof")
    assert texts(zones, f"proofs.{ZONE}") == ["proof"]
    challenge.remove(zones, NAME, "proof")
    assert texts(zones, f"proofs.{ZONE}") == []


@pytest.mark.parametrize("target", ["proofs.example.net", RECORD])
def test_a_delegation_that_leads_nowhere_is_named(bind: NameServer, target: str) -> None:
    bind.put(RECORD, "CNAME", f"{target}.")
    with pytest.raises(DnsError, match=f"{RECORD} is a CNAME that leads to {target}, .* Delete that CNAME"):
        challenge.add(Zones(account("rfc2136", bind.server, bind.token())), NAME, "proof")


@pytest.mark.parametrize("zones", ["route53", *STAND_INS], indirect=True)
def test_the_name_servers_are_those_that_the_provider_names(zones: Zones) -> None:
    assert servers.of_zone(zones, ZONE) == {"127.0.0.1"}


@pytest.mark.parametrize("provider", STAND_INS)
def test_a_node_that_reaches_no_name_server_waits_long_enough(provider: str, clock: Clock) -> None:
    with stand_in(provider, clock) as api:
        started = clock.now
        challenge.add(Zones(account(provider, api.url)), NAME, "proof")
        assert {value.strip('"') for value in api.served(RECORD)} == {"proof"}
        assert clock.now - started < 35


@pytest.mark.parametrize(("texts_there", "least", "most"), [(["proof"], 10, 15), ([], 120, 135)])
def test_a_node_waits_for_a_name_server_but_not_for_ever(
    bind: NameServer,
    clock: Clock,
    monkeypatch: pytest.MonkeyPatch,
    texts_there: list[str],
    least: int,
    most: int,
) -> None:
    """BIND plays the nearest machine of an anycast server, or a private zone that never gets the record."""
    monkeypatch.setattr(servers, "_PORT", bind.port)
    bind.put(RECORD, "TXT", *texts_there)
    with stand_in("digitalocean", clock) as api:
        started = clock.now
        challenge.add(Zones(account("digitalocean", api.url)), NAME, "proof")
        assert least < clock.now - started < most
