"""Which ports the firewall closes, and to whom it opens them."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core import firewall
from fabfile.core.firewall import Socket, State
from fabfile.core.sirikata.presets import Place, plan, plan_world
from fabfile.core.spec.cluster import new_spec
from fabfile.core.spec.database import Database
from fabfile.core.spec.redis import Redis
from fabfile.core.spec.service import validate
from fabfile.core.upgrades.firewall import switched_on
from fabfile.flows.sirikata.presets import table
from tests.builders import adhoc, node, service

OWN = adhoc()
SUBNETS = ["10.0.0.0/24"]


@pytest.mark.parametrize(
    ("changes", "clients"),
    [
        ({}, {}),
        ({"services": (service(port=8000, domains=("a.org",)),)}, {12443: []}),
        ({"redis": (Redis(id="queue"),)}, {12443: [], 12444: [], 12450: [], 12460: []}),
        ({"metrics": True}, {9100: [], 9101: [], 9664: []}),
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
            {5432: [], 12379: [], 12380: [], 12443: [], 12444: [], 25432: []},
        ),
    ],
)
def test_only_ports_that_the_cluster_uses_are_closed(
    changes: dict[str, Any], clients: dict[int, Any]
) -> None:
    cluster = replace(OWN, **changes)
    assert firewall.tcp_clients(cluster, SUBNETS) == {12445: [], **clients}
    assert firewall.rules_differ(OWN, cluster) == bool(clients)


def rules(host: str, *members: str) -> str:
    text, _ = firewall.files(OWN, node(ssh_host=host), members, [])[firewall.RULES]
    return text


def test_the_port_of_puppet_is_closed_only_on_the_host_of_the_master() -> None:
    assert "tcp dport { 8140, 12445 } reject" in rules("db0", "192.0.2.1")
    assert "tcp dport { 12445 } reject" in rules("db1", "192.0.2.1")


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
        ({"domains": ("a.org",), "open_ports": ("7000-9000",)}, False),
        ({"domains": ("a.org",), "open_ports": ("8000/udp",)}, True),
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


@pytest.mark.parametrize(
    ("texts", "opened"),
    [
        (["27015"], [("tcp", 27015, 27015), ("udp", 27015, 27015)]),
        (["53/udp", "7000-7010/tcp"], [("tcp", 7000, 7010), ("udp", 53, 53)]),
    ],
)
def test_a_service_opens_ports(texts: list[str], opened: list[Any]) -> None:
    before = replace(OWN, services=(service(),))
    after = replace(OWN, services=(service(open_ports=texts),))
    assert firewall.opened_ports(after) == opened
    assert firewall.rules_differ(before, after)


@pytest.mark.parametrize("text", ["0", "65536", "9-8", "80:8080", "53/sctp", "53\n", ""])
def test_an_invalid_open_port_is_refused(text: str) -> None:
    assert [problem.field for problem in validate(service(open_ports=[text]), [0])] == ["open_ports"]


@pytest.mark.parametrize(
    ("other", "is_refused"),
    [
        ({"port": 8000}, True),
        ({"ready": "tcp:8000"}, True),
        ({"publish": ["2222:8000"]}, True),
        ({"port": 8000, "image": "nginx"}, False),
        ({"port": 8000, "open_ports": ["8000"]}, False),
        ({"port": 9001}, False),
    ],
)
def test_an_open_port_must_not_be_the_private_port_of_another_service(
    other: dict[str, Any], is_refused: bool
) -> None:
    game = replace(service(open_ports=["7000-9000"]), id="game")
    problems = firewall.problems(replace(OWN, services=(game, service(**other))))
    assert [problem.subject for problem in problems] == (["game"] if is_refused else [])


def test_open_ports_are_refused_where_a_security_group_decides() -> None:
    [problem] = firewall.problems(replace(OWN, provider="ec2", services=(service(open_ports=["53"]),)))
    assert "ec2.security-create" in problem.text


@pytest.mark.parametrize(("servermap", "ports"), [("http", [6667, 6669, 6700]), ("tabular", [6667, 6669])])
def test_a_world_opens_only_the_ports_for_its_clients(servermap: str, ports: list[int]) -> None:
    place = Place(cluster="demo", size=3, known=(), capabilities=frozenset())
    world = [item.service for item in plan_world(table(), {"servermap": servermap}, place)]
    cdn = plan(table(), "cdn", {"port": "81"}, place).service
    cluster = replace(OWN, services=(*world, cdn))
    assert firewall.opened_ports(cluster) == [("tcp", port, port) for port in [81, *ports]]


def test_only_ports_that_strangers_reach_so_far_are_listed_as_closing() -> None:
    web = service(open_ports=["53/udp"])
    unit = f"sirikata-service-{web.id}.service"
    debugger = Socket("tcp", 5678, unit)
    exporter = Socket("tcp", 9100, "sirikata-exporter-node.service")
    others = [
        Socket("udp", 53, unit),
        Socket("tcp", 8000, unit),
        Socket("tcp", 443, "sirikata-proxy.service"),
    ]
    state = State(files={}, closed=frozenset([8000]), sockets=frozenset([debugger, exporter, *others]))
    cluster = replace(OWN, close_ports=None, metrics=True, services=(web,))

    assert firewall.closing(cluster, state) == [(web.id, debugger), ("metrics", exporter)]
    assert firewall.closing(cluster, replace(state, closes_services=True, closed=frozenset([9100]))) == []
    assert firewall.closing(replace(cluster, close_ports=False, metrics=False), state) == []


def test_own_hosts_of_format_1_get_the_whole_firewall() -> None:
    converted = switched_on(replace(OWN, firewall=False, close_ports=False))
    text, _ = firewall.files(converted, node(), [], [])[firewall.RULES]
    assert converted.firewall
    assert "jump incoming" in text
