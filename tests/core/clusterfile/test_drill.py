"""The drill of a cluster file."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.clusterfile import drill
from fabfile.core.clusterfile.edits import edits
from fabfile.core.errors import UsageError
from fabfile.core.spec.cluster import ClusterSpec, new_spec

from .files import KEY, parsed

FILE = {
    "name": "shop",
    "backup": "s3://bucket/shop",
    "acme": "letsencrypt",
    "alerts": {"ops": {"webhook": "OPS_URL"}},
    "heartbeat": "PING_URL",
    "operators": {"alice": KEY},
    "services": {
        "db": {"postgresql": {}},
        "web": {"command": "/usr/bin/web", "database": "db"},
        "invoices": {"command": "/usr/bin/invoices", "schedule": "0 3 * * *"},
    },
}
HOSTS = {"hosts": ["one", "two", {"host": "three", "capabilities": ["gpu"]}]}


def drill_of(**keys: Any) -> ClusterSpec:
    """The cluster that `up` would make."""
    file = drill.of(parsed(FILE | keys))
    return edits(new_spec(file.spec.name, suite=file.spec.suite), file, is_new=True).final


@pytest.mark.parametrize(
    "machines",
    [
        {},
        HOSTS | {"puppet-master": "puppet.example.org", "proxy-address": "192.0.2.7", "firewall": True},
        {"ec2": {"region": "us-east-1"}, "quorum-device": "witness.example.org", "size": 4},
    ],
)
def test_it_is_local_and_names_no_other_system(machines: dict[str, Any]) -> None:
    spec = drill_of(**machines)
    assert [service.id for service in spec.services] == ["web"]
    expected = new_spec("shop-drill", size=spec.size, outbound=True, backup=spec.backup)
    assert replace(spec, services=(), databases=()) == expected


def test_it_needs_neither_the_addresses_nor_the_capabilities_of_the_hosts() -> None:
    services = {
        "db": {"postgresql": {"address": "192.0.2.8"}},
        "web": {"command": "/usr/bin/web", "address": "192.0.2.9", "on": "capability:gpu"},
    }
    spec = drill_of(**HOSTS, services=services)
    assert (spec.databases[0].address, spec.services[0].address, spec.services[0].on) == (
        "auto",
        "auto",
        None,
    )


def test_a_job_stays_if_a_service_is_built_on_it() -> None:
    services = {
        "base": {"command": "/usr/bin/job", "schedule": "0 3 * * *"},
        "web": {"command": "/usr/bin/web", "extends": "base"},
    }
    assert [service.id for service in drill_of(services=services).services] == ["base", "web"]


def test_it_keeps_an_image_whose_tag_it_can_no_longer_check() -> None:
    [service] = drill_of(services={"web": {"image": "nginx", "require-current-image": True}}).services
    assert not service.require_current_image


def test_a_local_cluster_without_a_bucket_gets_no_outbound_access() -> None:
    assert not drill_of(backup="/srv/backups").outbound


def test_the_longest_name_leaves_room_for_its_ending() -> None:
    assert drill_of(name=f"{'a' * 24}-{'b' * 6}").name == f"{'a' * 24}-drill"


def test_its_release_is_that_of_the_file_unless_another_is_chosen() -> None:
    assert drill_of(suite="bookworm").suite == "bookworm"
    assert drill.of(parsed(FILE | HOSTS), "bookworm").spec.suite == "bookworm"
    with pytest.raises(UsageError, match="must be one of trixie, bookworm"):
        drill.of(parsed(FILE), "buster")


def test_a_copy_that_is_no_drill_has_these_dangers() -> None:
    assert drill.dangers(parsed(FILE).spec) == [
        "runs web with the real data and secrets",
        "sends alerts to ops",
        "orders certificates for its domains",
    ]
