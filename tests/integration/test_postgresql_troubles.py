"""Quiet troubles of a database: status names each one truly, and no command makes it worse."""

import json
import time
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from ..campaign.servers import Server
from .database import Running, added, archive_queue_limit
from .lab import Cluster, eventually
from .test_postgresql import DATA, roles, sql, started, writing

# Writes versions of one key until etcd refuses them.
FILL_ETCD = b"""
import base64, http.client, json, ssl
context = ssl.create_default_context(cafile="/etc/sirikata-cluster/etcd/ca.crt")
context.load_cert_chain("/etc/sirikata-cluster/etcd/node.pem")
connection = http.client.HTTPSConnection("localhost:12379", context=context)
pair = json.dumps({"key": "YQ==", "value": base64.b64encode(bytes(500_000)).decode()})
for _ in range(200):
    connection.request("POST", "/v3/kv/put", pair)
    if b"space exceeded" in connection.getresponse().read():
        raise SystemExit(0)
raise SystemExit("etcd takes everything")
"""
# Leaves etcd as it is after the node in the argument has become the primary, and has lost its lease.
DEPOSE = b"""
import base64, http.client, json, ssl, sys
context = ssl.create_default_context(cafile="/etc/sirikata-cluster/etcd/ca.crt")
context.load_cert_chain("/etc/sirikata-cluster/etcd/node.pem")
connection = http.client.HTTPSConnection("localhost:12379", context=context)
encode = lambda text: base64.b64encode(text.encode()).decode()
sync = {"key": encode("/sirikata/db/sync"), "value": encode(json.dumps({"leader": sys.argv[1]}))}
changes = [{"request_put": sync}, {"request_delete_range": {"key": encode("/sirikata/db/leader")}}]
connection.request("POST", "/v3/kv/txn", json.dumps({"success": changes}))
assert connection.getresponse().status == 200
"""
ETCD_QUOTA = "/run/systemd/system/sirikata-etcd.service.d/quota.conf"


@pytest.fixture(scope="module")
def db(trixie: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Running]:
    with added(trixie) as database:
        trixie.ok("postgresql.backup", "db", f"--to={tmp_path_factory.mktemp('shared')}/backups")
        yield database


def index(server: Server) -> str:
    return server.name.removeprefix("node")


def problems(db: Running) -> str:
    """What `cluster.status --check` says, which must fail."""
    checked = db.cluster.fab("cluster.status", "--check")
    assert checked.exit == 1, checked
    return " ".join((checked.out + checked.err).split())


def dangers(server: Server) -> list[str]:
    """The kinds of alerts that a node would raise."""
    report = server.machine.said("/usr/lib/sirikata-cluster/launch events.probes")
    return [danger["kind"] for danger in json.loads(report)]


@contextmanager
def undone(server: Server, script: str, undo: str) -> Iterator[None]:
    server.machine.said(script)
    try:
        yield
    finally:
        server.machine.said(undo)


def test_a_primary_that_has_missed_its_successor_takes_no_free_leader_key(db: Running) -> None:
    primary, successor, _ = roles(db)
    assert successor.machine.sudo(f"python3 - {successor.name}", DEPOSE).exit == 0

    eventually(lambda: db.status()["primary"] == successor.name, within=30, what="the successor leads")
    assert "not taking the leader key" in primary.machine.said("journalctl -q -u sirikata-patroni@db")
    db.cluster.ok("up")


def test_up_repairs_an_etcd_that_has_run_out_of_space(db: Running) -> None:
    primary, standby, _ = roles(db)
    before = started(primary)
    restart = "systemctl daemon-reload && systemctl restart sirikata-etcd"
    unit = "[Service]\nEnvironment=ETCD_QUOTA_BACKEND_BYTES=20000000"
    quota = f"echo '{unit}' | install -D /dev/stdin {ETCD_QUOTA}"
    with writing(db), undone(standby, f"{quota} && {restart}", f"rm {ETCD_QUOTA} && {restart}"):
        eventually(
            lambda: standby.machine.sudo("python3", FILL_ETCD).exit == 0, within=20, what="etcd is full"
        )

        status = db.status()
        assert status["risk"].startswith("there is no failover")
        assert "database space exceeded" in status["warnings"][0]
        assert "db cannot fail over" in problems(db)
        assert db.cluster.fab("postgresql.switch", "db").exit == 2

        assert "compact and defragment etcd" in db.cluster.ok("up").err
        assert db.status()["warnings"] == []
    assert started(primary) == before


