"""The tags of EC2 instances."""

from dataclasses import replace
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from fabfile.core.ec2.tags import cluster_tags, launch_tags, names, spec_from_tags
from fabfile.core.errors import UsageError
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.ec2 import Ec2Options, ec2_problems
from fabfile.core.spec.service import Service
from fabfile.node.shared.contract import TAG_IMPORTED

SPEC = ClusterSpec(
    name="web",
    uid="3f2a",
    size=3,
    provider="ec2",
    ec2=Ec2Options(keypair="my key", subnets=("subnet-0123abcd",)),
)


def test_the_tags_hold_the_specification_without_services() -> None:
    spec = replace(
        SPEC,
        services=(Service(id="a", command="/bin/true"),),
        sirikata_url="https://a/" + "b" * 600,
        sirikata_sha256="0" * 64,
    )
    tags = cluster_tags(spec)
    assert spec_from_tags(tags) == replace(spec, services=())
    assert all(0 < len(value) <= 256 and value == value.strip() for value in tags.values())
    assert len(tags) > 4


def test_as_many_tags_as_a_user_may_give_fit_beside_our_own() -> None:
    tags = tuple(f"{n:02d}{'k' * 58}={'v' * 54} " for n in range(16))
    archive = {"sirikata_url": "https://a/" + "b" * 1900, "sirikata_sha256": "0" * 64}
    before = {"sirikata_before_url": "https://a/" + "b" * 1900, "sirikata_before_sha256": "0" * 64}
    spec = replace(SPEC, ec2=replace(SPEC.ec2, tags=tags), **archive, **before)
    assert ec2_problems(spec.ec2) == []
    made = launch_tags(spec, "node", range(32))
    assert spec_from_tags(made) == spec
    assert len(made) < 50, "the state of its power is a tag, too"


@pytest.mark.parametrize(
    ("imported", "named"), [({}, {"web-node2": ["i-1", "vol-1"]}), ({TAG_IMPORTED: "yes"}, {})]
)
def test_a_machine_gets_a_name_once_with_its_disks_unless_it_was_imported(
    imported: dict[str, str], named: dict[str, list[str]]
) -> None:
    def machine(**tags: str) -> Any:
        listed = [{"Key": key, "Value": value} for key, value in (imported | tags).items()]
        disk = {"DeviceName": "/dev/xvda", "Ebs": {"VolumeId": "vol-1"}}
        return {"InstanceId": "i-1", "Tags": listed, "BlockDeviceMappings": [disk]}

    assert names(SPEC, {2: machine(Name="web")}) == named
    assert names(SPEC, {-1: machine(Name="web-puppet")}) == {}


@given(keypair=st.text(st.characters(min_codepoint=32, max_codepoint=126), min_size=1, max_size=255))
def test_any_key_pair_survives_the_tags(keypair: str) -> None:
    spec = replace(SPEC, ec2=Ec2Options(keypair=keypair))
    assert spec_from_tags(cluster_tags(spec)) == spec


@pytest.mark.parametrize(
    ("changes", "text"),
    [
        ({"sirikata-cluster:spec.0": "x"}, "do not contain a specification"),
        ({"sirikata-cluster:id": "other-0000"}, "other-0000"),
    ],
)
def test_damaged_tags_are_refused(changes: dict[str, str], text: str) -> None:
    with pytest.raises(UsageError, match=text):
        spec_from_tags({**cluster_tags(SPEC), **changes})
