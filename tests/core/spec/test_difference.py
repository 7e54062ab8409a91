"""What a cluster that exists differs in from what is typed for a new one."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.errors import Problem
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.database import Database
from fabfile.core.spec.difference import differences
from fabfile.core.spec.ec2 import Ec2Options
from fabfile.core.spec.fence import Fence
from fabfile.core.spec.host import AdhocOptions, Host
from tests.builders import service, spec

TYPED = spec("web", provider="ec2", ec2=Ec2Options(keypair="key", group="web"))


def found(existing: ClusterSpec, wanted: ClusterSpec) -> list[str]:
    return [str(Problem("", "", text)) for text in differences(existing, wanted)]


def test_what_was_made_or_set_since_the_creation_is_not_a_difference() -> None:
    ec2 = replace(TYPED.ec2, region="eu-central-1", instance_profile="web-nodes", ttl="4h")
    existing = replace(
        TYPED,
        uid="1ab0",
        removed=(1,),
        ec2=ec2,
        types=("redis",),
        services=(service(),),
        databases=(Database(id="db", address="10.0.0.9"),),
        fencing=False,
        quorum_device="own",
        link="10.1.0.0/24",
        sirikata_url="x",
    )
    assert found(existing, TYPED) == []
    assert found(existing, replace(TYPED, ec2=replace(TYPED.ec2, region="us-east-1", ttl="8h"))) == [
        "region 'eu-central-1', not 'us-east-1'",
        "ttl '4h', not '8h'",
    ]


@pytest.mark.parametrize(
    ("wanted", "said"),
    [
        ({"size": 2, "suite": "bookworm"}, ["size 3, not 2", "suite 'trixie', not 'bookworm'"]),
        ({"ec2": Ec2Options(keypair="key", spot=True)}, ["group 'web', not unset", "spot unset, not True"]),
        ({"provider": "local", "size": 1, "ec2": Ec2Options()}, ["provider 'ec2', not 'local'"]),
    ],
)
def test_each_difference_has_both_values(wanted: dict[str, Any], said: list[str]) -> None:
    assert found(TYPED, replace(TYPED, **wanted)) == said


def test_hosts_are_compared_by_how_they_are_typed_and_then_by_their_options() -> None:
    def of(*hosts: Host) -> ClusterSpec:
        return spec(provider="adhoc", size=len(hosts), puppet_master="a", adhoc=AdhocOptions(hosts=hosts))

    one, two, device = Host(host="a"), Host(host="b", user="joe"), Fence(agent="fence_ipmilan")
    assert found(of(one, two), of(one)) == ["host 'a, joe@b', not 'a'"]
    assert found(of(one, two), of(one, replace(two, key="/k"))) == ["other options of joe@b"]
    assert found(of(replace(one, fence=device), two), of(one, two)) == [], "adhoc.fence has set it since"
    assert found(of(one, two), of(replace(one, fence=device), two)) == ["other options of a"]


def test_a_list_does_not_differ_from_the_saved_tuple() -> None:
    saved = replace(TYPED, ec2=Ec2Options(tags=("a=b",)))
    assert found(saved, replace(TYPED, ec2=Ec2Options(tags=["a=b"]))) == []
