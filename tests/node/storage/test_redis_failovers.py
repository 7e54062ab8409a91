"""Real servers and Sentinels keep each write that a queue has acknowledged, in the races of a failover."""

import time
from collections.abc import Iterator

import pytest

from fabfile.node.redis import client
from tests.node.proxy.rig import until

from .redis_rig import BALLAST, Caller, Node, needs_redis, running

pytestmark = needs_redis


@pytest.fixture
def nodes() -> Iterator[list[Node]]:
    with running() as started:
        until(lambda: started[1].is_eligible() and started[2].is_eligible())
        yield started


def successor(nodes: list[Node]) -> Node:
    until(lambda: any(node.leads() for node in nodes), 60)
    return next(node for node in nodes if node.leads())


def test_a_primary_that_is_cut_off_acknowledges_nothing_that_its_successor_lacks(nodes: list[Node]) -> None:
    primary, *replicas = nodes
    caller = primary.connect()
    assert caller.call("SADD", "ledger", "before") == 1
    with replicas[0].frozen(), replicas[1].frozen():
        primary.ask("SET", "ballast", BALLAST)
        caller.send("SADD", "ledger", "during")
        acknowledged = ["before"] if caller.is_silent_for(1) else ["before", "during"]
        primary.kill("server")

    assert sorted(successor(replicas).connect().call("SMEMBERS", "ledger")) == acknowledged


def test_a_replica_that_is_behind_is_not_promoted_while_the_one_that_confirmed_restarts(
    nodes: list[Node],
) -> None:
    primary, ahead, behind = nodes
    with behind.frozen():
        primary.ask("SET", "ballast", BALLAST)
        assert primary.connect().call("SADD", "ledger", "confirmed") == 1
        primary.kill("server")
        ahead.kill("server")
    ahead.start("server")

    def has_chosen() -> bool:
        logs = "".join(node.log("sentinel") for node in nodes)
        return "no-good-slave" in logs or "+promoted-slave" in logs

    until(has_chosen, 60)
    primary.start("server")
    until(lambda: primary.info())
    until(successor(nodes).accepts, 60)
    assert successor(nodes).connect().call("SMEMBERS", "ledger") == ["confirmed"]


@pytest.mark.parametrize("ahead", [1, 2])
def test_after_a_blackout_two_replicas_go_on_with_the_write_that_only_one_has_confirmed(
    nodes: list[Node], ahead: int
) -> None:
    primary, *replicas = nodes
    until(lambda: all(node.has_mark() for node in replicas))
    with nodes[3 - ahead].frozen() as behind:
        assert primary.connect().call("SADD", "ledger", "confirmed") == 1
        behind.kill()
    for node in nodes:
        node.kill(*list(node.processes))
    for node in replicas:
        node.start("sentinel", "server", "monitor", "relay")

    assert successor(replicas) is nodes[ahead]
    until(nodes[ahead].accepts)
    assert nodes[ahead].connect().call("KEYS", "*") == ["ledger"]


def test_the_only_replica_is_promoted(nodes: list[Node]) -> None:
    primary, replica, absent = nodes
    absent.kill("server")
    assert primary.connect().call("SADD", "ledger", "confirmed") == 1

    time.sleep(2)  # in which the replica's monitor sees that it is the only one
    primary.kill("server")
    absent.start("server")

    assert successor([replica, absent]) is replica
    assert replica.connect().call("SMEMBERS", "ledger") == ["confirmed"]


def test_a_primary_that_wakes_during_its_failover_acknowledges_nothing(nodes: list[Node]) -> None:
    primary, *replicas = nodes
    caller = primary.connect()
    with primary.frozen():
        until(lambda: any(node.info()["role"] == "master" for node in replicas), 60)
        # The other replica has yet to hear of that.
        caller.send("SADD", "ledger", "woken")
    is_acknowledged = not caller.is_silent_for(3) and caller.stream.readline() == b":1\r\n"

    assert successor(replicas).connect().call("SISMEMBER", "ledger", "woken") >= is_acknowledged


def count_in_the_end(primary: Node, caller: Caller) -> int:
    """The reply to INCR, which is repeated after a refusal.

    A server that wakes reads the command first, or first notices that its replicas are late.
    """
    try:
        return caller.read()
    except client.Unavailable as error:
        if not str(error).startswith("NOREPLICAS"):
            raise
    until(lambda: primary.info().get("min_slaves_good_slaves") == "2", 60)
    return caller.call("INCR", "count")


def test_a_primary_that_wakes_just_before_its_failover_goes_on(nodes: list[Node]) -> None:
    primary, *replicas = nodes
    caller = primary.connect()
    with primary.frozen():
        caller.send("INCR", "count")
        until(lambda: all("refuses" in node.log("monitor") for node in replicas))

    assert count_in_the_end(primary, caller) == 1
    until(lambda: all(node.is_eligible() and node.ask("GET", "count") == "1" for node in replicas))
    assert primary.leads()
