"""What a running cluster survives."""

from collections.abc import Collection
from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.corosync.device import DeviceView
from fabfile.core.pacemaker import addresses, views
from fabfile.core.redis.state import RedisView
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.survival import present
from fabfile.core.volumes.state import VolumeView
from fabfile.node.shared.crm_mon import Ban, FailCount, MemberState, ResourceState
from tests import builders
from tests.core.pacemaker.test_reasons import cluster, resource
from tests.pages import DOCS

from .test_design import BACKUP, BIG, BOUND, DB, DNS, HOSTS, TWO_BIG, WEB, Content, brief, described


def device(name: str = "_fencing", **changes: Any) -> ResourceState:
    return resource(name, "node0", agent="stonith:fence_x", **changes)


def servers(*indexes: int) -> list[ResourceState]:
    """The servers of `db`, with the primary on node 0."""
    return [resource("db", f"node{index}", role="Unpromoted" if index else "Promoted") for index in indexes]


def facts_of(
    spec: ClusterSpec,
    running: Collection[ResourceState] = (),
    lost: Collection[int] = (),
    standby: Collection[int] = (),
    **changes: Any,
) -> present.Facts:
    members = tuple(
        MemberState(name=f"node{index}", online=index not in lost, standby=index in standby)
        for index in spec.indexes
    )
    status = cluster(*running, nodes=members, **changes)
    machines = builders.nodes(spec.size)
    return present.Facts(
        cluster=status,
        nodes=views.nodes(spec, machines, status),
        services=views.services(spec, machines, status),
    )


A = resource("a", "node0")
COPIES = {"a": {"copies": "all"}}
BAN = Ban(constraint="cli-ban-a", resource="a", node="node1")
FAILURES = FailCount(resource="a", node="node2", count=3, threshold=3)
TWO_DEVICES = [device("_fencing.node0"), device("_fencing.node1")]


@pytest.mark.parametrize(
    ("top", "services", "state", "expected"),
    [
        ({}, {}, {}, "yes"),
        ({"size": 1}, {}, {}, "no; quorum node0"),
        ({}, {}, {"lost": [1]}, "no; quorum node1"),
        ({}, {}, {"lost": [1, 2], "quorate": False}, "no; quorum node1 node2"),
        ({}, {"a": BOUND}, {"lost": [2]}, "no; quorum node2; service a"),
        ({"size": 2}, {}, {"lost": [1]}, "no; quorum node1"),
        ({"size": 4}, {}, {"lost": [3]}, "no; quorum node3"),
        ({"size": 5}, {}, {"lost": [3]}, "yes; node node3"),
        # Recovery
        ({"size": 2}, {}, {}, "partly; split-brain"),
        ({"size": 2}, {}, {"fencing": True, "running": [device()]}, "yes"),
        ({}, {}, {"fencing": True, "running": [device(failed=True)]}, "no; fencing node0 node1 node2"),
        ({}, {}, {"fencing": True, "running": TWO_DEVICES}, "no; fencing node2"),
        ({}, {}, {"maintenance": True}, "no; maintenance"),
        # Services
        ({}, {"a": {}}, {"running": [A], "standby": [1]}, "yes"),
        ({}, {"a": {}}, {"running": [A], "standby": [1, 2]}, "partly; service a"),
        (TWO_BIG, {"a": BIG}, {"running": [A], "standby": [1]}, "partly; service a"),
        ({}, {"a": {}}, {"running": [A], "bans": [BAN]}, "yes"),
        ({}, {"a": {}}, {"running": [A], "bans": [BAN], "fail_counts": [FAILURES]}, "partly; service a"),
        ({}, {"a": {}}, {"running": [replace(A, managed=False)]}, "partly; service a"),
        ({}, {"a": {}}, {"running": [resource("a")]}, "partly; service a"),
        ({}, {"a": {}}, {"running": [resource("a", target="Stopped")]}, "yes"),
        ({}, COPIES, {"running": [A]}, "partly; service a"),
        ({}, COPIES, {"running": [A, resource("a", "node1")]}, "yes"),
        (
            {},
            {"a": {}, "b": {"apart-from": "a"}},
            {"running": [A, resource("b", "node1")], "standby": [2]},
            "partly; service a b",
        ),
        # Databases
        (BACKUP, {"db": DB}, {"running": servers(0, 1, 2)}, "yes"),
        (BACKUP, {"db": DB}, {"running": servers(0, 1)}, "partly; replica db"),
        (BACKUP | {"size": 4}, {"db": DB}, {"running": servers(1, 2, 3)}, "partly; replica db"),
        (
            BACKUP | {"size": 7},
            {"db": DB},
            {"running": servers(0, 1, 2, 5, 6), "lost": [3, 4]},
            "partly; node node3 node4; replica db",
        ),
    ],
)
def test_each_exception_is_named(top: Content, services: Content, state: Content, expected: str) -> None:
    spec = described(top, services)
    assert brief(present.survival(spec, facts_of(spec, **state))) == expected


