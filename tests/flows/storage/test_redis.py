"""The plan and the status of a Redis, for what the nodes say."""

from dataclasses import replace

import pytest

from fabfile.core.preview import Step
from fabfile.core.redis import state
from fabfile.core.redis.files import LOGINS, files
from fabfile.core.spec import replicas
from fabfile.core.spec.redis import Redis
from fabfile.flows.phase import steps_of
from fabfile.flows.redis import phase
from fabfile.node.shared.redis.state import State
from tests import builders

QUEUE = Redis(id="queue", created=True)
SPEC = builders.spec(redis=(QUEUE,))
HOSTS = tuple(replicas.hosts(SPEC))
REPLICA = State(
    active=("a", "b", "c", "d"), has_data=True, recorded=HOSTS[0], role="replica", sentinels=HOSTS
)
PRIMARY = replace(REPLICA, role="primary", behind=dict.fromkeys(HOSTS[1:], 0))


def by_node(*states: State) -> dict[str, State]:
    return {f"node{index}": found for index, found in enumerate(states)}


def steps(*states: State, is_archived: bool = False) -> list[Step]:
    facts = phase.RedisFacts(states=by_node(*states), is_archived=is_archived)
    return steps_of(phase.plan(SPEC, {"queue": facts}))


@pytest.mark.parametrize(
    ("states", "word"),
    [
        ([PRIMARY, REPLICA, REPLICA], "protected"),
        ([PRIMARY, REPLICA], "degraded"),
        ([PRIMARY, REPLICA, replace(REPLICA, role="syncing")], "degraded"),
        ([replace(PRIMARY, sentinels=HOSTS[:2]), REPLICA, REPLICA], "degraded"),
        ([replace(PRIMARY, behind={})], "unavailable"),
        ([REPLICA] * 3, "unavailable"),
    ],
)
def test_it_is_protected_only_by_three_current_servers_with_sentinels(states: list[State], word: str) -> None:
    assert state.view(SPEC, QUEUE, by_node(*states)).state == word


def test_a_cache_without_replicas_can_be_read() -> None:
    cache = replace(QUEUE, eviction="allkeys-lru")
    assert state.view(SPEC, cache, by_node(replace(PRIMARY, behind={}))).state == "read-only"


@pytest.mark.parametrize(
    ("eviction", "size", "fsync", "has_relay"),
    [
        ("noeviction", 3, "always", True),
        ("noeviction", 1, "always", False),
        ("allkeys-lru", 3, "everysec", False),
    ],
)
def test_only_a_queue_waits_for_its_disk_and_its_replicas(
    eviction: str, size: int, fsync: str, has_relay: bool
) -> None:
    redis = replace(QUEUE, eviction=eviction)
    spec = builders.spec(redis=(redis,), size=size)
    written = files(spec, redis, "node0", builders.nodes(size), {}, dict.fromkeys(LOGINS, "word"))
    lines = written["/etc/sirikata-cluster/redis/queue/server.conf"][0].splitlines()
    assert f"appendfsync {fsync}" in lines
    assert (f"unixsocket {redis.socket}" not in lines) == has_relay


def test_current_servers_need_no_step() -> None:
    assert steps(PRIMARY, REPLICA, REPLICA) == []


def test_nothing_is_decided_while_a_node_that_may_have_the_data_is_silent() -> None:
    assert steps(State(), State()) == []


def test_lost_data_returns_from_its_archive_and_empty_only_with_consent() -> None:
    assert steps(State(), State(), State(), is_archived=True)[0].action == "restore its data"
    assert steps(State(), State(), State())[0].consent == "delete_data"


def test_a_primary_without_data_gives_way_to_the_server_that_was_current_last() -> None:
    stopped = replace(REPLICA, role="stopped")
    states = [State(), replace(stopped, synced=10, offset=900), replace(stopped, synced=20)]
    assert steps(*states)[0].action == "make the server with the latest data its primary"
    assert state.newest(by_node(*states)) == "node2"


def test_damaged_files_are_named_before_they_are_given_up() -> None:
    step = steps(State(damaged=True), State(), State())[0]
    assert step.consent == "delete_data"
    assert "its files on node0 are damaged" in step.details[0]


def test_the_network_is_not_blamed_for_a_stopped_server_that_reaches_all_sentinels() -> None:
    stopped = replace(REPLICA, role="stopped")
    cut_off = replace(stopped, sentinels=HOSTS[2:])
    assert state.failing(SPEC, by_node(PRIMARY, stopped, cut_off)) == ["node1"]


def test_a_monitor_with_earlier_code_is_reloaded() -> None:
    outdated = replace(REPLICA, outdated=("monitor",))
    assert steps(PRIMARY, outdated, REPLICA) == [Step("queue", "reload its monitors, one at a time")]
