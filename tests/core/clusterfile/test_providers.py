"""What the same file means on rented hosts and on EC2."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.backups.places import in_use
from fabfile.core.clusterfile.edits import edits
from fabfile.core.ec2 import account
from fabfile.core.errors import UsageError
from fabfile.core.metrics import access
from fabfile.core.postgresql.patroni import Server
from fabfile.core.spec.cluster import ClusterSpec
from tests.builders import node

from .files import parsed

HOSTS = {"hosts": ["a", "b", "c"]}
EC2 = {"ec2": {"region": "eu-west-1"}}


def final(provider: dict[str, Any], **database: str) -> ClusterSpec:
    file = parsed({"name": "demo", **provider, "services": {"db": {"postgresql": database}}})
    return edits(replace(file.spec, databases=()), file).final


def test_on_own_hosts_a_database_is_reached_through_the_proxy() -> None:
    assert final(HOSTS).databases[0].endpoint == ("127.0.0.1", 15432)


def test_on_own_hosts_a_database_may_still_have_an_address() -> None:
    assert final(HOSTS, address="10.0.0.5").databases[0].endpoint == ("10.0.0.5", 5432)


def test_only_a_database_with_an_address_needs_fencing() -> None:
    assert final({"fencing": False}, address="none").proxied_databases
    assert final({"fencing": False}).proxied_databases
    with pytest.raises(UsageError, match="set address to none"):
        final({"fencing": False}, address="198.18.0.100")


def test_on_ec2_a_cluster_gets_its_own_profile_only_if_it_needs_one() -> None:
    spec = final(EC2)
    assert spec.ec2.instance_profile == account.own_name(spec)
    assert final(EC2, address="none").ec2.instance_profile == ""
    assert final({"ec2": {"instance-profile": "mine"}}).ec2.instance_profile == "mine"


def test_the_nodes_may_write_only_to_the_folder_of_their_backups() -> None:
    spec = final(EC2, backup="s3://my-bucket/shop?region=eu-west-1")
    statements = account.bucket_statements(account.buckets(in_use(spec)), "aws")
    assert [each["Resource"] for each in statements] == [
        "arn:aws:s3:::my-bucket",
        "arn:aws:s3:::my-bucket/shop/*",
    ]


@pytest.mark.parametrize(
    ("place", "advice"),
    [
        ("s3://bucket/shop", r"shop\?region=eu-west-1"),
        ("s3://bucket/shop?endpoint=minio:9000", "bucket of AWS"),
    ],
)
def test_a_bucket_that_nodes_on_ec2_could_not_use_is_refused(place: str, advice: str) -> None:
    with pytest.raises(UsageError, match=advice):
        final(EC2, backup=place)


def test_exporters_listen_on_a_public_address_only_for_named_clients() -> None:
    public, private = node(0, address="203.0.113.5"), node(1, address="10.0.0.5")
    assert access.closed(final(HOSTS), [public, private]) == ["node0"]
    opened = final(HOSTS | {"metrics-clients": ["192.0.2.7/32"]})
    assert access.closed(opened, [public, private]) == []
    assert access.clients(opened, [public]) == ["192.0.2.7/32", "203.0.113.5"]


@pytest.mark.parametrize(("disk", "limit"), [(8192, 1024), (100_000, 4096), (0, 4096)])
def test_the_kept_wal_follows_the_size_of_the_disk(disk: int, limit: int) -> None:
    assert Server(disk=disk).wal_limit == limit
