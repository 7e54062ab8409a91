"""Which ports the firewall closes, and to whom it opens them."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core import firewall
from fabfile.core.spec.cluster import new_spec
from fabfile.core.spec.database import Database
from fabfile.core.spec.redis import Redis
from tests.builders import adhoc, node, service

OWN = adhoc()
SUBNETS = ["10.0.0.0/24"]


@pytest.mark.parametrize(
    ("changes", "clients"),
    [
        ({}, {}),
        ({"services": (service(port=8000, domains=("a.org",)),)}, {12443: [], 12445: []}),
        ({"redis": (Redis(id="queue"),)}, {12443: [], 12444: [], 12445: [], 12450: [], 12460: []}),
        ({"metrics": True}, {}),
        (
            {"metrics": True, "metrics_clients": ("192.0.2.7/32",)},
            {9100: ["192.0.2.7/32"], 9101: ["192.0.2.7/32"], 9664: ["192.0.2.7/32"]},
        ),
        (
            {"databases": (Database(id="db", address="10.0.0.9", clients=("192.0.2.0/24",)),)},
            {5432: ["192.0.2.0/24", "10.0.0.0/24"], 12379: [], 12380: [], 25432: []},
        ),
        (
            {"databases": (Database(id="db", address="none"),)},
            {5432: [], 12379: [], 12380: [], 12443: [], 12444: [], 12445: [], 25432: []},
        ),
    ],
)
def test_only_ports_that_the_cluster_uses_are_closed(
    changes: dict[str, Any], clients: dict[int, Any]
) -> None:
    cluster = replace(OWN, **changes)
    assert firewall.tcp_clients(cluster, SUBNETS) == clients
    assert firewall.rules_differ(OWN, cluster) == bool(clients)


def rules(host: str, *members: str) -> str:
    text, _ = firewall.files(OWN, node(ssh_host=host), members, [])[firewall.RULES]
    return text


def test_the_port_of_puppet_is_closed_only_on_the_host_of_the_master() -> None:
    assert "tcp dport { 8140 } reject" in rules("db0", "192.0.2.1")
    assert "tcp dport" not in rules("db1", "192.0.2.1")


def test_members_are_listed_by_family_without_overlaps() -> None:
    text = rules("db0", "192.0.2.1", "192.0.2.0/24", "2001:db8::1", "2001:db8::1")
    assert "ip saddr { 192.0.2.0/24 } accept" in text
    assert "ip6 saddr { 2001:db8::1/128 } accept" in text


@pytest.mark.parametrize(
    ("options", "is_closed"),
    [
        ({"domains": ("a.org",)}, True),
        ({}, True),
        ({"address": "10.0.0.9", "domains": ("a.org",)}, True),
        ({"address": "10.0.0.9"}, False),
        ({"image": "nginx", "domains": ("a.org",)}, False),
    ],
)
def test_a_new_cluster_closes_the_port_of_a_service_that_only_the_proxy_needs(
    options: dict[str, Any], is_closed: bool
) -> None:
    cluster = replace(new_spec("demo", "adhoc"), services=(service(port=8000, **options),))
    assert (8000 in firewall.tcp_clients(cluster)) == is_closed
    assert 8000 not in firewall.tcp_clients(replace(cluster, close_ports=False))


def test_the_port_of_ssh_is_never_closed() -> None:
    assert firewall.service_ports(replace(OWN, services=(service(port=22),))) == {}
