"""A database returns to any moment since its first backup, and survives the end of all its machines."""

import json
import shutil
import signal
import tempfile
import time
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path

import pytest

from .database import Running, added, url_in
from .lab import Cluster, Home, eventually
from .test_database_settings import sql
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


def archived_row(db: Running, folder: Path, number: int) -> Path:
    """Insert a row, and return the archived WAL segment that has it."""
    insert = f"insert into counter values ({number});\nselect pg_walfile_name(pg_switch_wal())"
    pattern = f"db/archive/**/{sql(db.cluster.machine(db.primary), insert, 'db')}-*.zst"
    eventually(lambda: any(folder.glob(pattern)), within=30, what="the segment is archived")
    return next(folder.glob(pattern))


def test_a_check_restores_the_backups_beside_the_running_database(db: Running, folder: Path) -> None:
    before = datetime.now().astimezone()
    archived_row(db, folder, 5)
    started = Writer(db.url).query("select pg_postmaster_start_time()", patience=30)
    check = json.loads(db.cluster.ok("postgresql.check-backup", "db", "--json").out)
    assert datetime.fromisoformat(check["time"]) > before
    assert check["databases"] == ["db", "postgres"]
    assert db.cluster.machine(check["node"]).said("ls /var/lib/postgresql/*") == "db"
    assert Writer(db.url).query("select pg_postmaster_start_time()", patience=30) == started


def test_with_damaged_or_missing_wal_the_present_data_stays(db: Running, folder: Path) -> None:
    db.cluster.ok("service.add", "app", "/usr/bin/sleep infinity", "--after=db")
    archived_row(db, folder, 6)
    segment = archived_row(db, folder, 7)
    archived_row(db, folder, 8)
    rows = numbers(db)
    aside = segment.rename(segment.with_name("aside"))
    assert "WAL is missing" in " ".join(db.status()["warnings"])
    moment = now()
    done = db.cluster.fab("postgresql.restore", "db", f"--time={moment}")
    assert (done.exit, segment.name[:24] in done.err) == (2, True), done

    aside.rename(segment).write_text("damaged")
    done = db.cluster.fab("postgresql.restore", "db", f"--time={moment}")
    assert (done.exit, segment.name[:24] in done.err) == (1, True), done
    assert numbers(db) == rows
    eventually(lambda: db.cluster.runs_on("app"), within=30, what="its service runs again")
    db.cluster.ok("service.remove", "app")


def test_the_nightly_backup_runs_on_the_primary_only(db: Running) -> None:
    before = len(db.status()["backups"])
    for index in range(3):
        db.cluster.machine(index).said("systemctl start sirikata-postgresql-backup@db.service")
    status = db.status()
    assert len(status["backups"]) == before + 1
    assert status["backup_age"] < 300


def test_an_overflowing_queue_drops_no_history_file(db: Running, folder: Path) -> None:
    for index in range(3):
        db.cluster.machine(index).said("sed -i s/max=4GiB/max=0/ /etc/postgresql/*/db/pgbackrest.conf")
    before = set(folder.glob("db/archive/**/*.history"))
    db.cluster.ok("postgresql.switch", "db")
    eventually(lambda: set(folder.glob("db/archive/**/*.history")) > before, within=30, what="it is archived")


def test_the_newest_backup_is_restored_without_history_files(db: Running, folder: Path) -> None:
    Writer(db.url).query("insert into counter values (9)", patience=30)
    db.cluster.ok("postgresql.backup", "db")
    db.cluster.ok("postgresql.remove", "db", "--delete-data")
    for history in folder.glob("db/archive/**/*.history"):
        history.unlink()
    db.cluster.ok("postgresql.restore", "db", f"--source={folder}")
    assert sql(db.cluster.machine(db.primary), "select max(n) from counter", "db") == "9"
    assert db.status()["backup"] == str(folder)


def restore_elsewhere(home: Home, place: Path) -> None:
    """Restore the backups into another cluster and write there, which must not change them."""
    files = set(place.rglob("*"))
    home.ok("up", "clone", "--suite=bookworm")
    clone = Running(Cluster(home, "clone"), url="")

    place.chmod(0o700)
    unreadable = clone.cluster.fab("postgresql.restore", "db", f"--source={place}")
    place.chmod(0o755)
    assert "Permission denied" in unreadable.err, unreadable

    clone.cluster.ok("postgresql.restore", "db", f"--source={place}")
    primary = clone.cluster.machine(clone.primary)
    assert sql(primary, "update counter set n = n + 1 returning n", "db") == "2"
    sql(primary, "select pg_switch_wal()")
    refused = clone.cluster.fab("postgresql.backup", "db", f"--to={place}")
    assert (refused.exit, "the cluster kept-" in refused.err) == (2, True), refused
    clone.cluster.ok("down", "--delete-data")
    clone.cluster.ok("cluster.destroy")
    assert set(place.rglob("*")) == files


def test_up_restores_what_down_kept_whatever_another_cluster_does(home: Home, folder: Path) -> None:
    # Of the other release, whose Pacemaker, PostgreSQL and pgBackRest differ.
    home.ok("up", "kept", "--suite=bookworm")
    cluster = Cluster(home, "kept")
    bound = ("--on=1", "--no-failover", "--data=/var/lib/notes")
    cluster.ok("service.add", "notes", "/usr/bin/sleep infinity", *bound)
    link = "mkdir -m 700 /srv/notes && ln -s /srv/notes /var/lib/notes"
    cluster.machine(1).said(f"{link} && echo hello >/var/lib/notes/today && chown -R daemon /srv/notes")
    options = ("--setting=max_connections=300", "--locale=de_DE.UTF-8")
    database = Running(cluster, url_in(cluster.ok("postgresql.add", "db", *options).out))
    refused = cluster.fab("down")
    assert (refused.exit, "--to=FOLDER" in refused.err) == (2, True)
    cluster.ok("postgresql.backup", "db", f"--to={folder}/kept")
    Writer(database.url).query("create table counter as select 1 as n", patience=30)
    cluster.ok("postgresql.switch", "db")

    stopped = home.start("down", "kept")
    assert stopped.stderr
    next(line for line in stopped.stderr if line.startswith("complete the backups"))
    stopped.send_signal(signal.SIGINT)
    stopped.communicate(timeout=300)

    for file in folder.glob("kept/db/backup/db/2*/pg_data/PG_VERSION.zst"):
        file.write_text("damaged")
    failed = cluster.fab("down")
    assert (failed.exit, "No machine was deleted" in failed.err) == (1, True), failed
    cluster.ok("up")
    assert numbers(database) == ["1"]
    cluster.ok("postgresql.backup", "db", "--full")

    cluster.ok("down")
    restore_elsewhere(home, folder / "kept")
    cluster.ok("up")
    assert numbers(database) == ["1"]
    notes = "stat -L -c %U:%a /var/lib/notes && cat /var/lib/notes/today"
    assert cluster.machine(1).said(notes) == "daemon:700\nhello"
    cluster.ok("postgresql.remove", "db", "--delete-data")
    cluster.ok("cluster.nodes.replace", "1")
    assert cluster.machine(1).said(notes) == "daemon:700\nhello"
    assert cluster.runs_on("notes") == ["node1"]
    cluster.ok("down", "--delete-data")
    cluster.ok("cluster.destroy")
