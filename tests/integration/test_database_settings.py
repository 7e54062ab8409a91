"""Settings of a database are applied or refused, and its status says what is true."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests import pages
from tests.paths import ROOT

from .database import Running, added
from .lab import Cluster, Done, Machine, eventually, type_in
from .writer import Writer

DATA = "/var/lib/postgresql/17/db"
ETC = "/etc/postgresql/17/db"
PSQL = "cd / && runuser -u postgres -- psql -XAtq -v ON_ERROR_STOP=1"


@pytest.fixture(scope="module")
def db(trixie: Cluster) -> Iterator[Running]:
    with added(trixie) as database:
        yield database


def sql(machine: Machine, statements: str, options: str = "") -> str:
    done = machine.sudo(f"{PSQL} {options}", stdin=statements.encode())
    assert done.exit == 0, done
    return done.out.strip()


def everywhere(db: Running, statements: str, options: str = "") -> set[str]:
    return {sql(db.cluster.machine(index), statements, options) for index in range(3)}


def standby(db: Running) -> Machine:
    return db.cluster.machine("node1" if db.primary == "node2" else "node2")


def apply(db: Running, folder: Path, text: str) -> Done:
    (folder / "db.yaml").write_text(text)
    return db.cluster.fab("service.apply", str(folder / "db.yaml"), "--keep")


def test_its_memory_fits_a_local_machine(db: Running) -> None:
    assert everywhere(db, "show shared_buffers") == {"128MB"}


def test_harmful_settings_are_refused_with_their_lines_and_not_saved(db: Running, tmp_path: Path) -> None:
    spec = db.cluster.home.path / "clusters" / db.cluster.name / "spec.json"
    before = spec.read_text()

    (tmp_path / "t.conf").write_text("work_mem = 64 MB\nfsync = off\n")
    done = db.cluster.fab("postgresql.add", "db", f"--conf={tmp_path}", "--setting=synchronous_commit=OFF")
    assert done.exit == 2, done
    assert all(place in done.err for place in ("t.conf:1:", "t.conf:2:", "synchronous_commit=OFF")), done

    (tmp_path / "t.conf").write_text("jit = off\nshared_preload_libraries = absent\n")
    done = db.cluster.fab("postgresql.add", "db", f"--conf={tmp_path}", "--setting=worker_mem=8MB")
    assert done.exit == 2, done
    assert all(place in done.err for place in ("t.conf:2:", "worker_mem=8MB")), done

    done = apply(db, tmp_path, "db:\n  postgresql:\n    settings: {shared_buffer: 256MB}\n")
    assert (done.exit, "db.yaml:3:" in done.err) == (2, True), done
    assert spec.read_text() == before


def test_a_declared_extension_is_created_in_the_database_or_refused(db: Running) -> None:
    refused = db.cluster.fab("postgresql.add", "db", "--extension=postgis", "--extension=hstore")
    assert (refused.exit, "postgis is not installed on node0" in refused.err) == (2, True), refused
    assert db.cluster.spec()["databases"][0]["extensions"] == []

    created = "select extname from pg_extension where extname <> 'plpgsql'"
    db.cluster.ok("postgresql.add", "db", "--extension=pg_stat_statements")
    assert Writer(db.url).query(created, patience=10) == ["pg_stat_statements"]

    sql(db.cluster.machine(db.primary), "drop extension pg_stat_statements", "db")
    assert "create its extensions" in db.cluster.ok("up").err
    db.cluster.ok("postgresql.add", "db", "--unset=pg_stat_statements")
    assert Writer(db.url).query(created, patience=10) == ["pg_stat_statements"]


def test_up_creates_the_database_and_the_role_that_a_killed_command_has_only_saved(db: Running) -> None:
    names = "select rolname from pg_roles union all select datname from pg_database"
    primary = db.cluster.machine(db.primary)
    command = db.cluster.home.start(
        "postgresql.add", db.cluster.name, "db", "--database=late", "--role=reader"
    )
    eventually(
        lambda: "late" in db.cluster.spec()["databases"][0]["databases"], within=30, what="it is saved"
    )
    command.kill()
    command.communicate()
    assert "late" not in sql(primary, names).split()

    repair = db.cluster.ok("up")
    found = sql(primary, names).split()
    assert (found.count("late"), found.count("reader")) == (2, 1), repair
    assert "create its roles and databases" in repair.err
    assert "no changes" in db.cluster.ok("up").err


def test_settings_are_applied_lowered_and_removed(db: Running, tmp_path: Path) -> None:
    (tmp_path / "t.conf").write_text("wal_keep_size = 5GB\n")
    settings = [
        "--setting=TimeZone=Asia/Tokyo",
        "--setting=wal_level=logical",
        "--setting=max_connections=50",
    ]
    db.cluster.ok("postgresql.add", "db", f"--conf={tmp_path}", *settings)
    assert {"max_connections", "wal_level"} <= set(db.status()["restart"])
    db.cluster.ok("postgresql.restart", "db")
    assert everywhere(db, "show wal_level; show max_connections") == {"logical\n50"}
    show = "show timezone; show wal_keep_size"
    assert everywhere(db, show) == {"Asia/Tokyo\n5GB"}
    assert db.status()["restart"] == []

    db.cluster.ok("postgresql.add", "db", "--unset=TimeZone", "--unset=t.conf")
    eventually(lambda: everywhere(db, show) == {"Etc/UTC\n1GB"}, within=10, what="the defaults are back")


def test_status_claims_durability_only_while_the_settings_give_it(db: Running) -> None:
    primary = db.cluster.machine(db.primary)
    assert "not allowed" in primary.sudo(PSQL, stdin=b"alter system set fsync = off").err

    primary.said(f"echo 'synchronous_commit = off' >>{DATA}/postgresql.auto.conf")
    sql(primary, "select pg_reload_conf(); alter role db set synchronous_commit = local")
    risk = db.status()["risk"]
    primary.said(f"sed -i /synchronous_commit/d {DATA}/postgresql.auto.conf")
    sql(primary, "select pg_reload_conf(); alter role db reset all")
    assert f"can be lost: synchronous_commit is off on {primary.name}" in risk
    assert "role db" in risk
    assert db.status()["risk"].endswith("nothing acknowledged is lost")


def test_status_notices_a_changed_replication_password_and_a_task_repairs_it(db: Running) -> None:
    sql(db.cluster.machine(db.primary), "alter role replicator password 'by hand'")
    assert "postgresql.rotate-password" in " ".join(db.status()["warnings"])
    db.cluster.ok("postgresql.rotate-password", "db")
    assert "login" not in " ".join(db.status()["warnings"])
    db.cluster.ok("postgresql.switch", "db")
    Writer(db.url).query("create table rotated ()", patience=30)
    db.await_whole()


def test_status_shows_replay_lag_a_full_disk_and_why_a_server_is_down(db: Running) -> None:
    node = standby(db)
    index = int(node.name.removeprefix("node"))
    replayer = sql(node, "select pid from pg_stat_activity where backend_type = 'startup'")
    node.said(f"kill -STOP {replayer}")
    try:
        Writer(db.url).query("create table unseen as select generate_series(1, 1000)", patience=30)
        lag = db.status()["copies"][index]["replay"]
    finally:
        node.said(f"kill -CONT {replayer}")
    assert lag > 10_000

    node.said(f"echo 'work_mem = 64 MB' >{ETC}/conf.d/typo.conf")
    try:
        assert "typo.conf:1" in " ".join(db.status()["warnings"])
        node.said(f"kill -INT $(head -n 1 {DATA}/postmaster.pid)")
        eventually(
            lambda: "typo.conf" in db.status()["copies"][index]["error"], within=30, what="it says why"
        )
        assert "typo.conf" in db.cluster.ok("service.logs", "db", "--lines=500").out
    finally:
        node.said(f"rm {ETC}/conf.d/typo.conf")
    db.await_whole()

    # A small disk for a part of the data, since machines share the disk of this host.
    small = f"{DATA}/pg_snapshots"
    node.said(f"mount -t tmpfs -o size=64k tmpfs {small} && fallocate -l 64k {small}/filler")
    status = db.status()
    node.said(f"umount {small}")
    assert status["copies"][index]["free"] == 0
    assert f"the disk of {node.name} is 100% full" in " ".join(status["warnings"])


def test_every_server_admits_the_subnets_of_all_nodes(db: Running) -> None:
    address = db.cluster.status()["nodes"][2]["address"]
    other_subnet = f"{address}/28 dev $(ip -o address show to {address} | awk 'NR == 1 {{ print $2 }}')"
    db.cluster.machine(2).said(f"ip address add {other_subnet}")
    try:
        db.cluster.ok("postgresql.add", "db")
    finally:
        db.cluster.machine(2).said(f"ip address del {other_subnet}")
    masks = "select netmask from pg_hba_file_rules where user_name = '{all}' and netmask <> '' order by 1"
    assert everywhere(db, masks) == {"255.255.255.0\n255.255.255.240"}


def test_the_manual_converts_a_database_from_sql_ascii(db: Running) -> None:
    primary = db.cluster.machine(db.primary)
    sql(primary, "drop database db (force)")
    sql(primary, "create database db owner db template template0 encoding SQL_ASCII locale 'C'")
    sql(primary, "set role db; create table words as select 'ä' as word", "db")
    assert Writer(db.url).query("select length(word) from words", patience=30) == ["2"]
    assert "SQL_ASCII" in " ".join(db.status()["warnings"])

    place = f"{db.cluster.name} {primary.name.removeprefix('node')}"
    for example in pages.examples((ROOT / "docs/reference/old-databases.md").read_text()):
        if "SQL_ASCII" in example.heading:
            done = type_in(db.cluster.home, example.text.replace("demo 0", place))
            assert done.exit == 0, done
    assert Writer(db.url).query("select length(word) from words", patience=30) == ["1"]
    assert "SQL_ASCII" not in " ".join(db.status()["warnings"])


@pytest.mark.last
def test_a_file_changes_port_and_clients_and_starts_a_service_after_it(db: Running, tmp_path: Path) -> None:
    clients = "select count(*) from pg_hba_file_rules where address = '10.0.0.0'"
    db.cluster.ok("postgresql.add", "db", "--client=10.0.0.0/8")
    assert everywhere(db, clients) == {"1"}

    app = "app:\n  command: /bin/sleep infinity\n  after: db\n  with: db\n"
    done = apply(db, tmp_path, f"db:\n  postgresql: {{port: 5433}}\n{app}")
    assert done.exit == 0, done
    assert everywhere(db, clients, "--port=5433") == {"0"}
    assert Writer(db.url.replace(":5432", ":5433")).query("show port", patience=30) == ["5433"]
    assert db.cluster.runs_on("app") == [db.primary]
    db.cluster.ok("service.remove", "app")