@pytest.mark.parametrize(
    ("size", "lost", "voting", "expected"),
    [(2, [], 2, "yes"), (2, [], 1, "no; quorum"), (4, [], 0, "yes"), (4, [3], 3, "yes; node node3")],
)
def test_a_quorum_device_counts_while_it_votes(
    size: int, lost: list[int], voting: int, expected: str
) -> None:
    spec = builders.spec(size=size, quorum_device="own")
    view = DeviceView(host="own", address="198.18.0.2", voting=tuple(spec.node_names[:voting]))
    assert brief(present.survival(spec, replace(facts_of(spec, lost=lost), device=view))) == expected


def test_a_node_that_has_not_answered_is_not_said_to_lack_the_vote_of_the_device() -> None:
    spec = builders.spec(size=2, quorum_device="own")
    view = DeviceView(host="own", address="198.18.0.2", voting=("node0",))
    [gap] = present.survival(spec, replace(facts_of(spec), device=view)).exceptions
    assert gap.text.startswith("the vote of the quorum device is not confirmed by node1, so")


@pytest.mark.parametrize(
    ("volume", "redis", "expected"),
    [
        ("protected", "protected", "yes"),
        ("healing", "protected", "partly; replica volume media"),
        ("degraded", "degraded", "partly; replica volume media; replica queue"),
    ],
)
def test_stores_survive_only_while_they_are_protected(volume: str, redis: str, expected: str) -> None:
    spec = builders.spec()
    facts = replace(
        facts_of(spec),
        volumes=[VolumeView(name="media", state=volume)],
        redis=[RedisView(id="queue", state=redis, address="")],
    )
    assert brief(present.survival(spec, facts)) == expected


@pytest.mark.parametrize(("nodes", "expected"), [(["node0"], "yes"), ([], "partly; dns")])
def test_the_address_of_the_proxy_has_to_run(nodes: list[str], expected: str) -> None:
    spec = builders.spec(proxy_ip="198.18.0.100")
    address = resource(addresses.resource_id(spec.proxy_ip), *nodes)
    assert brief(present.survival(spec, facts_of(spec, [address]))) == expected


@pytest.mark.parametrize(("fails", "expected"), [(False, "yes"), (True, "partly; dns")])
def test_dns_counts_only_while_the_records_are_updated(fails: bool, expected: str) -> None:
    spec = described(HOSTS | DNS, {"a": WEB})
    facts = replace(facts_of(spec, [A]), has_dns_problems=fails)
    assert brief(present.survival(spec, facts)) == expected


def test_without_a_status_only_the_exceptions_of_the_specification_are_known() -> None:
    assert brief(present.survival(described({}, {"a": BOUND}), None)) == "unknown; service a"


def test_what_the_status_cannot_judge_is_named() -> None:
    spec = builders.spec()
    facts = facts_of(spec, [device(role="Starting"), A], fencing=True)
    unchecked = ("a fence device that is still starting", "what other tools have configured")
    assert present.survival(spec, facts).unchecked == unchecked


def test_the_manual_shows_a_real_answer() -> None:
    spec = described(HOSTS, {"a": WEB, "search": BOUND, "db": DB})
    facts = facts_of(spec, [A, resource("search", "node1"), *servers(0, 1, 2)])
    block = "\n".join(["```text", *present.survival(spec, facts).lines(), "```"])
    assert block in (DOCS / "guides/cluster-file.md").read_text()
