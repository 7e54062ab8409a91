"""A database returns to any moment since its first backup."""

import json
import shutil
import tempfile
import time
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path

import pytest

from .clock import zone_where_the_night_begins
from .database import Running, added, archive_queue_limit
from .lab import Cluster, eventually
from .test_database_settings import sql
from .test_postgresql import cut
from .writer import Writer


@pytest.fixture(scope="module")
def folder() -> Iterator[Path]:
    """A folder of this host that PostgreSQL on the machines may enter."""
    made = Path(tempfile.mkdtemp(dir="/var/tmp"))
    made.chmod(0o755)
    yield made
    shutil.rmtree(made)


@pytest.fixture(scope="module")
def backed_up(debian: Cluster, folder: Path) -> Iterator[Running]:
    with added(debian) as database:
        assert "full" in debian.ok("postgresql.backup", "db", f"--to={folder}").out
        yield database


@pytest.fixture
def db(backed_up: Running) -> Running:
    """The database, with an empty table `counter`."""
    backed_up.await_whole()
    empty = "drop table if exists counter; create table counter (n bigint primary key)"
    Writer(backed_up.url).query(empty, patience=30)
    return backed_up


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
    assert numbers(db) == ["3", "4"]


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


def other_databases(db: Running) -> list[str]:
    query = "select datname from pg_database where not datistemplate and datname not in ('db', 'postgres')"
    return Writer(db.url).query(query, patience=30)


def test_an_earlier_moment_appears_beside_the_database_which_keeps_its_writes(db: Running) -> None:
    writer = Writer(db.url)
    writer.query("insert into counter values (1), (2)")
    moment = now()
    writer.query("delete from counter where n = 1; insert into counter values (3)")
    command = ("postgresql.restore", "db", f"--time={moment}", "--into=earlier")
    assert (
        "db/earlier: create it" in db.cluster.home.ok("--dry", command[0], db.cluster.name, *command[1:]).out
    )
    assert other_databases(db) == []

    copy = json.loads(db.cluster.ok(*command, "--json").out)
    assert (copy["name"], copy["owner"], copy["replaced"]) == ("earlier", "db", False)
    earlier = Writer(f"{db.url.rpartition('/')[0]}/earlier")
    assert (earlier.query("select n from counter order by n"), numbers(db)) == (["1", "2"], ["2", "3"])

    # The present state includes a write whose WAL is not archived yet.
    writer.query("insert into counter values (4)")
    refused = db.cluster.fab("postgresql.restore", "db", "--into=earlier")
    assert (refused.exit, "--delete-data" in refused.err) == (2, True), refused
    db.cluster.ok("postgresql.restore", "db", "--into=earlier", "--delete-data")
    assert earlier.query("select n from counter order by n") == ["2", "3", "4"]
    writer.query("drop database earlier")


def test_a_copy_whose_command_is_killed_leaves_nothing(db: Running) -> None:
    primary = db.cluster.machine(db.primary)
    Writer(db.url).query("insert into counter select generate_series(1, 1000000)", patience=60)
    with db.cluster.home.start("postgresql.restore", db.cluster.name, "db", "--into=earlier") as command:
        eventually(lambda: other_databases(db), within=90, what="the copy is being loaded")
        command.kill()

    def is_clean() -> bool:
        return other_databases(db) == [] and primary.said("ls /var/lib/postgresql/*") == "db"

    eventually(is_clean, within=60, what="the node has cleaned up")


def test_with_damaged_or_missing_wal_the_present_data_stays(db: Running, folder: Path) -> None:
    db.cluster.ok("service.add", "app", "/usr/bin/sleep infinity", "--after=db")
    archived_row(db, folder, 6)
    segment = archived_row(db, folder, 7)
    archived_row(db, folder, 8)
    rows = numbers(db)
    intact = segment.read_bytes()
    aside = segment.rename(segment.with_name("aside"))
    assert "WAL is missing" in " ".join(db.status()["warnings"])
    moment = now()
    done = db.cluster.fab("postgresql.restore", "db", f"--time={moment}")
    assert (done.exit, segment.name[:24] in done.err) == (2, True), done

    aside.rename(segment).write_text("damaged")
    done = db.cluster.fab("postgresql.restore", "db", f"--time={moment}")
    assert (done.exit, segment.name[:24] in done.err) == (1, True), done
    assert numbers(db) == rows
    segment.write_bytes(intact)
    eventually(lambda: db.cluster.runs_on("app"), within=30, what="its service runs again")
    db.cluster.ok("service.remove", "app")


def test_the_nightly_backup_runs_once_and_on_the_primary_only(db: Running) -> None:
    before = len(db.status()["backups"])
    unit = "sirikata-postgresql-backup@db.service"
    machines = [db.cluster.machine(index) for index in range(3)]
    zone = zone_where_the_night_begins()
    for machine in machines * 2:
        machine.said(f"systemctl set-environment 'TZ={zone}' && systemctl start {unit}")
        machine.said("systemctl unset-environment TZ")
    status = db.status()
    assert len(status["backups"]) == before + 1
    assert status["backup_age"] < 300


def test_an_overflowing_queue_drops_no_history_file(db: Running, folder: Path) -> None:
    def histories() -> set[Path]:
        return set(folder.glob("db/archive/**/*.history"))

    before = histories()
    with archive_queue_limit([db.cluster.machine(index) for index in range(3)], "0"):
        db.cluster.ok("postgresql.switch", "db")
        eventually(lambda: histories() > before, within=30, what="it is archived")

    db.cluster.ok("postgresql.backup", "db")  # the dropped WAL has left a gap


@pytest.mark.last
def test_the_newest_backup_is_restored_without_history_files(db: Running, folder: Path) -> None:
    db.cluster.ok("postgresql.switch", "db")
    Writer(db.url).query("insert into counter values (9)", patience=30)
    db.cluster.ok("postgresql.backup", "db")
    db.cluster.ok("postgresql.remove", "db", "--delete-data")
    histories = list(folder.glob("db/archive/**/*.history"))
    assert histories
    for history in histories:
        history.unlink()
    db.cluster.ok("postgresql.restore", "db", f"--source={folder}")
    assert sql(db.cluster.machine(db.primary), "select max(n) from counter", "db") == "9"
    assert db.status()["backup"] == str(folder)
