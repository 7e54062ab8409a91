"""Which server of a Redis gets the clients, and which may be promoted."""

import io

import pytest

from fabfile.core.templates import text
from fabfile.node.redis import client, record, rules
from fabfile.node.redis.record import Record
from fabfile.node.redis.rules import Currency, Opinion

UP = Opinion("a")
DOWN = Opinion("a", is_down=True)
FOLLOWING = {
    "role": "slave",
    "master_host": "a",
    "master_link_status": "up",
    "master_last_io_seconds_ago": "0",
    "aof_rewrite_in_progress": "0",
    "aof_rewrite_scheduled": "0",
}
CUT_OFF = FOLLOWING | {"master_link_status": "down"}
MASTER = {"role": "master", "aof_rewrite_in_progress": "0", "aof_rewrite_scheduled": "0"}


def current_replica() -> Currency:
    """One that is current at the time 0."""
    currency = Currency("b")
    currency.review(FOLLOWING, UP, -rules.SETTLING)
    assert currency.review(FOLLOWING, UP, 0)
    return currency


@pytest.mark.parametrize(
    ("opinions", "elected"),
    [
        ([UP], UP),
        ([UP, UP, Opinion("b")], UP),
        ([UP, DOWN, None], UP),
        ([UP, DOWN, DOWN], DOWN),
        ([UP, None, None], None),
        ([UP, Opinion("b"), None], None),
    ],
)
def test_only_a_majority_of_all_sentinels_elects(
    opinions: list[Opinion | None], elected: Opinion | None
) -> None:
    assert rules.majority(opinions) == elected


def test_a_server_gets_clients_only_if_it_is_a_master_and_elected() -> None:
    assert rules.leads("a", {"role": "master"}, UP)
    assert not rules.leads("b", {"role": "master"}, UP)
    assert not rules.leads("a", {"role": "master"}, None)
    assert not rules.leads("a", FOLLOWING, UP)


def test_a_replica_that_misses_writes_of_a_living_primary_loses_its_eligibility_for_good() -> None:
    currency = current_replica()
    assert currency.review(CUT_OFF, UP, rules.GRACE)
    assert not currency.review(CUT_OFF, UP, rules.GRACE + 1)
    assert not currency.review(CUT_OFF, DOWN, rules.GRACE + 2)


def test_a_replica_stays_eligible_until_sentinel_has_missed_its_primary() -> None:
    setting = f"down-after-milliseconds {{{{ redis.id }}}} {1000 * rules.DOWN_AFTER}\n"
    assert setting in text("redis/sentinel.conf.j2")
    assert current_replica().review(CUT_OFF, UP, rules.DOWN_AFTER + 2)


def test_a_replica_stays_eligible_while_its_primary_is_down() -> None:
    currency = current_replica()
    assert all(currency.review(CUT_OFF, DOWN, second) for second in range(4, 600))


@pytest.mark.parametrize(("other", "stays"), [(CUT_OFF, True), (FOLLOWING, False), ({}, False)])
def test_without_the_sentinels_word_it_stays_eligible_while_the_other_replica_is_cut_off_too(
    other: dict[str, str], stays: bool
) -> None:
    currency = current_replica()
    assert all(currency.review(CUT_OFF, UP, second, [other]) for second in range(3, 40)) == stays


def test_a_restarted_replica_is_eligible_once_it_follows_and_has_saved_the_data() -> None:
    currency = Currency("b")
    assert not currency.review(CUT_OFF, DOWN, 0)
    saving = FOLLOWING | {"aof_rewrite_in_progress": "1"}
    assert not any(currency.review(saving, UP, second) for second in range(1, 10))
    assert currency.review(FOLLOWING, UP, 10)


def test_a_replica_that_has_just_copied_its_primary_is_not_there_for_a_failover_under_way() -> None:
    currency = Currency("b")
    assert not currency.review(FOLLOWING, DOWN, 0)
    assert not currency.review(CUT_OFF, UP, 1)
    assert not currency.review(FOLLOWING, UP, 2)
    assert not currency.review(FOLLOWING, UP, 1 + rules.SETTLING)
    assert currency.review(FOLLOWING, UP, 2 + rules.SETTLING)


def test_a_current_replica_stays_eligible_when_it_turns_to_a_new_primary() -> None:
    currency = current_replica()
    assert currency.review(CUT_OFF, Opinion("c"), rules.GRACE - 1)
    following = FOLLOWING | {"master_host": "c", "aof_rewrite_in_progress": "1"}
    assert all(currency.review(following, Opinion("c"), rules.GRACE + second) for second in range(20))


@pytest.mark.parametrize("successor", [UP, DOWN])
def test_a_primary_is_outdated_as_soon_as_it_hears_of_a_successor(successor: Opinion) -> None:
    currency = Currency("b")
    assert currency.review(MASTER, Opinion("b"), 0)
    assert currency.review(MASTER, None, 1)
    assert not rules.is_deposed("b", MASTER, None)

    assert not currency.review(MASTER, successor, 2)
    assert rules.is_deposed("b", MASTER, successor)
    assert not currency.review(CUT_OFF, successor, 3)


def test_a_promoted_server_is_current_while_the_sentinels_learn_of_it_but_not_for_ever() -> None:
    currency = Currency("b")
    assert currency.review(MASTER, Opinion("b"), 0)
    assert not currency.review(CUT_OFF, UP, 100)

    assert currency.review(MASTER, UP, 101)
    assert currency.review(MASTER, UP, 101 + rules.GRACE)
    assert not currency.review(MASTER, UP, 102 + rules.GRACE)


def test_a_restarted_primary_waits_for_a_successor_and_never_resumes_without_data() -> None:
    eligible = [{"slave_priority": "100"}, {}]
    assert not rules.may_resume(eligible, has_data=True, waited=0)
    assert rules.may_resume(eligible, has_data=True, waited=rules.PATIENCE)
    assert rules.may_resume([{"slave_priority": "0"}, {}], has_data=True, waited=0)
    assert not rules.may_resume([{}, {}], has_data=False, waited=rules.PATIENCE)


def test_a_sentinel_reads_its_record_again() -> None:
    known = Record("b", 3, 5)
    assert record.parse(record.lines(known, "queue", ["a", "b", "c"], 12450)) == known
    assert record.parse("") is None


def test_a_response_is_read_and_an_error_or_the_end_raises() -> None:
    assert client.read_response(io.BytesIO(b"*4\r\n+OK\r\n:7\r\n$4\r\na\r\nb\r\n$-1\r\n")) == [
        "OK",
        7,
        "a\r\nb",
        None,
    ]
    for stream in (b"-LOADING\r\n", b""):
        with pytest.raises(client.Unavailable):
            client.read_response(io.BytesIO(stream))
