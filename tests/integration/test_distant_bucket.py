"""The requests and the traffic of backups, with the real pgBackRest, restic and MinIO, without machines."""

import io
import os
import threading
import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from fabfile.core.backups import places
from fabfile.core.backups.places import Access
from fabfile.core.postgresql import timelines
from fabfile.core.postgresql.repository import configuration
from fabfile.core.spec.database import Database
from fabfile.core.templates import program as program_text
from fabfile.node import actions
from fabfile.node.backups import restic
from fabfile.node.backups.s3 import Bucket
from fabfile.node.postgresql import program, repository, restore, scratch
from fabfile.node.postgresql.repository import Repository
from fabfile.node.postgresql.server import Server, output, run, write_file
from fabfile.node.shared.backups import Repository as ResticRepository

from . import programs
from .clock import zone_where_the_night_begins
from .gateway import Gateway, gateway
from .lab import eventually
from .minio import BUCKET, Minio, minio

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="the programs of the nodes run as root")


@pytest.fixture(scope="module")
def s3(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Minio]:
    with minio(tmp_path_factory.mktemp("s3") / "minio") as server:
        yield server


@pytest.fixture
def way(s3: Minio) -> Iterator[Gateway]:
    with gateway(s3) as opened:
        yield opened


@pytest.fixture
def access(s3: Minio) -> Access:
    key = s3.environment["AWS_ACCESS_KEY_ID"], s3.environment["AWS_SECRET_ACCESS_KEY"]
    return Access(key=key, passphrase=s3.environment["BACKUP_KEY"], ca=s3.environment["S3_CA"])


@pytest.fixture
def clock() -> Iterator[pytest.MonkeyPatch]:
    """For set_zone()."""
    with pytest.MonkeyPatch.context() as patch:
        yield patch
    time.tzset()


def set_zone(clock: pytest.MonkeyPatch, zone: str) -> None:
    clock.setenv("TZ", zone)
    time.tzset()


def throttle_once(way: Gateway, method: str, word: str) -> None:
    def throttles(asked_method: str, path: str) -> bool:
        if asked_method != method or word not in path:
            return False
        way.throttles = lambda method, path: False
        return True

    way.throttles = throttles


@pytest.fixture
def backups(way: Gateway, access: Access) -> Iterator[Repository]:
    """A running primary with an empty database and an empty repository."""
    version = int(max(Path("/usr/lib/postgresql").glob("*/bin/postgres")).parts[-3])
    with scratch.private_folder() as folder:
        server = Server("db", version, 5432, data=folder / "db", etc=folder, sockets=folder)
        database = Database(id="db", address="", version=version, backup=way.place(folder.name))
        text = configuration(database, access, "ours").replace(access.ca_file, f"{folder}/ca.crt")
        text = text.replace(f"/var/lib/postgresql/{version}/db", str(server.data))
        text = text.replace("[global]", f"[global]\nlock-path={folder}")
        write_file(folder / "ca.crt", access.ca)
        write_file(folder / "pgbackrest.conf", f"{text}pg1-socket-path={folder}\n")
        made = Repository(server, folder / "pgbackrest.conf")

        output(server.program("initdb"), "--no-sync", "--data-checksums", str(server.data))
        write_file(
            server.data / "postgresql.conf",
            f"listen_addresses = ''\nunix_socket_directories = '{folder}'\nfsync = off\n"
            f"archive_mode = on\narchive_command = '{' '.join(made.command)} archive-push %p'\n",
        )
        control = (server.program("pg_ctl"), "-D", str(server.data), "-l", str(folder / "log"))
        output(*control, "start")
        try:
            server.query("create database db")
            repository.create(made)
            yield made
        finally:
            output(*control, "--mode=immediate", "stop")


def restored_rows(backups: Repository) -> list[str]:
    content = timelines.inventory(repository.inventory(backups))
    target = timelines.target(content)
    restore.prepare(backups, target, {}, spare=False)
    server = replace(backups.server, data=backups.server.etc / "db.restored")
    with scratch.running(server, {}) as restored:
        return restored.query("select n from counter order by n").split()


def test_an_empty_database_takes_a_few_requests_in_each_direction(backups: Repository, way: Gateway) -> None:
    repository.back_up(backups)
    assert way.count("PUT") < 40

    way.requests.clear()
    backups.call("restore", f"--pg1-path={backups.server.etc}/restored")
    assert way.count("GET") < 40


def test_bundles_continue_a_backup_that_has_none(backups: Repository) -> None:
    backups.server.query("drop database db")  # each of its files would be a request
    backups.server.query("create table counter as select 1 as n")
    backups.call("backup", "--type=full", "--no-repo1-bundle")
    backups.server.query("insert into counter values (2)")
    repository.back_up(backups)

    assert [backup["type"] for backup in backups.info()["backup"]] == ["full", "incr"]
    assert restored_rows(backups) == ["1", "2"]


@pytest.mark.parametrize("download", ["backup.info", "/bundle/", "/0000000100000000/"])
def test_a_throttled_request_fails_neither_a_backup_nor_a_restore(
    backups: Repository, way: Gateway, download: str
) -> None:
    backups.server.query("create table counter as select 1 as n")
    throttle_once(way, "PUT", "backup.manifest")
    repository.back_up(backups)

    refused: list[str] = []

    def throttles(method: str, path: str) -> bool:
        # More often than pgBackRest itself tries the copy of a file, or a job.
        if method != "GET" or download not in path.partition("?")[0] or len(refused) == 3:
            return False
        refused.append(path)
        return True

    way.throttles = throttles
    assert restored_rows(backups) == ["1"]
    assert len(refused) == 3


