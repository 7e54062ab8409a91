"""A database survives its machines: nothing acknowledged is lost, and each copy is back without help."""

import stat
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from ..campaign.faults import Victim
from ..campaign.servers import Server, servers_of
from .database import Running, added
from .lab import Cluster, eventually
from .writer import Failed, Writer

ETC = "/etc/postgresql/*/db"
DATA = "/var/lib/postgresql/*/db"
# WAL that no standby has to confirm.
UNCONFIRMED = """
    set synchronous_commit = local;
    insert into counter select -generate_series(1, 20000);
    delete from counter where n < 0;
"""


@pytest.fixture(scope="module")
def created(debian: Cluster) -> Iterator[Running]:
    with added(debian, "--role=reader", "--setting=work_mem=8MB", "--locale=sv_SE.UTF-8") as database:
        yield database


@pytest.fixture(scope="module")
def first_primary(created: Running) -> tuple[str, str]:
    """The node and the timeline of the primary, before any test has moved it."""
    primary = roles(created)[0]
    return primary.name, sql(primary, "select timeline_id from pg_control_checkpoint()")


@pytest.fixture
def db(created: Running, first_primary: tuple[str, str]) -> Running:
    """The database, when every server is current."""
    created.await_whole()
    return created


def cut(db: Running, *nodes: str) -> None:
    for node in nodes:
        assert Victim(db.cluster.id, node, ()).cut_power()


def switch_on(db: Running, *nodes: str) -> None:
    for node in nodes:
        victim = Victim(db.cluster.id, node, ())
        if not victim.runs():
            victim.switch_on()


def roles(db: Running) -> list[Server]:
    """The servers, the primary first."""
    db.await_whole()
    primary = db.primary
    return sorted(servers_of(db), key=lambda server: server.name != primary)


def sql(server: Server, statements: str) -> str:
    """Run SQL as the superuser."""
    done = server.machine.sudo(
        "cd /; runuser -u postgres -- psql -XAtq -v ON_ERROR_STOP=1 db", statements.encode()
    )
    assert done.exit == 0, done
    return done.out.strip()


def await_rows(db: Running, writer: Writer) -> None:
    """Wait until every server has all acknowledged rows."""
    servers = roles(db)
    expected = set(map(str, writer.acknowledged))

    def complete() -> bool:
        return all(
            expected <= set(server.query("select n from counter", patience=10) or ()) for server in servers
        )

    eventually(complete, within=20, what="every server has every acknowledged row")


@contextmanager
def writing(db: Running) -> Iterator[Writer]:
    """Write during the block.  Afterwards writes must resume, and none may be lost on any node."""
    with Writer(db.url) as writer:
        writer.await_more(after=0, within=10)
        yield writer
        writer.await_more(after=time.time(), within=30)
    await_rows(db, writer)


@contextmanager
def filtered(server: Server, rule: str) -> Iterator[None]:
    assert server.filter(rule)
    try:
        yield
    finally:
        server.repair()


def patronictl(server: Server, arguments: str) -> str:
    return server.machine.said(f"patronictl -c {ETC}/patroni {arguments}")


def started(server: Server) -> str:
    return sql(server, "select pg_postmaster_start_time()")


def test_its_first_primary_stays(first_primary: tuple[str, str]) -> None:
    # Patroni promotes the server that it adopts, once.
    assert first_primary == ("node0", "2")


def test_it_stores_utf8_and_sorts_by_its_locale(db: Running) -> None:
    sql(roles(db)[0], "create database dumped template template0 locale 'en_US.UTF-8'; drop database dumped;")
    for server in roles(db):
        assert server.query("select length('ä') = 1 and 'a' < 'B' and 'z' < 'ä'", patience=10) == ["t"]


def test_clients_can_verify_its_certificate(db: Running) -> None:
    authority = db.cluster.home.path / "clusters" / db.cluster.name / "secrets/postgresql-ca.crt"
    url = f"{db.url.partition('?')[0]}?sslmode=verify-full&sslrootcert={authority}"
    assert Writer(url).query("select 1", patience=10) == ["1"]


