"""Clients of a real queue get no reply before a replica has their writes, and notice nothing else."""

import socket
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from fabfile.node.redis.client import Unavailable
from tests.node.proxy.rig import until

from .redis_rig import BALLAST, PASSWORDS, Node, needs_redis, running

pytestmark = needs_redis


@pytest.fixture(scope="module")
def nodes() -> Iterator[list[Node]]:
    with running(memory="100M", settings=(("busy-reply-threshold", "100"),)) as started:
        yield started


@pytest.fixture
def primary(nodes: list[Node]) -> Node:
    until(lambda: nodes[0].info()["min_slaves_good_slaves"] == "2")
    nodes[0].ask("FLUSHALL")
    return nodes[0]


def memory_of_relay(node: Node) -> int:
    """In bytes."""
    return int(Path(f"/proc/{node.processes['relay'].pid}/statm").read_text().split()[1]) * 4096


def test_no_client_hears_of_a_write_that_no_replica_has(primary: Node, nodes: list[Node]) -> None:
    writer, reader, worker = (primary.connect() for _ in range(3))
    worker.send("BRPOP", "jobs", "0")
    with nodes[2].frozen():
        with nodes[1].frozen():
            writer.send("LPUSH", "jobs", "one", "two")
            assert writer.is_silent_for(0.7)
            reader.send("LRANGE", "jobs", "0", "-1")
            assert reader.is_silent_for(0.1)
            assert worker.is_silent_for(0.1)
        assert (writer.read(), reader.read(), worker.read()) == (2, ["two"], ["jobs", "one"])
        assert nodes[1].ask("LRANGE", "jobs", "0", "-1") == ["two"]


def test_every_server_syncs_before_it_answers(nodes: list[Node]) -> None:
    assert [node.ask("CONFIG", "GET", "appendfsync")[1] for node in nodes] == ["always"] * 3


def test_pipelines_of_many_clients_keep_their_order(primary: Node) -> None:
    callers = [primary.connect() for _ in range(20)]
    for number, caller in enumerate(callers):
        caller.socket.sendall(f"INCR count{number}\r\n".encode() * 2000)
    for caller in callers:
        assert [caller.read() for _ in range(2000)] == list(range(1, 2001))


def test_a_transaction_sees_what_it_watches(primary: Node) -> None:
    caller = primary.connect()
    for other_writes, result in ((False, [1]), (True, None)):
        assert caller.call("WATCH", "count") == "OK"
        if other_writes:
            primary.connect().call("INCR", "count")
        assert [caller.call(*words) for words in (["MULTI"], ["INCR", "count"])] == ["OK", "QUEUED"]
        assert caller.call("EXEC") == result


def test_a_subscriber_of_all_channels_gets_only_the_messages_of_clients(primary: Node) -> None:
    subscriber = primary.connect()
    subscriber.call("PSUBSCRIBE", "[^_]*")  # Sentinel has a channel, too
    assert primary.connect().call("PUBLISH", "news", "hello") == 1
    assert subscriber.read() == ["pmessage", "[^_]*", "news", "hello"]
    assert subscriber.is_silent_for(0.7)
    subscriber.close()


def test_resp3_passes(primary: Node) -> None:
    primary.connect().call("HSET", "job", "state", "new")
    login = ["-s", str(primary.runtime / "redis.sock"), "-a", PASSWORDS["services"]]
    done = subprocess.run(
        ["redis-cli", *login, "-3", "--json", "HGETALL", "job"], capture_output=True, check=True
    )
    assert done.stdout == b'{"state":"new"}\n'


def test_a_slow_reader_of_large_values_holds_up_nobody_and_fills_no_memory(primary: Node) -> None:
    slow, other = primary.connect(), primary.connect()
    before = memory_of_relay(primary)
    assert slow.call("SET", "large", BALLAST) == "OK"
    slow.send("GET", "large")
    assert [other.call("INCR", "count") for _ in range(200)] == list(range(1, 201))
    assert memory_of_relay(primary) - before < len(BALLAST) / 2
    assert slow.read() == BALLAST


@pytest.mark.parametrize("ending", ["half-close", "QUIT"])
def test_a_client_that_has_ended_gets_its_replies(primary: Node, ending: str) -> None:
    caller = primary.connect()
    caller.send("INCR", "count")
    if ending == "QUIT":
        caller.send("QUIT")
    else:
        caller.socket.shutdown(socket.SHUT_WR)
    assert caller.stream.read() == (b":1\r\n+OK\r\n" if ending == "QUIT" else b":1\r\n")


def test_a_worker_that_has_left_takes_no_job(primary: Node) -> None:
    worker = primary.connect()
    worker.call("CLIENT", "SETNAME", "leaving")
    worker.send("BRPOP", "jobs", "0")
    until(lambda: "name=leaving" in primary.ask("CLIENT", "LIST"))
    worker.close()
    until(lambda: "name=leaving" not in primary.ask("CLIENT", "LIST"))
    caller = primary.connect()
    assert (caller.call("LPUSH", "jobs", "one"), caller.call("LLEN", "jobs")) == (1, 1)


def test_a_full_memory_refuses_writes_and_lets_workers_take_jobs(primary: Node) -> None:
    caller = primary.connect()
    caller.call("LPUSH", "jobs", "one")
    primary.ask("CONFIG", "SET", "maxmemory", "1")
    try:
        with pytest.raises(Unavailable, match="OOM"):
            caller.call("LPUSH", "jobs", "two")
        assert caller.call("BRPOP", "jobs", "0") == ["jobs", "one"]
    finally:
        primary.ask("CONFIG", "SET", "maxmemory", "100mb")


def test_a_script_that_keeps_the_server_busy_closes_no_connection(primary: Node) -> None:
    caller, other = primary.connect(), primary.connect()
    script = "local began = redis.call('time')[1] while redis.call('time')[1] - began < 2 do end return 7"
    assert caller.call("EVAL", script, "0") == 7
    assert other.call("INCR", "count") == 1


def test_a_client_that_monitors_the_server_is_not_flooded(primary: Node) -> None:
    watcher = primary.connect()
    assert watcher.call("MONITOR") == "OK"
    time.sleep(1)
    primary.connect().call("INCR", "seen")
    lines = list(iter(lambda: watcher.read().partition("] ")[2], '"INCR" "seen"'))
    watcher.close()
    assert sum("WAIT" in line for line in lines) < 40


def test_replies_are_dropped_when_the_server_may_have_changed_its_role(
    primary: Node, nodes: list[Node]
) -> None:
    caller = primary.connect()
    with nodes[1].frozen(), nodes[2].frozen():
        caller.send("INCR", "count")
        until(lambda: primary.ask("GET", "count") == "1")
        # As Sentinel does in the transaction that promotes a server.
        primary.ask("CLIENT", "KILL", "TYPE", "normal")
    assert caller.stream.read() == b""
    until(primary.accepts)