def test_a_member_of_etcd_without_data_is_named_and_joins_again(db: Running) -> None:
    standby = roles(db)[1]
    standby.machine.said("systemctl stop sirikata-etcd && rm -r /var/lib/sirikata-etcd/member")
    # etcd often has a disk of its own.
    standby.machine.said("mount --bind /var/lib/sirikata-etcd /var/lib/sirikata-etcd")

    status = db.status()
    assert "until etcd is repaired" in status["risk"]
    assert f"etcd has no data on {standby.name}" in status["warnings"][0]
    assert f"etcd on {standby.name} has no data" in problems(db)
    assert f"{standby.name}: join etcd" in db.cluster.ok("up").err
    assert dangers(standby) == []


def test_nothing_replaces_a_primary_while_the_replication_login_fails(db: Running) -> None:
    primary = roles(db)[0]
    before = started(primary)
    with writing(db):
        sql(primary, "alter role replicator password 'another'")
        try:
            for words in (
                ["postgresql.switch", "db"],
                ["cluster.nodes.standby", index(primary)],
                ["cluster.nodes.replace", index(primary)],
                ["cluster.roll", "--restart"],
            ):
                refused = db.cluster.fab(*words)
                assert refused.exit != 0, refused
                assert "postgresql.rotate-password" in refused.err, refused
        finally:
            db.cluster.ok("postgresql.rotate-password", "db")
    assert started(primary) == before


def test_up_fails_while_the_database_is_read_only(db: Running) -> None:
    primary = roles(db)[0]
    sql(primary, "alter role replicator password 'another'")
    try:
        sql(primary, "select pg_terminate_backend(pid) from pg_stat_replication")
        failed = db.cluster.fab("up")
        assert (failed.exit, "db is read-only" in failed.err) == (1, True), failed
        assert "postgresql.rotate-password" in failed.err
    finally:
        db.cluster.ok("postgresql.rotate-password", "db")
    assert db.status()["state"] == "running"


def test_the_last_standby_stays_in_service(db: Running) -> None:
    _, first, last = roles(db)
    db.cluster.ok("cluster.nodes.standby", index(first))
    try:
        refused = db.cluster.fab("cluster.nodes.standby", index(last))
        assert (refused.exit, "no standby would confirm" in refused.err) == (2, True), refused
    finally:
        db.cluster.ok("cluster.nodes.standby", index(first), "--off")


def test_wal_that_waits_is_reported_while_the_first_attempt_still_hangs(db: Running) -> None:
    primary = roles(db)[0]
    archiver = "$(pgrep -f '^postgres: db: archiver')"
    with undone(primary, f"kill -STOP {archiver}", f"kill -CONT {archiver}"):
        sql(primary, "select pg_logical_emit_message(true, '', ''); select pg_switch_wal();")
        primary.machine.said(f"touch -c --date=-2min {DATA}/pg_wal/archive_status/*.ready")
        assert db.status()["behind"]
        assert dangers(primary) == ["archive"]
    eventually(lambda: not db.status()["behind"], within=10, what="the WAL is archived")


def test_dropped_wal_is_a_problem_until_the_next_backup(db: Running) -> None:
    primary = roles(db)[0]

    def archive_a_segment() -> None:
        sql(primary, "select pg_logical_emit_message(true, '', '')")
        name = sql(primary, "select pg_walfile_name(pg_switch_wal())")
        archived = f"select last_archived_wal >= '{name}' from pg_stat_archiver"
        eventually(lambda: sql(primary, archived) == "t", within=10, what="pgBackRest reports success")

    with archive_queue_limit([primary.machine], "1MiB"):
        archive_a_segment()
        assert dangers(primary) == ["gap"]
    archive_a_segment()
    assert "the backups of db lack the WAL segment" in problems(db)
    db.cluster.ok("postgresql.backup", "db")
    assert dangers(primary) == []


def test_the_limits_for_applications_do_not_end_our_sessions(db: Running) -> None:
    primary = roles(db)[0]
    limits = ("idle_session_timeout", "statement_timeout", "transaction_timeout")
    sql(primary, "".join(f"alter role postgres set {name} = '3ms';" for name in limits))
    try:
        db.cluster.ok("postgresql.backup", "db")
        db.cluster.ok("postgresql.check-backup", "db")
        assert db.whole()
    finally:
        options = " ".join(f"-c {name}=0" for name in limits)
        reset = "psql -c 'alter role postgres reset all'"
        primary.machine.said(f"cd /; PGOPTIONS='{options}' runuser -u postgres -- {reset}")


