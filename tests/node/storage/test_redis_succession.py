"""Which replica of a queue may follow its primary, and when replicas refuse that primary."""

import pytest

from fabfile.core.templates import text
from fabfile.node.redis.position import Position, has_all_writes
from fabfile.node.redis.rules import Info, Opinion
from fabfile.node.redis.succession import LONGEST_SILENCE, QUARANTINE, Doubt, may_succeed

UP = Opinion("a")
DOWN = Opinion("a", is_down=True)
OWN = "ip=b,port=1,state=online,offset=90,lag=0"


def server(offset: int, history: str = "first", **fields: str) -> Info:
    saved = {"aof_rewrite_in_progress": "0", "aof_rewrite_scheduled": "0"}
    return {"master_replid": history, "master_repl_offset": str(offset)} | saved | fields


WITH_BOTH = server(90, slave0=OWN, slave1="ip=c,port=1,state=online,offset=90,lag=1")
WITH_ONE = server(90, slave0=OWN)


@pytest.mark.parametrize(
    ("other", "primary", "is_recent", "expected"),
    [
        pytest.param(server(100), WITH_BOTH, True, True, id="equal"),
        pytest.param(server(99), {}, False, True, id="ahead, although it has only just caught up"),
        pytest.param(server(101), WITH_ONE, True, False, id="behind"),
        pytest.param({}, WITH_BOTH, True, False, id="the other one is lost, too"),
        pytest.param(server(0, "restarted"), WITH_BOTH, True, False, id="the other one has restarted"),
        pytest.param({}, WITH_ONE, True, True, id="the only one"),
        pytest.param({}, WITH_ONE, False, False, id="the only one, long ago"),
        pytest.param({}, server(101, slave0=OWN), True, False, id="the only one, which had not caught up"),
        pytest.param({}, server(0, "restarted"), True, False, id="the primary has resumed"),
        pytest.param(
            {},
            server(90, slave0=OWN, slave1="ip=c,port=1,state=online,offset=9,lag=20"),
            True,
            True,
            id="the other one had been silent",
        ),
    ],
)
def test_a_replica_succeeds_only_with_every_confirmed_write(
    other: Info, primary: Info, is_recent: bool, expected: bool
) -> None:
    assert may_succeed("b", server(100), other, primary, is_recent=is_recent) == expected


def test_a_replica_does_not_succeed_before_its_disk_has_what_it_has_copied() -> None:
    assert not may_succeed("b", server(100, aof_rewrite_in_progress="1"), server(1), WITH_ONE, is_recent=True)


@pytest.mark.parametrize(
    ("other", "epoch", "expected"),
    [
        pytest.param(Position(2, "first", 100, 50), 2, True, id="equal"),
        pytest.param(Position(2, "first", 100, 49), 2, True, id="more after the same mark"),
        pytest.param(Position(2, "first", 100, 51), 2, False, id="less after the same mark"),
        pytest.param(Position(2, "first", 99, 900), 2, True, id="a later mark"),
        pytest.param(Position(2, "first", 101, 0), 2, False, id="an earlier mark"),
        pytest.param(Position(1, "former", 900, 900), 2, True, id="the other one has missed a failover"),
        pytest.param(Position(2, "another", 1, 1), 2, False, id="the primary had restarted"),
        pytest.param(Position(2, "first", 100, 49), 3, False, id="the last primary has left no mark"),
        pytest.param(None, 2, False, id="the other one has no mark"),
    ],
)
def test_after_a_blackout_the_replica_that_is_provably_ahead_succeeds(
    other: Position | None, epoch: int, expected: bool
) -> None:
    assert has_all_writes(Position(2, "first", 100, 50), other, epoch) == expected


def doubts(*reviews: tuple[str, float, Opinion | None, float]) -> list[bool]:
    doubt = Doubt()
    assert not doubt.review("a", 0, UP, 0)
    return [doubt.review(*review) for review in reviews]


def test_a_silent_primary_is_refused_until_a_failover_would_have_ended() -> None:
    silent = LONGEST_SILENCE + 0.1
    moments = (silent + QUARANTINE - 0.1, silent + QUARANTINE + 0.1)
    answering = [("a", moment, UP, moment) for moment in moments]
    reviews = [("a", 0, UP, LONGEST_SILENCE), ("a", 0, UP, silent), *answering]
    assert doubts(*reviews) == [False, True, True, False]


@pytest.mark.parametrize("elected", [DOWN, None, Opinion("c")])
def test_a_primary_that_was_down_is_refused_until_a_majority_names_it(elected: Opinion | None) -> None:
    assert doubts(("a", 1, DOWN, 1), ("a", 99, elected, 99)) == [True, True]


@pytest.mark.parametrize("followed", ["c", ""])
def test_a_successor_is_not_refused(followed: str) -> None:
    assert doubts(("a", 0, DOWN, 10), (followed, 0, DOWN, 11)) == [True, False]


def test_the_refusal_outlasts_the_timeout_of_a_failover() -> None:
    assert f"failover-timeout {{{{ redis.id }}}} {QUARANTINE - 1}000\n" in text("redis/sentinel.conf.j2")
