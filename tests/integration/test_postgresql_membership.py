"""A database while nodes come and go, on Debian 12, whose Patroni, etcd and Pacemaker differ."""

import pytest

from . import test_postgresql as failures
from .database import Running, url_in
from .lab import Cluster, Home
from .test_postgresql import patronictl, roles, sql, started, writing


@pytest.fixture(scope="module")
def db(home: Home) -> Running:
    home.ok("up", "members", "--suite=bookworm", "--profile=cloud", timeout=1800)
    cluster = Cluster(home, "members")
    return Running(cluster, url_in(cluster.ok("postgresql.add", "db").out))


@pytest.fixture(scope="module")
def tablespace(db: Running) -> None:
    """The database has the table `far`, with the row 7, in a tablespace."""
    servers = roles(db)
    for server in servers:
        server.machine.said("install -d -o postgres /srv/space")
    create = "create tablespace space location '/srv/space'; create table far tablespace space as select 7;"
    sql(servers[0], create)


def indexes(db: Running) -> list[int]:
    """The indexes of the three nodes.  The first is always 0."""
    return [int(node["name"].removeprefix("node")) for node in db.cluster.status()["nodes"]]


def etcd_nodes(db: Running) -> list[str]:
    names = [node["name"] for node in db.cluster.status()["nodes"]]
    return [name for name in names if db.cluster.machine(name).is_active("sirikata-etcd")]


@pytest.mark.usefixtures("tablespace")
def test_writes_continue_while_it_grows_to_six_nodes_and_shrinks_again(db: Running) -> None:
    primary = roles(db)[0]
    before = started(primary)
    with writing(db) as writer:
        db.cluster.ok("up", "--size=6", "--force", timeout=1800)
    assert started(primary) == before
    assert writer.silence() < 20
    assert [sql(server, "table far") for server in roles(db)] == ["7"] * 6
    assert etcd_nodes(db) == ["node0", "node1", "node2", "node3", "node4"]

    # An asynchronous standby.
    with writing(db):
        db.cluster.ok("postgresql.switch", "db", "--index=5")
    assert db.primary == "node5"
    assert "synchronous_node_count: 2" in patronictl(roles(db)[0], "show-config")

    with writing(db):
        db.cluster.ok("cluster.nodes.remove", "1")
        assert etcd_nodes(db) == ["node0", "node2", "node3", "node4", "node5"]
        db.cluster.ok("up", "--size=3", "--yes")
    assert etcd_nodes(db) == ["node0", "node2", "node3"]


def test_it_restarts_while_a_machine_is_terminated(db: Running) -> None:
    _, kept, lost = indexes(db)
    with writing(db) as writer:
        db.cluster.ok("cluster.nodes.terminate", f"--index={lost}")
        db.cluster.machine(0).said(
            f"patronictl -c {failures.ETC}/patroni restart --force db node0 node{kept}"
        )
        writer.query("insert into counter values (1) on conflict do nothing", patience=60)
        assert f"node{lost}: join etcd" in db.cluster.ok("up").err


def test_the_last_server_is_promoted_only_on_request(db: Running) -> None:
    lost = indexes(db)[1:]
    db.await_whole()
    if db.primary == "node0":
        db.cluster.ok("postgresql.switch", "db", f"--index={lost[0]}")
    with writing(db):
        failures.cut(db, *(f"node{index}" for index in lost))
        for index in lost:
            db.cluster.ok("cluster.nodes.terminate", f"--index={index}", "--force", "--delete-data")
        failed = db.cluster.fab("up", timeout=1800)
        assert (failed.exit, "postgresql.promote" in failed.err) == (1, True), failed
        assert not db.primary
        db.cluster.ok("postgresql.promote", "db", "0")


@pytest.mark.last
@pytest.mark.usefixtures("tablespace")
def test_etcd_is_removed_with_the_last_database_and_a_hosts_own_stays(db: Running) -> None:
    host = db.cluster.machine(0)
    assert host.ask("systemctl is-active etcd patroni || systemctl is-enabled etcd").exit != 0
    own = host.said("systemctl start etcd && systemctl show --property=MainPID etcd")
    db.cluster.ok("postgresql.add", "two", "--port=5433")
    db.cluster.ok("postgresql.remove", "two", "--delete-data")
    assert len(etcd_nodes(db)) == 3
    db.cluster.ok("postgresql.remove", "db", "--delete-data")
    assert etcd_nodes(db) == []
    assert db.cluster.traces() == []
    assert host.said("systemctl show --property=MainPID etcd") == own
    assert host.said("find /var/lib/sirikata-etcd /srv/space/* 2>/dev/null; true") == ""
