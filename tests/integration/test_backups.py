"""A database returns to any moment since its first backup, and survives the end of all its machines."""

import shutil
import signal
import tempfile
import time
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path

import pytest

from .database import Running, added, url_in
from .lab import Cluster, Home
from .test_postgresql import cut
from .writer import Writer

pytestmark = pytest.mark.xdist_group("faults")


@pytest.fixture(scope="module")
def folder() -> Iterator[Path]:
    """A folder of this host that PostgreSQL on the machines may enter."""
    made = Path(tempfile.mkdtemp(dir="/var/tmp"))
    made.chmod(0o755)
    yield made
    shutil.rmtree(made)


@pytest.fixture(scope="module")
def db(trixie: Cluster, folder: Path) -> Iterator[Running]:
    with added(trixie) as database:
        assert "full" in trixie.ok("postgresql.backup", "db", f"--to={folder}").out
        yield database


def now() -> str:
    """This moment, between two writes."""
    time.sleep(0.1)
    found = datetime.now().isoformat()
    time.sleep(0.1)
    return found


def numbers(db: Running) -> list[str]:
    return Writer(db.url).query("select n from counter order by n", patience=30)


def test_it_returns_to_each_moment_and_back(db: Running) -> None:
    writer = Writer(db.url)
    writer.query("create table counter (n bigint primary key)")
    writer.query("insert into counter values (1)")
    first = now()
    writer.query("insert into counter values (2)")
    second = now()
    writer.query("drop table counter")
    db.cluster.ok("postgresql.restore", "db", f"--time={first}")
    assert numbers(db) == ["1"]
    # What that restore left behind is still in the backups.
    db.cluster.ok("postgresql.restore", "db", f"--time={second}")
    assert numbers(db) == ["1", "2"]
    db.await_whole()


def test_the_log_of_a_lost_primary_is_completed_by_the_next_one(db: Running) -> None:
    primary = db.cluster.machine(int(db.primary.removeprefix("node")))
    writer = Writer(db.url)
    # It can no longer store its log, and writes on.
    primary.said("mv /usr/bin/pgbackrest /usr/bin/pgbackrest.gone")
    for number in (3, 4):
        writer.query(f"insert into counter values ({number})")
        primary.said("cd / && runuser -u postgres -- psql -qc 'select pg_switch_wal()'")
    before = now()
    cut(db, primary.name)
    db.await_whole()
    primary.said("mv /usr/bin/pgbackrest.gone /usr/bin/pgbackrest")
    Writer(db.url).query("drop table counter", patience=30)
    db.cluster.ok("postgresql.restore", "db", f"--time={before}")
    assert numbers(db) == ["1", "2", "3", "4"]


def test_up_restores_what_down_kept(home: Home, folder: Path) -> None:
    # Of the other release, whose Pacemaker and PostgreSQL differ.
    home.ok("up", "kept", "--suite=bookworm")
    cluster = Cluster(home, "kept")
    bound = ("--on=1", "--no-failover", "--data=/var/lib/notes")
    cluster.ok("service.add", "notes", "/usr/bin/sleep infinity", *bound)
    write = "mkdir -m 700 /var/lib/notes && echo hello >/var/lib/notes/today"
    cluster.machine(1).said(f"{write} && chown -R daemon /var/lib/notes")
    database = Running(cluster, url_in(cluster.ok("postgresql.add", "db").out))
    refused = cluster.fab("down")
    assert (refused.exit, "--to=FOLDER" in refused.err) == (2, True)
    cluster.ok("postgresql.backup", "db", f"--to={folder}/kept")
    Writer(database.url).query("create table counter as select 1 as n")
    cluster.ok("postgresql.switch", "db")
    stopped = home.start("down", "kept")
    assert stopped.stderr
    next(line for line in stopped.stderr if line.startswith("complete the backups"))
    stopped.send_signal(signal.SIGINT)
    stopped.communicate(timeout=300)
    cluster.ok("up")
    assert numbers(database) == ["1"]
    cluster.ok("down")
    # The new machines cannot install packages yet.
    assert cluster.fab("up").exit == 1
    cluster.ok("up")
    assert numbers(database) == ["1"]
    notes = "stat -c %U:%a /var/lib/notes && cat /var/lib/notes/today"
    assert cluster.machine(1).said(notes) == "daemon:700\nhello"
    cluster.ok("postgresql.remove", "db", "--delete-data")
    cluster.ok("cluster.nodes.replace", "1")
    assert cluster.machine(1).said(notes) == "daemon:700\nhello"
    assert cluster.runs_on("notes") == ["node1"]
    cluster.ok("down", "--delete-data")
    cluster.ok("cluster.destroy")
