"""A second fault during each recovery of a database: afterwards every node has every acknowledged row.

Sixty rounds pair each recovery with each fault.  `CAMPAIGN_ROUNDS` (60) and `CAMPAIGN_SEED` (a new one each
time, printed) choose them; `CAMPAIGN_FIRST` (1) skips the rounds before it.  Six more cases switch all
nodes off, and on again in each order.  With `CAMPAIGN_FENCING=off`, the database has neither fencing nor an
address, as on rented hosts.
"""

import os
import random
import time
from collections.abc import Iterator
from itertools import permutations
from pathlib import Path

import pytest
from psycopg.conninfo import make_conninfo

from ..integration.database import Running, added, url_in
from ..integration.lab import BUSY, Cluster, Home, eventually, machine
from ..integration.writer import Writer
from ..releases.checkout import check_out
from . import blackout
from .overlaps import FAULTS, RECOVERIES, Round, happens
from .servers import Server, servers_of

FIRST = int(os.environ.get("CAMPAIGN_FIRST", "1"))
ROUNDS = int(os.environ.get("CAMPAIGN_ROUNDS", "60"))
SEED = int(os.environ.get("CAMPAIGN_SEED", str(time.time_ns() % 1_000_000)))
FENCING = os.environ.get("CAMPAIGN_FENCING") != "off"
# Seconds until the operator repairs power and network: before, and after, a leader's lease expires.
HOLDS = (4, 8, 25)
# In which the former primary, its successor and the other standby return after a blackout.
ORDERS = list(permutations(("former", "successor", "standby")))


def strike_anywhere(round: Round, fault: str) -> bool:
    """Make the fault on a running node that has something for it to hit."""
    for server in round.chance.sample(round.servers, len(round.servers)):
        if server.victim.runs() and round.strike(fault, server):
            return True
    return False


def missing_rows(servers: list[Server], acknowledged: set[int]) -> dict[str, int]:
    """How many acknowledged rows each node lacks, for those that lack any."""
    missing = {}
    for server in servers:
        rows = {int(row) for row in server.query("select n from counter", patience=10) or ()}
        if acknowledged - rows:
            missing[server.name] = len(acknowledged - rows)
    return missing


def contents(servers: list[Server]) -> set[str]:
    """The distinct contents of the nodes, unacknowledged rows included."""
    sql = "select (count(*), sum(n), (select count(*) from ballast)) from counter"
    return {str(server.query(sql, patience=10)) for server in servers}


def play(db: Running, servers: list[Server], number: int, acknowledged: set[int]) -> bool:
    """Play and check a round, and add its rows to `acknowledged`.  Returns whether its faults overlapped."""
    chance = random.Random(f"{SEED} {number}")
    recovery = RECOVERIES[(number - 1) % len(RECOVERIES)]
    fault = list(FAULTS)[(SEED + number) % len(FAULTS)]
    leader = db.primary
    [primary] = [server for server in servers if server.name == leader]
    standbys = [server for server in servers if server != primary]
    chance.shuffle(standbys)
    round = Round(db, primary, standbys, chance, is_fenced=FENCING)

    with Writer(db.url) as writer:
        writer.await_more(after=time.time(), within=10)
        with recovery(round) as under_way:
            struck = strike_anywhere(round, fault)
        hold = chance.choice(HOLDS)
        print(f"seed {SEED}, {number}, {recovery.__name__}: {', '.join(round.story)} for {hold} s")
        time.sleep(hold)

        for server in servers:
            server.repair()
        writer.await_more(after=time.time(), within=60)
        eventually(lambda: all(server.query("select 1") for server in servers), within=60, what="all answer")
        db.cluster.await_online()
        db.await_whole()
        writer.await_more(after=time.time(), within=30)

    acknowledged.update(writer.acknowledged)
    happens(lambda: len(contents(servers)) == 1, within=60)
    assert missing_rows(servers, acknowledged) == {}, "nodes lack acknowledged rows"
    assert len(contents(servers)) == 1
    overlapped = under_way and struck
    print(
        f"    {writer.silence():.1f} s without a write, whole after {time.time() - round.began:.0f} s,"
        f" {len(acknowledged)} rows on every node, overlapped: {overlapped}"
    )
    return overlapped


def play_all(db: Running, numbers: range) -> None:
    Writer(db.url).query("create table if not exists ballast (n integer)", patience=30)
    servers = servers_of(db)
    acknowledged: set[int] = set()
    overlaps = [play(db, servers, number, acknowledged) for number in numbers]
    print(f"the faults overlapped in {sum(overlaps)} of {len(overlaps)} rounds")
    assert sum(overlaps) >= 0.75 * len(overlaps)


@pytest.fixture(scope="module")
def db(cluster: Cluster) -> Iterator[Running]:
    if FENCING:
        with added(cluster) as database:
            yield database
        return
    cluster.ok("fencing.off")
    hosts = [node["address"] for node in cluster.status()["nodes"]]
    this_host = hosts[0].rpartition(".")[0] + ".1/32"
    with added(cluster, "--address=none", f"--client={this_host}") as database:
        # In random order, since a client would wait for a first host that is off.
        any_primary = {"target_session_attrs": "read-write", "load_balance_hosts": "random"}
        url = make_conninfo(database.url, host=",".join(hosts), port=5432, **any_primary)
        yield Running(cluster, url)


def test_every_node_has_every_acknowledged_row(db: Running, capsys: pytest.CaptureFixture[str]) -> None:
    with capsys.disabled():
        play_all(db, range(FIRST, ROUNDS + 1))


@pytest.mark.skipif(not FENCING, reason="the database has no address")
@pytest.mark.parametrize("order", ORDERS, ids="-".join)
def test_after_a_blackout_only_the_primary_gets_the_address(db: Running, order: tuple[str, ...]) -> None:
    servers = servers_of(db)
    address = db.status()["address"]
    roles, acknowledged = blackout.black_out(db, servers)

    with blackout.watching(servers, address) as sightings:
        blackout.power_on(roles[order[0]])
        blackout.power_on(roles[order[1]])
        # These two have a server with every row, so they need not wait for the third.
        first_rows = Writer(db.url).query("select n from counter", patience=90 * BUSY)
        blackout.power_on(roles[order[2]])
        db.cluster.await_online()
        db.await_whole()
        eventually(lambda: sightings.placed, within=20, what="the primary has the address")

    print(f"the address followed the election after {sightings.placed - sightings.elected:.1f} s")
    assert sightings.misplaced == set()
    assert 0 <= sightings.placed - sightings.elected < 3 * BUSY
    assert acknowledged <= set(map(int, first_rows))
    assert missing_rows(servers, acknowledged) == {}


def test_these_rounds_catch_the_agent_before_patroni(
    home: Home, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    earlier = Cluster(check_out("ee0970c", home, tmp_path / "earlier"), "earlier")
    earlier.ok("up")
    # Users of that release had to bring their own proxy.
    assert machine("archive", earlier.id).exit == 0
    db = Running(earlier, url_in(earlier.ok("postgresql.add", "db").out))
    lone_promotions = range(1, 61, len(RECOVERIES))
    with capsys.disabled(), pytest.raises(AssertionError, match="nodes lack acknowledged rows") as caught:
        play_all(db, lone_promotions)
    with capsys.disabled():
        print(caught.value)
