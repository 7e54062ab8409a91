"""Restores with the real PostgreSQL and pgBackRest: they reach their target, or fail and change nothing."""

import os
import shutil
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import asdict, dataclass, replace
from datetime import UTC, datetime
from pathlib import Path

import pytest

from fabfile.core.backups.places import Access
from fabfile.core.errors import UsageError
from fabfile.core.postgresql import timelines
from fabfile.core.postgresql.repository import configuration
from fabfile.core.spec.database import Database
from fabfile.node.postgresql import gaps, repository, restore, scratch
from fabfile.node.postgresql.repository import Repository
from fabfile.node.postgresql.server import AS_POSTGRES, Failure, Server, make_folder, output, run, write_file
from fabfile.node.shared.messages import Target


@dataclass
class History:
    """A stopped database: a backup, then the rows 1 to 3, each with its WAL segment and a moment after it."""

    backups: Repository
    segments: dict[int, Path]
    moments: dict[int, datetime]

    def target(self, after_row: int = 0) -> Target:
        content = timelines.inventory(repository.inventory(self.backups))
        target = replace(timelines.target(content), until=str(self.moments.get(after_row, "")))
        return Target(**asdict(target))


def configure(server: Server, owner: str, days: int = 0) -> Repository:
    backup = str(server.etc / "backups")
    database = Database(id="db", address="", port=server.port, version=server.version, backup=backup)
    text = configuration(database, Access(), owner, days=days)
    text = text.replace(f"/var/lib/postgresql/{server.version}/db", str(server.data))
    text = text.replace("[global]", f"[global]\nlock-path={server.etc}")
    write_file(server.etc / owner, f"{text}pg1-socket-path={server.sockets}\n")
    return Repository(server, server.etc / owner)


@pytest.fixture(scope="module")
def history(server: Server) -> History:
    backups = configure(server, "ours")
    output(server.program("initdb"), "--no-sync", "--data-checksums", str(server.data))
    write_file(
        server.data / "postgresql.conf",
        f"listen_addresses = ''\nunix_socket_directories = '{server.sockets}'\nmax_connections = 300\n"
        f"fsync = off\narchive_mode = on\narchive_command = '{' '.join(backups.command)} archive-push %p'\n",
    )
    control = (server.program("pg_ctl"), "-D", str(server.data), "-l", str(server.etc / "log"))
    names = {}
    moments = {}
    output(*control, "start")
    try:
        make_folder(server.etc / "early")
        make_folder(server.etc / "late")
        server.query(f"create tablespace early location '{server.etc}/early'")
        server.query("create table counter (n int) tablespace early")
        # These limits for applications must not end a backup or its check.
        server.query("alter role postgres set idle_session_timeout = '1ms'")
        server.query("alter role postgres set statement_timeout = '1ms'")
        repository.create(backups)
        repository.back_up(backups)
        server.query(f"create tablespace late location '{server.etc}/late'")
        server.query("create index on counter (n) tablespace late")
        for row in (1, 2, 3):
            server.query(f"insert into counter values ({row})")
            moments[row] = datetime.now(UTC)
            names[row] = server.query("select pg_walfile_name(pg_switch_wal())")
    finally:
        output(*control, "stop")
    segments = {row: next(server.etc.glob(f"backups/**/{name}-*")) for row, name in names.items()}
    return History(backups, segments, moments)


@contextmanager
def hidden(file: Path) -> Iterator[None]:
    aside = file.rename(file.with_name("aside"))
    try:
        yield
    finally:
        aside.rename(file)


def snapshot(server: Server) -> dict[Path, int]:
    return {path: path.stat().st_mtime_ns for path in server.etc.rglob("*") if path.is_file()}


def test_the_archive_ends_where_the_server_was_shut_down(history: History) -> None:
    end = timelines.shutdown_end(repository.finish(history.backups))
    assert end == timelines.End(timeline=1, segment=history.target().last)


def test_a_check_changes_neither_data_nor_tablespaces_nor_backups(history: History, server: Server) -> None:
    before = snapshot(server)
    result = restore.check(history.backups, history.target(after_row=3), {})
    assert history.moments[2] < datetime.fromisoformat(str(result["time"])) < history.moments[3]
    assert snapshot(server) == before