@pytest.mark.parametrize("place", ["12379/version", "12380/version", "25432/config"])
def test_etcd_and_patroni_require_a_certificate_that_services_cannot_read(db: Running, place: str) -> None:
    node = db.cluster.machine(0)
    folder = node.said(f"echo {ETC}")

    def answers(user: str, certificate: str) -> bool:
        program = [
            "import ssl, urllib.request",
            f"context = ssl.create_default_context(cafile='{folder}/ca.crt')",
            f"context.load_cert_chain('{certificate}')" if certificate else "",
            f"urllib.request.urlopen('https://localhost:{place}', context=context)",
        ]
        return node.sudo(f"runuser -u {user} -- env -i python3", "\n".join(program).encode()).exit == 0

    assert answers("root", f"{folder}/node.pem")
    for certificate in ("", f"{folder}/node.pem", "/etc/sirikata-cluster/etcd/node.pem"):
        assert not answers("sirikata", certificate)


def test_it_has_what_was_asked_for(db: Running) -> None:
    writer = Writer(db.url)
    assert writer.query("show work_mem") == ["8MB"]
    assert writer.query("select rolname from pg_roles where rolname in ('db', 'reader') order by 1") == [
        "db",
        "reader",
    ]
    again = db.cluster.ok("postgresql.add", "db", "--database=more").out
    assert "postgresql://more:" in again
    assert "postgresql://db:" not in again
    assert Writer(db.url).query("select datname from pg_database where datname = 'more'") == ["more"]
    assert "is up: no changes" in db.cluster.ok("up").err


def test_its_passwords_are_in_private_files_only(db: Running) -> None:
    password = db.url.partition("@")[0].rpartition(":")[2]
    found = [path for path in Path(db.cluster.home.path).rglob("*") if path.is_file()]
    with_it = [path for path in found if password in path.read_text(errors="replace")]
    assert [stat.S_IMODE(path.stat().st_mode) for path in with_it] == [0o600]
    for index in range(3):
        look = f"grep -rlF -e {password} /etc /var/log /var/lib/postgresql /run/log; true"
        assert db.cluster.machine(index).said(look) == ""


def test_a_standby_takes_over_from_a_primary_without_power(db: Running) -> None:
    before = db.primary
    with Writer(db.url) as writer:
        writer.await_more(after=0, within=10)
        cut(db, before)
        writer.await_more(after=time.time(), within=30)
        db.await_whole()
    assert db.primary != before
    assert writer.lost() == set()
    logs = [server.machine.said("journalctl -t patroni-monitor") for server in roles(db)]
    assert f"revoked the lease of {before}" in "".join(logs)


def test_the_loss_of_a_standby_delays_commits_only_until_it_is_noticed(db: Running) -> None:
    standby = next(copy["node"] for copy in db.status()["copies"] if copy["state"] == "streaming")
    with Writer(db.url) as writer:
        writer.await_more(after=0, within=10)
        cut(db, standby)
        time.sleep(5)
        db.await_whole()
    assert writer.lost() == set()
    assert writer.silence() < 20


def test_it_comes_back_when_all_machines_lost_their_power(db: Running) -> None:
    everyone = [copy["node"] for copy in db.status()["copies"]]
    with Writer(db.url) as writer:
        writer.await_more(after=0, within=10)
        cut(db, *everyone)
        time.sleep(1)
        switch_on(db, *everyone)
        db.await_whole(within=120)
        writer.await_more(after=time.time(), within=30)
    assert writer.lost() == set()


def test_nobody_succeeds_a_new_primary_that_no_standby_has_followed(db: Running) -> None:
    old, new, third = roles(db)
    index = new.name.removeprefix("node")
    with writing(db):
        with filtered(new, "tcp dport 5432 reject with tcp reset"):
            patronictl(old, f"switchover --force --candidate {new.name}")
            eventually(lambda: db.primary == new.name, within=20, what="the standby is promoted")
            sql(new, UNCONFIRMED)
            db.cluster.ok("cluster.nodes.power-off", index)
            eventually(lambda: "Leader" not in patronictl(old, "list"), within=40, what="its lease ends")

            refused = db.cluster.fab("postgresql.promote", "db", old.name.removeprefix("node"))
            assert (refused.exit, f"{new.name} may have writes" in refused.err) == (2, True), refused
            assert f"only {new.name} can be promoted" in db.status()["risk"]
            assert [sql(server, "select pg_is_in_recovery()") for server in (old, third)] == ["t", "t"]
        db.cluster.ok("up")
        cut(db, db.primary)


