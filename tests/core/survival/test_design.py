"""What the cluster of a file survives."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.spec.backup import Restore
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.survival import design
from fabfile.core.verdict import Survival
from tests.core.clusterfile.files import parsed

Content = dict[str, Any]
HOSTS: Content = {"hosts": ["one", "two", "three"]}
EC2: Content = {"ec2": {"region": "us-east-1"}}
DNS: Content = {"dns": {"provider": "cloudflare", "token": "DNS_TOKEN"}}
BACKUP: Content = {"backup": {"to": "/srv/backups", "key": "BACKUP_KEY"}}
TWO_BIG: Content = {"node-types": {"0": "big", "1": "big"}}
BIG: Content = {"on": "capability:big"}
BOUND: Content = {"on": 1, "failover": False}
WEB: Content = {"domain": "shop.example.org", "port": 8000}
DB: Content = {"postgresql": {}}
STORES: Content = {"db": DB, "queue": {"redis": {}}}
VOLUMES: Content = {"volumes": {"media": {}}}


def described(top: Content, services: Content) -> ClusterSpec:
    entries = {
        name: entry if name in STORES else {"command": "/bin/true", **entry}
        for name, entry in services.items()
    }
    return parsed({"name": "shop", **top, "services": entries}).spec


def brief(survival: Survival) -> str:
    """The answer, and the kind and the subjects of each exception."""
    return "; ".join([survival.answer, *(" ".join([gap.kind, *gap.subjects]) for gap in survival.exceptions)])


@pytest.mark.parametrize(
    ("top", "services", "expected"),
    [
        ({}, {"a": {}}, "yes"),
        ({"size": 1}, {"a": {}}, "no; quorum node0"),
        ({"size": 2}, {"a": {}}, "yes"),
        ({"size": 2, "fencing": False}, {}, "partly; split-brain"),
        ({"hosts": ["one", "two"]}, {}, "partly; split-brain"),
        ({"hosts": ["one", "two"], "quorum-device": "three"}, {}, "yes"),
        # Placement
        ({}, {"a": {"on": 1}}, "yes"),
        ({}, {"a": BOUND}, "partly; service a"),
        ({}, {"a": BOUND | {"data": "/srv/a"}}, "partly; data a; backup a"),
        ({"node-types": {"0": "big"}}, {"a": BIG | {"copies": "all"}}, "partly; service a"),
        (TWO_BIG, {"a": BIG}, "yes"),
        ({}, {"a": BOUND, "b": {"with": "a"}}, "partly; service a; service b"),
        ({}, {"a": BOUND | {"with": "b"}, "b": {}}, "partly; service a"),
        (
            {},
            {"c": {"after": "b"}, "b": {"after": "a"}, "a": BOUND},
            "partly; service a; service b; service c",
        ),
        ({}, {"a": BOUND, "b": {"depends-on": "a"}}, "partly; service a"),
        (BACKUP, {"db": DB, "a": {"with": "db"}}, "yes"),
        (BACKUP | TWO_BIG, {"db": DB, "a": BIG | {"with": "db"}}, "partly; service a"),
        ({}, {"a": {}, "b": {"apart-from": "a"}}, "yes"),
        ({"size": 2}, {"a": {}, "b": {"apart-from": "a"}}, "partly; service a b"),
        (TWO_BIG, {"a": BIG, "b": BIG | {"apart-from": "a"}}, "partly; service a b"),
        (TWO_BIG, {"a": BIG, "b": {"apart-from": "a"}}, "yes"),
        (
            BACKUP,
            {"db": DB, "a": {"apart-from": "db"}, "b": {"apart-from": ["a", "db"]}},
            "partly; service a b db",
        ),
        # Clients
        ({}, {"a": WEB}, "yes"),
        (HOSTS, {"a": {}}, "yes"),
        (HOSTS, {"a": WEB}, "partly; dns shop.example.org"),
        (EC2, {"a": WEB}, "partly; dns shop.example.org"),
        (HOSTS | {"proxy-address": "none"}, {"a": WEB}, "partly; dns shop.example.org"),
        (HOSTS | {"trusted-proxies": ["10.0.0.0/24"]}, {"a": WEB}, "partly; dns shop.example.org"),
        (HOSTS | DNS, {"a": {"publish": ["2222:2200"]}}, "partly; dns a"),
        (HOSTS | DNS, {"a": {"publish": ["2222:2200"]}, "b": WEB}, "yes"),
        (
            HOSTS | {"dns": DNS["dns"] | {"zone": "example.org"}},
            {"a": WEB | {"redirect-from": "example.com"}},
            "partly; dns example.com",
        ),
        # Backups
        (VOLUMES, STORES, "yes; backup db volume media queue"),
        (VOLUMES | BACKUP, STORES, "yes"),
        ({"volumes": {"media": {"backup": "/srv/media"}}}, STORES, "yes; backup db queue"),
    ],
)
def test_each_exception_is_named(top: Content, services: Content, expected: str) -> None:
    assert brief(design.survival(described(top, services))) == expected


@pytest.mark.parametrize(
    ("top", "web", "unchecked"),
    [
        (HOSTS | DNS, WEB, "the records at your DNS provider"),
        (HOSTS | {"load-balancer": True}, WEB, "your load balancer"),
        (HOSTS | {"proxy-address": "10.0.3.50"}, WEB, "whether clients use 10.0.3.50"),
        (HOSTS, WEB | {"address": "10.0.3.51"}, "whether clients use 10.0.3.51"),
        (EC2 | {"proxy-address": "203.0.113.9"}, WEB, "whether clients use 203.0.113.9"),
        (EC2 | {"proxy-address": "auto"}, WEB, "whether clients use the private floating address"),
    ],
)
def test_what_leads_clients_to_a_node_is_believed_but_named(
    top: Content, web: Content, unchecked: str
) -> None:
    lines = design.survival(described(top, {"web": web})).lines()
    assert lines == ["survives the loss of any one machine: yes", f"  not checked: {unchecked}"]


def test_a_restored_copy_keeps_neither_records_nor_backups() -> None:
    real = described(HOSTS | DNS | BACKUP, {"web": WEB, "db": DB})
    survival = design.survival(replace(real, restore=Restore(read_only=("/srv/backups",))))
    assert brief(survival) == "partly; dns shop.example.org; backup db"
    assert all(gap.remedy.startswith("A restored copy") for gap in survival.exceptions)


def test_missing_backups_are_a_warning() -> None:
    assert design.survival(described(HOSTS, {"db": DB})).lines() == [
        "survives the loss of any one machine: yes, with 1 warning",
        "  no backups are made of db. Add 'backup' to the cluster file",
    ]


@pytest.mark.parametrize(
    ("top", "cost"),
    [
        ({}, "has none of the files"),
        (BACKUP, "lacks up to 24 h of changes"),
        ({"backup": BACKUP["backup"] | {"every": "2h"}}, "lacks up to 2 h of changes"),
    ],
)
def test_the_plan_says_what_the_loss_of_a_data_folder_costs(top: Content, cost: str) -> None:
    gap = design.survival(described(top, {"a": BOUND | {"data": "/srv/a"}})).exceptions[0]
    assert gap.text == f"a stops with node1, and a new machine {cost} in /srv/a"