def test_a_frozen_primary_is_not_taken_for_a_stopped_one(db: Running) -> None:
    primary = roles(db)[0]
    postmaster = f"$(head -n 1 {DATA}/postmaster.pid)"
    monitor = "systemctl kill sirikata-patroni-monitor@db --signal"
    # The monitor would end this state after 25 s, which a busy host may need for the commands.
    with undone(
        primary, f"{monitor}=STOP; kill -STOP {postmaster}", f"kill -CONT {postmaster}; {monitor}=CONT"
    ):
        status = db.status()
    assert status["state"] == "not responding"
    assert {copy["state"] for copy in status["copies"]} == {"not responding", "connected"}
    assert f"Patroni considers {primary.name} the primary" in status["risk"]
    assert "promote" not in status["risk"]


def test_an_extension_that_a_node_lacks_is_named(db: Running) -> None:
    primary, standby, _ = roles(db)
    folder = standby.machine.said("echo /usr/share/postgresql/*/extension")
    sql(primary, "create extension hstore")
    with undone(standby, f"mv {folder}/hstore.control /root", f"mv /root/hstore.control {folder}"):
        warning = f"db uses the extension hstore, which is not installed on {standby.name}"
        assert warning in db.status()["warnings"][0]
        assert warning in db.cluster.ok("up").err
        assert f"{standby.name} lacks extensions that db uses: hstore" in problems(db)
    sql(primary, "drop extension hstore")


def test_a_patroni_that_ignores_the_replaced_method_does_not_start(db: Running) -> None:
    standby = roles(db)[1]
    source = "/usr/lib/python3/dist-packages/patroni/postgresql/config.py"
    bypass = """s/f.write_param(name, value)/f.writeline(f"{name} = {value!r}")/"""
    restart = "systemctl kill --signal=KILL sirikata-patroni@db"

    def is_named() -> bool:
        return any("may let any connection confirm" in copy["error"] for copy in db.status()["copies"])

    with undone(standby, f"sed -i.kept '{bypass}' {source} && {restart}", f"mv {source}.kept {source}"):
        eventually(is_named, within=20, what="the status says why it does not start")
    db.await_whole()


def test_pacemaker_leaves_a_slow_restart_of_patroni_alone(db: Running) -> None:
    standby = roles(db)[1]
    drop_in = "/run/systemd/system/sirikata-patroni@db.service.d"
    ordering = f"mkdir -p {drop_in}; printf '[Unit]\\nAfter=slow.service\\n' >{drop_in}/slow.conf"
    with undone(standby, f"{ordering}; systemctl daemon-reload", f"rm -r {drop_in}; systemctl daemon-reload"):
        # The start waits for this unit, for two intervals of Pacemaker's monitor.
        standby.machine.said("systemd-run --no-block --unit=slow --service-type=oneshot sleep 25")
        began = time.time()
        standby.machine.said("systemctl try-restart sirikata-patroni@db")
    assert "not running" not in standby.machine.said(f"journalctl -q --since=@{began:.0f} -u pacemaker")
    db.await_whole()


def test_a_version_of_patroni_that_was_not_tested_is_named(db: Running) -> None:
    standby = roles(db)[1]
    source = "/usr/lib/python3/dist-packages/patroni/version.py"
    with undone(standby, f"sed -i.kept s/4.0.7/4.0.99/ {source}", f"mv {source}.kept {source}"):
        assert f"Patroni 4.0.99 on {standby.name} was not tested" in db.status()["warnings"][0]


def test_the_address_returns_when_pacemaker_forgets_the_promotion_score(db: Running) -> None:
    primary = roles(db)[0]
    score = f"crm_attribute --promotion=db --node={primary.name} --lifetime=reboot"
    with writing(db) as writer:
        primary.machine.said(f"{score} --delete")
        writer.await_more(after=time.time() + 5, within=10)
    assert "10000" in primary.machine.said(f"{score} --query")
    assert "master-db" not in primary.machine.said("cibadmin --query --scope nodes")


def test_a_database_on_a_mount_point_is_removed(db: Running) -> None:
    server = roles(db)[1]
    data = server.machine.said(f"echo {DATA}").removesuffix("db") + "mounted"
    mount = f"install -d -m 700 -o postgres {data} && mount --bind {data} {data}"
    with undone(server, mount, f"umount {data} && rmdir {data}"):
        db.cluster.ok("postgresql.add", "mounted", "--port=5433")
        db.cluster.ok("postgresql.remove", "mounted", "--delete-data")
        assert server.machine.said(f"ls -A {data}") == ""
