"""pgbench on a large database while a node is replaced and the primary loses power; then pg_amcheck.

`CAMPAIGN_SCALE` (140) is pgbench's scale factor; each unit is 15 MB.
"""

import os
import time

import pytest

from ..integration.database import Running, added
from ..integration.lab import Cluster, eventually
from ..integration.writer import Writer
from .faults import Victim
from .overlaps import happens
from .servers import servers_of

SCALE = int(os.environ.get("CAMPAIGN_SCALE", "140"))
# Each of pgbench's transactions adds the same amount to all four.
SUMS = """select sum(abalance) from pgbench_accounts union all select sum(bbalance) from pgbench_branches
    union all select sum(tbalance) from pgbench_tellers union all select sum(delta) from pgbench_history"""
PGBENCH = '/usr/lib/postgresql/17/bin/pgbench "$(cat /root/url)"'


def transactions(db: Running) -> int:
    [count] = Writer(db.url).query("select count(*) from pgbench_history", patience=120)
    return int(count)


def await_transactions(db: Running) -> None:
    before = transactions(db)
    eventually(lambda: transactions(db) > before + 200, within=60, what="pgbench commits")


def endure(db: Running) -> None:
    primary = db.primary
    client, replaced = [server.machine for server in servers_of(db) if server.name != primary]
    client.sudo("umask 077 && cat >/root/url", stdin=db.url.partition("?")[0].encode())
    client.said(f"{PGBENCH} --initialize --init-steps=dtGp --scale={SCALE}")
    # pgbench exits when its server is lost.
    unit = "--unit=pgbench --property=Restart=always --property=RestartSec=3 --property=RuntimeMaxSec=30"
    client.said(f"systemd-run {unit} {PGBENCH} --no-vacuum --client=4 --rate=50 --time=25")

    with Writer(db.url) as writer:
        await_transactions(db)
        db.cluster.ok("cluster.nodes.replace", replaced.name.removeprefix("node"), timeout=1800)
        db.await_whole(within=300)
        await_transactions(db)
        print(f"replacement: {writer.silence():.1f} s without a write")

        assert db.primary == primary
        cut = time.time()
        assert Victim(db.cluster.id, primary, ()).cut_power()
        await_transactions(db)
        db.await_whole(within=300)
        print(f"power cut: {writer.silence(cut - 1):.1f} s without a write")
    client.said("systemctl stop pgbench")
    assert not writer.lost()

    postgres = "cd / && runuser -u postgres -- /usr/lib/postgresql/17/bin"
    db.cluster.machine(db.primary).said(f"{postgres}/psql -c 'create extension amcheck' db")
    [total] = set(writer.query(SUMS, patience=300))
    for server in servers_of(db):
        assert happens(lambda server=server: server.query(SUMS, patience=300) == [total] * 4, within=300)
        server.machine.said(f"{postgres}/pg_amcheck --heapallindexed db")
    [size] = writer.query("select pg_size_pretty(pg_database_size('db'))", patience=30)
    print(f"{size}, {transactions(db)} transactions; pg_amcheck passes on every node")


def test_a_large_database_stays_intact(cluster: Cluster, capsys: pytest.CaptureFixture[str]) -> None:
    with added(cluster) as db, capsys.disabled():
        endure(db)
