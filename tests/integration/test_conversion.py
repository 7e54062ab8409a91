"""Databases that ee0970c has created are converted to Patroni while a client writes."""

import time
from collections.abc import Iterator

import pytest

from tests.releases.record import is_in_history, unpack

from .database import Running, url_in
from .lab import FAB, Cluster, Home, call, machine
from .writer import Writer

RELEASE = "ee0970c"
NODES = ("node0", "node1", "node2")


@pytest.fixture(scope="module")
def old(home: Home, tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, Running]]:
    """Two databases of that release, by id, on a cluster of Debian 12 that it has created."""
    if not is_in_history(RELEASE):
        pytest.skip(f"the history of this clone does not have {RELEASE}")
    sources = tmp_path_factory.mktemp("release")
    unpack(RELEASE, sources)
    cluster = Cluster(home, "old")

    def fab(task: str, *arguments: str) -> str:
        done = call([str(FAB), task, cluster.name, *arguments], cwd=sources, env=home.env, timeout=1800)
        assert done.exit == 0, done
        return done.out

    fab("up", "--suite=bookworm", "--profile=cloud")
    # Users of that release had to bring their own proxy.
    assert machine("archive", cluster.id).exit == 0
    db = url_in(fab("postgresql.add", "db", "--setting=work_mem=9MB", "--setting=max_connections=120"))
    fab("postgresql.backup", "db", f"--to={tmp_path_factory.mktemp('shared')}/backups")
    shop = url_in(fab("postgresql.add", "shop", "--port=5433"))
    yield {"db": Running(cluster, db), "shop": Running(cluster, shop, "shop")}
    machine("purge", cluster.id)


def mark_standbys(db: Running) -> None:
    """Give the standbys something that the primary lacks."""
    for node in set(NODES) - {db.primary}:
        db.cluster.machine(node).said(f"runuser -u postgres touch /var/lib/postgresql/15/{db.id}/diverged")


def marked(db: Running) -> list[str]:
    test = f"ls /var/lib/postgresql/15/{db.id}*/diverged"
    return [node for node in NODES if db.cluster.machine(node).sudo(test).exit == 0]


def test_up_recommends_the_conversion_which_resumes_and_keeps_everything(old: dict[str, Running]) -> None:
    db = old["db"]
    started = Writer(db.url).query("select pg_postmaster_start_time()", patience=30)
    assert "fab postgresql.convert old db" in db.cluster.ok("up").err
    assert Writer(db.url).query("select pg_postmaster_start_time()", patience=30) == started

    mark_standbys(db)
    with Writer(db.url) as writer:
        for step in ("clone db", "hand db over", "re-create the standby"):
            with db.cluster.home.start("postgresql.convert", "old", "db") as command:
                assert command.stderr
                lines = []
                for line in command.stderr:
                    lines.append(line)
                    if step in line:
                        command.kill()
                        break
            assert step in lines[-1], "".join(lines)
            writer.await_more(after=time.time(), within=20)
        db.cluster.ok("postgresql.convert", "db")
        db.await_whole()
    assert not writer.lost()
    assert not marked(db)
    assert writer.query("show work_mem", patience=30) == ["9MB"]
    assert writer.query("show max_connections", patience=30) == ["120"]
    db.cluster.ok("postgresql.check-backup", "db")


@pytest.mark.last
def test_a_change_converts_first_while_a_node_is_dead(old: dict[str, Running]) -> None:
    shop = old["shop"]
    shop.cluster.ok("up")
    shop.cluster.ok("postgresql.convert", "db")

    # A tablespace leaves no room for a second data directory, so the standby is cloned in its place.
    for node in NODES:
        shop.cluster.machine(node).said("install -d -o postgres -m 700 /srv/space")
    create = "create tablespace space location '/srv/space'"
    shop.cluster.machine(shop.primary).said(f'cd / && runuser -u postgres -- psql -p 5433 -c "{create}"')
    mark_standbys(shop)
    dead = min(set(NODES) - {shop.primary, old["db"].primary})

    with Writer(shop.url) as writer:
        shop.cluster.ok("cluster.nodes.power-off", dead.removeprefix("node"))
        shop.cluster.await_online(*(set(NODES) - {dead}))
        assert "converting shop" in shop.cluster.ok("postgresql.add", "shop", "--setting=work_mem=7MB").err
        writer.await_more(after=time.time(), within=20)
        shop.cluster.ok("up")
        shop.await_whole()
    assert not writer.lost()
    assert not marked(shop)
    assert writer.query("show work_mem", patience=30) == ["7MB"]
    assert "no changes" in shop.cluster.ok("up").err
