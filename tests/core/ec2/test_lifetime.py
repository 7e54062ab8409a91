"""When the machines of a cluster end themselves."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta, timezone
from typing import Any

import pytest

from fabfile.core.cloud_init import Login, user_data
from fabfile.core.ec2.launch import request
from fabfile.core.ec2.lifetime import ending, ending_of, is_over, left, lifetime_files
from fabfile.core.errors import UsageError
from fabfile.core.puppet.runs import agent_setup
from fabfile.core.spec.ec2 import Ec2Options, ec2_problems

from .test_launch import SPEC, TARGET

NOON = datetime(2026, 1, 31, 12, 0, 30, tzinfo=UTC)
FINITE = replace(SPEC, ec2=replace(SPEC.ec2, ttl="8h"))


@pytest.mark.parametrize(
    ("ttl", "end"),
    [
        ("8h", "2026-01-31T20:01Z"),
        ("90m", "2026-01-31T13:31Z"),
        ("3d", "2026-02-03T12:01Z"),
        ("never", "never"),
    ],
)
def test_a_lifetime_ends_after_so_long_in_whole_minutes_and_not_before(ttl: str, end: str) -> None:
    assert ending(ttl, NOON) == end
    assert ending(ttl, NOON.astimezone(timezone(timedelta(hours=9)))) == end


def test_an_end_is_over_once_its_minute_has_come() -> None:
    assert not is_over("2026-01-31T12:01Z", NOON)
    assert is_over("2026-01-31T12:00Z", NOON)
    assert not is_over("never", NOON)
    assert not is_over("", NOON)
    assert left("2026-01-31T13:00Z", NOON) == timedelta(minutes=59, seconds=30)
    assert left("never", NOON) is None


def test_of_several_machines_the_earliest_end_counts() -> None:
    def machine(end: str) -> Any:
        return {"Tags": [{"Key": "sirikata-cluster:ends", "Value": end}]}

    assert ending_of([machine("never"), machine("2026-01-31T13:00Z"), {"Tags": []}]) == "2026-01-31T13:00Z"
    assert ending_of([{"Tags": []}]) == ""


def test_a_machine_that_ends_itself_is_terminated_by_that_and_may_read_its_tags() -> None:
    wanted = request(FINITE, "node", [0], replace(TARGET, end="2026-01-31T20:01Z"), "")
    assert wanted["InstanceInitiatedShutdownBehavior"] == "terminate"
    assert wanted["MetadataOptions"]["InstanceMetadataTags"] == "enabled"
    for kind in wanted["TagSpecifications"]:
        assert {"Key": "sirikata-cluster:ends", "Value": "2026-01-31T20:01Z"} in kind["Tags"]
    without = request(SPEC, "node", [0], TARGET, "")
    assert without["MetadataOptions"]["InstanceMetadataTags"] == "disabled"


@pytest.mark.parametrize("ttl", ["8", "8 h", "0h", "9m", "1w", "-8h", "99999h", "forever", "8h\n"])
def test_what_is_no_lifetime_is_refused(ttl: str) -> None:
    (problem,) = ec2_problems(Ec2Options(ttl=ttl))
    assert problem.field == "ttl" and "from 10m to 9999d, for example 8h; or never" in problem.text


def test_tags_that_a_machine_cannot_read_of_itself_are_refused_with_a_lifetime() -> None:
    tags = ("team=a b", "cost center=1", "a/b=c")
    assert not ec2_problems(Ec2Options(tags=tags))
    problems = ec2_problems(Ec2Options(tags=tags, ttl="8h"))
    assert [str(UsageError([problem])).partition(":")[0] for problem in problems] == [
        "tags has 'cost center'",
        "tags has 'a/b'",
    ]


def test_the_user_data_of_the_largest_launch_with_a_lifetime_fits() -> None:
    # EC2 User Guide, "Instance user data": 16 KB, before it is encoded.
    key = "x" * 400
    login = Login(user="admin", authorized_keys=[key], host_key=f"{key}\n" * 2, host_key_public=key)
    spec = replace(FINITE, size=32)
    setup = agent_setup(spec, server="puppet.example.edu", token="0" * 64)
    text = user_data(login, setup, spec.node_names, lifetime_files(spec))
    assert "/var/lib/sirikata-cluster/keep-lifetime" in text
    assert len(text.encode()) < 16_000
    assert lifetime_files(SPEC) == {}