def test_a_silent_bucket_holds_a_former_primary_for_seconds(backups: Repository, way: Gateway) -> None:
    folder = backups.server.etc
    script = program_text("postgresql/archive").replace("/etc/postgresql/$version/$id", str(folder))
    script = script.replace("/etc/sirikata-cluster/postgresql/$id", "/dev/null")
    write_file(folder / "archive", script.replace("/run/postgresql", str(folder)))
    segment = backups.server.data / "pg_wal" / backups.server.query("select pg_walfile_name(pg_switch_wal())")
    as_patroni = ("sh", str(folder / "archive"), "db", str(segment))
    output(*as_patroni)

    answers = threading.Event()
    way.throttles = lambda method, path: not answers.wait()
    started = time.monotonic()
    try:
        assert [run(*as_patroni).returncode for _ in range(5)] == [1] * 5
        assert time.monotonic() - started < 30
    finally:
        answers.set()


def test_the_next_hour_makes_up_for_a_nightly_backup_that_was_throttled(
    backups: Repository, way: Gateway, clock: pytest.MonkeyPatch
) -> None:
    def fire_timer() -> int:
        clock.setattr("sys.stdin", io.StringIO())
        return program.main(["nightly", "db", str(backups.server.version), "5432"])

    clock.setattr(program, "installed", lambda *_: backups.server)
    repository.back_up(backups)
    end = backups.info()["backup"][-1]["timestamp"]["stop"]
    eventually(lambda: time.time() > end + 1, within=5, what="the second after the backup")
    set_zone(clock, zone_where_the_night_begins())

    way.throttles = lambda method, path: method == "PUT" and "backup.manifest" in path
    assert fire_timer() == 1
    way.throttles = lambda method, path: False
    assert len(backups.info()["backup"]) == 1

    for _ in range(2):
        assert fire_timer() == 0
        assert len(backups.info()["backup"]) == 2


@pytest.fixture
def snapshots(way: Gateway, access: Access, tmp_path: Path) -> ResticRepository:
    """A repository of restic with one snapshot of `tmp_path`."""
    programs.require("restic", "restic")
    made = places.repository(way.place(tmp_path.name), "redis.queue", "ours", access)
    made["variables"]["SSL_CERT_FILE"] = str(way.server.folder / "ca.crt")
    made["variables"]["RESTIC_CACHE_DIR"] = str(tmp_path / "cache")
    restic.create(made)
    (tmp_path / "files").mkdir()
    (tmp_path / "files/dump.rdb").write_bytes(os.urandom(1 << 20))
    restic.back_up(made, str(tmp_path))
    return made


def maintain(snapshots: ResticRepository, way: Gateway, *, only_if_due: bool = True) -> tuple[bool, str]:
    """Whether it has downloaded data, and its error."""
    way.requests.clear()
    error = ""
    try:
        restic.maintain(snapshots, "--keep-within=1d", only_if_due=only_if_due)
    except actions.Failure as failure:
        error = str(failure)
    return any(request.method == "GET" and "/data/" in request.path for request in way.requests), error


def test_a_timer_downloads_data_once_a_day_and_a_command_each_time(
    snapshots: ResticRepository, way: Gateway, clock: pytest.MonkeyPatch
) -> None:
    set_zone(clock, "TODAY+12")
    assert maintain(snapshots, way) == (True, "")
    assert maintain(snapshots, way) == (False, "")
    assert maintain(snapshots, way, only_if_due=False) == (True, "")

    set_zone(clock, "TOMORROW-12")
    assert maintain(snapshots, way) == (True, "")
    assert maintain(snapshots, way) == (False, "")


def test_a_damaged_repository_stays_an_error_without_a_download_each_hour(
    snapshots: ResticRepository, way: Gateway, s3: Minio, tmp_path: Path
) -> None:
    name = max(s3.names(f"{tmp_path.name}/redis.queue/data/"), key=lambda name: len(s3.read(name)))
    content = s3.read(name)
    s3.client.delete_object(Bucket=BUCKET, Key=name)

    hours = [maintain(snapshots, way) for _ in range(5)]
    assert [has_downloaded for has_downloaded, _ in hours] == [True, True, True, False, False]
    assert all("repository contains errors" in error for _, error in hours)

    s3.client.put_object(Bucket=BUCKET, Key=name, Body=content)
    assert maintain(snapshots, way, only_if_due=False) == (True, "")
    assert maintain(snapshots, way) == (False, "")


@pytest.mark.parametrize(("method", "word"), [("GET", "/writer"), ("PUT", "/data/")])
def test_a_snapshot_outlasts_a_throttled_request(
    snapshots: ResticRepository, way: Gateway, tmp_path: Path, method: str, word: str
) -> None:
    (tmp_path / "files/dump.rdb").write_bytes(b"changed")
    throttle_once(way, method, word)
    restic.back_up(snapshots, str(tmp_path))
    assert not way.throttles(method, word)
    assert len(restic.snapshots(snapshots)) == 2


def test_a_server_that_keeps_throttling_is_called_busy(snapshots: ResticRepository, way: Gateway) -> None:
    way.throttles = lambda method, path: True
    with pytest.raises(actions.Failure, match=r"is too busy \(TooManyRequests"):
        Bucket(snapshots).is_empty()
