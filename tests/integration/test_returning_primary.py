"""Without fencing, a former primary returns and takes itself for the leader.  It must not lead again."""

import base64
import json
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from ..campaign.servers import Server
from .lab import Home, eventually
from .unfenced import FAULTS, Unfenced, await_writes, post, sql, unfenced

LEADER_KEY = json.dumps({"key": base64.b64encode(b"/sirikata/db/leader").decode()})
RANGE = "12379/v3/kv/range"
PUT = "12379/v3/kv/put"
DELETE = "12379/v3/kv/deleterange"
FROZEN = FAULTS["machine frozen"]
UNPLUGGED = FAULTS["cable pulled"]


@pytest.fixture(scope="module")
def db(home: Home, suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Unfenced]:
    with unfenced(home, suite, tmp_path_factory.mktemp("unfenced")) as database:
        yield database


def leader(asked: Server) -> str:
    """The node that the leader key names; empty if the key is free."""
    pairs = json.loads(post(asked, RANGE, LEADER_KEY) or "{}").get("kvs", ())
    return "".join(base64.b64decode(pair["value"]).decode() for pair in pairs)


@contextmanager
def stopped(program: str, *servers: Server) -> Iterator[None]:
    for server in servers:
        assert server.signal("STOP", program)
    try:
        yield
    finally:
        for server in servers:
            server.signal("CONT", program)


def thaw_with_outdated_keys(former: Server, witness: Server) -> None:
    """Thaw a primary, and wait for its decision.  Its own etcd wakes last, so Patroni's cache is outdated."""

    def has_decided() -> bool:
        return not former.runs_as_primary() or leader(witness) == former.name

    with stopped("etcd", former):
        FROZEN.lift(former.victim)
        eventually(has_decided, within=20, what=f"{former.name} steps down, or takes the leader key")


def test_the_clients_of_a_frozen_node_lose_their_locks(db: Unfenced) -> None:
    primary = db.await_whole()
    frozen, _ = db.others(primary)
    variables = frozen.machine.said("cat /proc/$(pgrep -of '^/usr/bin/python3 write.py')/environ")
    [url] = [entry.partition("=")[2] for entry in variables.split("\0") if entry.startswith("DATABASE_URL=")]
    frozen.machine.said(f"systemd-run psql '{url}' -c 'select pg_advisory_lock(1)' -c '\\! sleep infinity'")
    locks = "select count(*) from pg_locks where locktype = 'advisory'"
    eventually(lambda: sql(primary, locks) == ["1"], within=10, what="a client holds a lock")

    assert FROZEN.make(frozen.victim)
    try:
        eventually(lambda: sql(primary, locks) == ["0"], within=15, what="the lock is free")
    finally:
        FROZEN.lift(frozen.victim)


def test_commits_do_not_wait_for_a_standby_that_is_lost_while_it_becomes_synchronous(db: Unfenced) -> None:
    primary = db.await_whole()
    lost, other = db.others(primary)
    member = json.dumps({"key": base64.b64encode(f"/sirikata/db/members/{lost.name}".encode()).decode()})
    [pair] = json.loads(post(primary, RANGE, member))["kvs"]

    def awaited() -> str:
        return "".join(sql(primary, "show synchronous_standby_names"))

    with stopped("patroni", lost):
        post(primary, DELETE, member)  # as when its lease ends
        eventually(lambda: awaited() == other.name, within=10, what="only the other standby counts")
        lost.machine.said("pkill -STOP -f 'wal[r]eceiver'")
        try:
            post(primary, PUT, json.dumps({"key": pair["key"], "value": pair["value"]}))
            eventually(lambda: lost.name in awaited(), within=4, what="it is to become synchronous again")
            eventually(lambda: awaited() == other.name, within=10, what="it is given up")
            await_writes(primary, count=10)
        finally:
            lost.machine.said("pkill -CONT -f 'wal[r]eceiver'")
    db.require_all_rows()


def test_a_primary_that_returns_does_not_overwrite_the_key_of_its_successor(db: Unfenced) -> None:
    former = db.await_whole()
    assert FROZEN.make(former.victim)
    successor = db.await_successor(former)

    thaw_with_outdated_keys(former, successor)

    primary = db.await_whole()
    db.require_all_rows()
    assert primary != former


def test_a_primary_that_returns_does_not_create_a_free_leader_key(db: Unfenced) -> None:
    former = db.await_whole()
    assert FROZEN.make(former.victim)
    successor = db.await_successor(former)

    with stopped("patroni", *db.others(former)):
        assert "deleted" in post(successor, DELETE, LEADER_KEY)
        thaw_with_outdated_keys(former, successor)

    primary = db.await_whole()
    db.require_all_rows()
    assert primary != former


def test_a_primary_that_returns_during_maintenance_takes_no_leader_key(db: Unfenced) -> None:
    former = db.await_whole()
    assert FROZEN.make(former.victim)
    successor = db.await_successor(former)
    db.cluster.ok("cluster.maintenance", "on")
    successor.machine.said("kill -INT $(head -n 1 /var/lib/postgresql/*/db/postmaster.pid)")
    eventually(lambda: leader(successor) == "", within=10, what="the leader key is free")

    # Patroni wakes last, and so learns of the pause at once.
    with stopped("patroni", former):
        FROZEN.lift(former.victim)
        eventually(
            lambda: "header" in post(former, RANGE, LEADER_KEY), within=20, what="its etcd has caught up"
        )
    refusal = "journalctl -q -u sirikata-patroni@db --since=-20s --grep='not taking the leader key'"
    eventually(
        lambda: leader(successor) or former.machine.sudo(refusal).out or not former.runs_as_primary(),
        within=20,
        what=f"{former.name} decides about the leader key",
    )
    holder = leader(successor)
    db.cluster.await_online()
    db.cluster.ok("cluster.maintenance", "off")

    db.require_all_rows()
    assert holder == ""


def test_a_successor_does_not_follow_the_leader_that_an_outdated_etcd_names(db: Unfenced) -> None:
    former = db.await_whole()

    def has_decided() -> bool:
        log = successor.machine.said(journal)
        return "running pg_rewind" in log or log.count("Error communicating with DCS") >= 3

    with stopped("patroni", former):
        # A frozen etcd would find the missed changes in its sockets.
        assert UNPLUGGED.make(former.victim)
        successor = db.await_successor(former)
        began = successor.machine.said("date +@%s")
        journal = f"journalctl -q -u sirikata-patroni@db --since={began} --output=cat"
        for server in db.others(former):
            server.machine.said("systemctl stop sirikata-etcd")
        UNPLUGGED.lift(former.victim)
        eventually(has_decided, within=60, what="the successor refuses what only the outdated member says")
        for server in db.others(former):
            server.machine.said("systemctl start --no-block sirikata-etcd")

    db.require_all_rows()
    assert f"running pg_rewind from {former.name}" not in successor.machine.said(journal)


def test_a_standby_lets_only_the_last_primary_lead_without_etcd(db: Unfenced) -> None:
    primary = db.await_whole()
    standby, other = db.others(primary)

    def answer_to(asking: Server) -> str:
        urls = {
            "conn_url": f"postgres://{asking.name}:5432/postgres",
            "api_url": f"https://{asking.name}:25432",
        }
        return post(standby, "25432/failsafe", json.dumps({"name": asking.name, **urls}))

    assert answer_to(other) == f"{primary.name} has been the primary since"
    assert answer_to(primary) == "Accepted"