def test_a_former_primary_confirms_nothing_until_it_is_rewound(db: Running) -> None:
    old = roles(db)[0]
    folder, data = old.machine.said(f"echo {ETC} {DATA}").split()
    control = f"cd /; runuser -u postgres -- /usr/lib/postgresql/*/bin/pg_ctl -D {data} -l /dev/null"
    options = f"-c config_file={folder}/postgresql.conf -c listen_addresses= -c archive_mode=off"
    with writing(db) as writer:
        old.machine.said("crm_standby --update on && crm_resource --wait")
        try:
            writer.await_more(after=time.time(), within=30)
            new = db.primary
            [third] = [server for server in servers_of(db) if server.name not in (old.name, new)]
            old.machine.said(f"{control} -o '{options}' start")
            sql(old, UNCONFIRMED)
            source = f"postgresql://replicator@{new}?application_name={old.name}&passfile={folder}/replication.pgpass"
            options += f' -c primary_conninfo="{source}"'
            with filtered(third, "tcp sport 5432 drop"):
                eventually(
                    lambda: "Sync" not in patronictl(third, "list"), within=20, what="no standby is left"
                )
                old.machine.said(f"{control} stop && install -o postgres /dev/null {data}/standby.signal")
                old.machine.said(f"{control} -o '{options}' start")
                with pytest.raises(Failed, match="no answer"):
                    writer.query(
                        "insert into counter values (0); delete from counter where n = 0", patience=8
                    )
        finally:
            old.machine.said(f"{control} stop; crm_standby --delete")


@pytest.mark.parametrize("program", ["postgres", "patroni"])
def test_writes_resume_if_a_process_of_the_primary_freezes(db: Running, program: str) -> None:
    primary = roles(db)[0]
    with writing(db):
        frozen = set(primary.processes(program))
        assert primary.signal("STOP", program)
        seconds = eventually(
            lambda: frozen.isdisjoint(primary.processes(program)), within=40, what="it is killed"
        )
    assert seconds < 55


def test_a_busy_primary_stays(db: Running) -> None:
    primary = roles(db)[0]
    before = started(primary)
    # Every new connection hangs, for longer than a frozen server is tolerated.
    sql(primary, "begin; lock pg_db_role_setting; select pg_sleep(40); rollback;")
    assert (roles(db)[0], started(primary)) == (primary, before)


def test_an_archive_that_hangs_does_not_block_a_switchover(db: Running) -> None:
    primary = roles(db)[0]
    with writing(db) as writer:
        primary.machine.said("kill -STOP $(pgrep -f '^postgres: db: archiver')")
        db.cluster.ok("postgresql.switch", "db")
    assert db.primary != primary.name
    assert writer.silence() < 60


def test_a_standby_keeps_its_data_over_a_configuration_error(db: Running) -> None:
    node = roles(db)[1].machine
    node.said(f"cd {DATA} && install -o postgres /dev/null witness")
    node.said(
        f"cd {ETC} && echo 'no_such_setting = 1' >conf.d/wrong.conf && systemctl kill -s KILL"
        " sirikata-patroni@db"
    )
    failures = "journalctl -u sirikata-patroni@db | grep no_such_setting | wc -l"
    before = int(node.said(failures))
    try:
        eventually(lambda: int(node.said(failures)) > before + 5, within=30, what="it fails again and again")
    finally:
        node.said(f"rm {ETC}/conf.d/wrong.conf")
    db.await_whole()
    node.said(f"rm {DATA}/witness")


def test_a_standby_whose_wal_is_gone_is_recreated_with_its_tablespace(db: Running) -> None:
    primary, standby, _ = servers = roles(db)
    for server in servers:
        server.machine.said("install -d -o postgres /srv/space")
    sql(
        primary,
        "create tablespace space location '/srv/space'; create table far tablespace space as select 7;",
    )
    limits = "wal_keep_size=16MB", "max_slot_wal_keep_size=64MB"
    db.cluster.ok("postgresql.add", "db", *(f"--setting={limit}" for limit in limits))
    with filtered(standby, "tcp sport 5432 drop"):
        sql(primary, "insert into far values (7); select pg_switch_wal(); checkpoint;" * 9)
    db.await_whole()
    assert "re-creating this standby" in standby.machine.said("journalctl -t patroni-monitor")
    assert sql(standby, "select count(*) from far") == "10"
    db.cluster.ok(
        "postgresql.add", "db", "--setting=wal_keep_size=1GB", "--setting=max_slot_wal_keep_size=4GB"
    )