def test_no_worker_of_a_killed_restore_outlives_its_folder(history: History, server: Server) -> None:
    data = server.data.with_name("db.restored")
    make_folder(data)
    command = [*AS_POSTGRES, *history.backups.command, f"--pg1-path={data}", "restore"]
    mapped = f"--tablespace-map-all={data}-spaces"
    worker = ("pgrep", "-f", f"pg1-path={data} .*restore:local")
    with subprocess.Popen([*command, mapped], cwd="/") as parent:
        while not (pid := run(*worker).stdout):
            assert parent.poll() is None
        os.kill(int(pid), signal.SIGSTOP)
        parent.kill()
    assert run(*worker).stdout == pid

    restore.clean(server)
    assert (run(*worker).stdout, data.exists()) == ("", False)
    shutil.rmtree(f"{data}-spaces")


def test_a_missing_segment_is_found_before_and_by_the_replay(history: History, server: Server) -> None:
    target = history.target(after_row=3)
    before = snapshot(server)
    assert gaps.find(history.backups, "") == ""
    with hidden(history.segments[2]):
        assert gaps.find(history.backups, "") == history.segments[2].name[:24]
        with pytest.raises(UsageError, match=history.segments[2].name[:24]):
            history.target()
        with pytest.raises(Failure, match="damaged or missing"):
            restore.prepare(history.backups, target, {}, spare=True)
    assert snapshot(server) == before


def test_a_damaged_segment_is_not_the_end_of_the_wal(history: History) -> None:
    with hidden(history.segments[3]):
        write_file(history.segments[3], "damaged")
        with pytest.raises(Failure, match=history.segments[3].name[:24]):
            restore.prepare(history.backups, history.target(), {}, spare=False)


def test_an_unreadable_repository_is_not_an_empty_one(history: History, server: Server) -> None:
    shutil.chown(server.etc / "backups/db", "root", "root")
    try:
        with pytest.raises(Failure, match="Permission denied"):
            repository.inventory(history.backups)
    finally:
        shutil.chown(server.etc / "backups/db", "postgres", "postgres")


def test_another_cluster_cannot_add_a_backup(history: History, server: Server) -> None:
    with pytest.raises(Failure, match="the cluster ours writes"):
        repository.back_up(configure(server, "theirs"))


def test_a_retention_in_days_is_accepted_and_keeps_the_new_backups(history: History, server: Server) -> None:
    before = history.backups.info()["backup"]
    configure(server, "for-a-day", days=1).call("expire")
    assert history.backups.info()["backup"] == before


def test_a_full_backup_is_due_after_a_week(history: History) -> None:
    info = history.backups.info()
    now = history.moments[1].timestamp()
    assert [repository.backup_type(info, now + days * 86400) for days in (6, 7)] == ["incr", "full"]


def test_the_restored_data_replaces_the_present_on_an_unused_timeline(
    history: History, server: Server
) -> None:
    restore.prepare(history.backups, replace(history.target(after_row=2), newest=3), {}, spare=False)
    restore.install(server)
    assert [file.name for file in server.data.glob("pg_wal/*.history")] == ["00000004.history"]
    assert list(server.etc.rglob("*.restored*")) == []
    with scratch.running(server, {"enable_seqscan": "off"}) as restored:
        assert restored.query("select n from counter order by n").split() == ["1", "2"]


def test_a_cluster_whose_repository_was_taken_over_writes_nothing(history: History, server: Server) -> None:
    assert history.backups.takeover() == ""
    writer = server.etc / "backups/db/writer"
    writer.write_text("heir\n")
    try:
        for action in (repository.back_up, repository.finish, repository.upgrade):
            with pytest.raises(Failure, match="the cluster heir has taken over"):
                action(history.backups)
        assert configure(server, "heir").takeover() == ""
        assert timelines.inventory(repository.inventory(history.backups)).repository.owner == "heir"
    finally:
        writer.unlink()