def test_a_late_alert_leaves_the_primary_alone(db: Running) -> None:
    primary, standby, _ = roles(db)
    revoked = "journalctl -t patroni-monitor | grep revoked | wc -l"
    before = standby.machine.said(revoked)
    booted = primary.machine.said("stat -c %Y /run/systemd/container")
    event = f"CRM_alert_kind=fencing CRM_alert_rc=0 CRM_alert_node={primary.name}"
    alert = "/usr/local/lib/sirikata-cluster/patroni-alert"
    with writing(db):
        standby.machine.said(f"{event} CRM_alert_timestamp_epoch={booted} {alert}")
    assert standby.machine.said(revoked) == before

    # Even an alert that is false loses nothing.
    with writing(db):
        standby.machine.said(f"{event} CRM_alert_timestamp_epoch=$(date +%s) {alert}")
        eventually(lambda: standby.machine.said(revoked) != before, within=10, what="the lease is revoked")


def test_it_runs_on_without_etcd_which_up_repairs(db: Running) -> None:
    primary, standby, _ = servers = roles(db)
    before = started(primary)
    with writing(db) as writer:
        for server in servers:
            server.machine.said("systemctl stop sirikata-etcd")
        standby.machine.said("rm -r /var/lib/sirikata-etcd/member")
        writer.await_more(after=time.time() + 35, within=40)  # longer than the lease
        assert f"{db.cluster.name}: start etcd" in db.cluster.ok("up").err
    assert started(primary) == before


def test_writes_resume_when_a_daemon_of_pacemaker_restarts(db: Running) -> None:
    primary = roles(db)[0]
    with writing(db):
        assert primary.victim.signal("KILL", "pacemaker-attrd")
        db.cluster.await_online()


def test_maintenance_pauses_patroni(db: Running) -> None:
    primary, standby, _ = roles(db)
    db.cluster.ok("cluster.maintenance", "on")
    assert "Maintenance mode: on" in patronictl(primary, "list")
    db.cluster.ok("cluster.maintenance", "off")
    assert "Maintenance mode" not in patronictl(primary, "list")

    node = f"--node={standby.name.removeprefix('node')}"
    db.cluster.ok("cluster.maintenance", "on", node)
    eventually(lambda: "nofailover" in patronictl(primary, "list"), within=10, what="it cannot be elected")
    db.cluster.ok("cluster.maintenance", "off", node)
    eventually(lambda: "nofailover" not in patronictl(primary, "list"), within=10, what="it can be elected")


def test_a_roll_switches_over_first(db: Running) -> None:
    index = roles(db)[0].name.removeprefix("node")
    with writing(db):
        assert "the primary of db" in db.cluster.ok("cluster.roll", "--restart", f"--on={index}").err
        assert db.whole()


def test_the_clients_of_a_node_that_vanishes_lose_their_locks(db: Running) -> None:
    primary, lost, _ = roles(db)
    lost.machine.said(f"systemd-run psql '{db.url}' -c 'select pg_advisory_lock(1)' -c '\\! sleep infinity'")
    locks = "select count(*) from pg_locks where locktype = 'advisory'"
    eventually(lambda: sql(primary, locks) == "1", within=10, what="a client holds a lock")

    # Like a real machine without power, it cannot close its connections when it is fenced.
    assert lost.victim.link("down")
    try:
        eventually(lambda: sql(primary, locks) == "0", within=15, what="the lock is free")
    finally:
        lost.victim.cut_power()
        lost.victim.link("up")
        db.cluster.ok("up")


def test_a_creation_that_fails_leaves_nothing(db: Running) -> None:
    server = roles(db)[1]
    with filtered(server, "tcp dport 25433 reject"):
        blocked = db.cluster.fab("postgresql.add", "two", "--port=5433")
    assert f"cannot reach {server.name} on TCP port 25433" in blocked.err, blocked
    unknown = db.cluster.fab("postgresql.add", "two", "--port=5433", "--locale=xx_XX.UTF-8")
    assert "no locale xx_XX.UTF-8" in unknown.err, unknown
    assert "no database 'two'" in db.cluster.fab("postgresql.status", "two").err


def test_a_second_one_needs_a_port_of_its_own(db: Running) -> None:
    done = db.cluster.fab("postgresql.add", "two")
    assert (done.exit, done.err) == (2, "error: two: --port 5432 belongs to db: choose another port\n")


def test_no_command_deletes_the_last_copies(db: Running) -> None:
    for words in (["down"], ["postgresql.remove", "db"], ["cluster.nodes.remove", "1"]):
        done = db.cluster.fab(*words)
        assert done.exit == 2, done
        assert "data" in done.err, done
    assert db.whole()
