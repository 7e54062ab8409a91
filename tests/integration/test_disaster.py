"""One line backs a cluster up to a real S3 server, and one command makes another cluster from that."""

import json
import os
import shlex
import signal
from collections.abc import Iterator
from contextlib import nullcontext
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

import pytest

from fabfile.core.backups import places
from fabfile.effects import certificates
from fabfile.node.actions import Failure
from fabfile.node.backups import restic as node_restic

from .lab import Cluster, Home, eventually
from .minio import BUCKET, PORT, Minio, minio
from .rig import rig
from .shop import Shop, shop
from .web import Site, own_authority

pytestmark = pytest.mark.timeout(2400)  # the first test also creates the cluster

HOSTS = ("one", "two", "three")
FOREIGN_KEY = {"AWS_ACCESS_KEY_ID": "of-the-uploads", "AWS_SECRET_ACCESS_KEY": "another-secret"}
AWS_NAMES = {"access-key": "AWS_ACCESS_KEY_ID", "secret-key": "AWS_SECRET_ACCESS_KEY"}
RENEWED = "acme-00000000-old.example.org.pem"
EARLY = [*["early-data"] * 3, "first-token"]
LATE = [*["early-data", "later-data"] * 3, "second-token"]


@dataclass
class Origin:
    """The cluster that has made the backups.  It had the EARLY data at `moment`, and has the LATE data."""

    shop: Shop
    moment: datetime


@pytest.fixture(scope="module")
def s3(real_machines: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Minio]:
    with minio(tmp_path_factory.mktemp("s3") / "minio") as server:
        yield server


@pytest.fixture(scope="module")
def origin(home: Home, suite: str, s3: Minio, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Origin]:
    made = shop(home, tmp_path_factory.mktemp("disaster"), suite=suite, backup=s3.backup)
    made.document["alerts"] = {"log": {"command": "/usr/bin/logger", "secrets": ["PAGER_TOKEN"]}}
    made.document["certificates"] = ["BOUGHT"]
    bought = certificates.issue(certificates.authority("a seller"), ["other.example.org"], client=False)
    secrets = {"TOKEN": "first-token", "PAGER_TOKEN": "pager-token", "BOUGHT": bought.decode()}
    print(made.up(home=Home(home.path, s3.environment | secrets)))
    made.write("early-data")
    made.back_up()
    moment = datetime.now(UTC)

    made.write("later-data")
    Home(home.path, {"TOKEN": "second-token"}).ok("secrets.set", made.cluster.name, "TOKEN")
    made.back_up()
    yield Origin(made, moment)
    made.cluster.ok("down", "--delete-data")


def test_nothing_can_be_read_in_the_bucket(origin: Origin, s3: Minio) -> None:
    repositories = {name.split("/")[1] for name in s3.names()}
    assert repositories == {"db", "volume.media", "redis.queue", "cluster.secrets"}
    s3.require_encrypted(*EARLY, *LATE, "PRIVATE KEY", s3.environment["BACKUP_KEY"])


def test_a_colleague_needs_no_key_and_finds_nothing_to_do(origin: Origin, tmp_path: Path) -> None:
    assert origin.shop.clone(Home(tmp_path)).steps() == []
    origin.shop.cluster.ok("cluster.status", "--check")


@pytest.mark.parametrize(
    ("variables", "edit", "sentence"),
    [
        ({"AWS_ACCESS_KEY_ID": "unknown"}, ("", ""), "Check AWS_ACCESS_KEY_ID"),
        ({"AWS_SECRET_ACCESS_KEY": "wrong-secret"}, ("", ""), "Check AWS_SECRET_ACCESS_KEY"),
        (
            {"S3_CA": certificates.public(certificates.authority("other")).decode()},
            ("", ""),
            "is not accepted",
        ),
        ({"BACKUP_KEY": "another key of some length"}, ("", ""), "encrypted with another key"),
        ({}, ("//backups", "//misspelt"), "Check the name of the bucket"),
        ({}, (":9000", ":9"), "does not answer"),
    ],
)
def test_a_mistake_gets_a_sentence_within_20_seconds(
    origin: Origin, s3: Minio, variables: dict[str, str], edit: tuple[str, str], sentence: str
) -> None:
    cluster = origin.shop.cluster
    before = cluster.spec()
    home = Home(cluster.home.path, s3.environment | variables)
    backup = s3.backup | AWS_NAMES | {"to": s3.backup["to"].replace(*edit)}
    done = origin.shop.clone(home, backup=backup).fab("up")
    assert (done.exit, sentence in done.err, done.seconds < 20) == (2, True, True), done
    assert cluster.spec() == before


def test_a_frozen_server_gets_a_sentence_within_20_seconds(origin: Origin, s3: Minio) -> None:
    assert s3.process
    s3.process.send_signal(signal.SIGSTOP)
    try:
        done = origin.shop.cluster.fab("volume.backups", "media")
    finally:
        s3.process.send_signal(signal.SIGCONT)
    assert (done.exit, "does not answer" in done.err, done.seconds < 20) == (1, True, True), done


def test_up_replaces_a_revoked_access_key_and_backs_up_what_was_missed(origin: Origin, s3: Minio) -> None:
    cluster = origin.shop.cluster
    s3.stop()
    s3.start()
    missed = Home(cluster.home.path, {"SPARE": "spare-token"}).fab("secrets.set", cluster.name, "SPARE")
    assert (missed.exit, "the secrets were not backed up" in missed.err) == (1, True), missed
    assert "the latest secrets are not backed up" in str(cluster.fab("cluster.status", "--check"))

    renewed = origin.shop.clone(Home(cluster.home.path, s3.environment), backup=s3.backup | AWS_NAMES)
    assert "try the new access key" in renewed.up().err
    origin.shop.up()
    origin.shop.sql("select txid_current()")
    origin.shop.back_up()
    cluster.ok("postgresql.check-backup", "db")
    cluster.ok("cluster.status", "--check")


def with_named_key(s3: Minio) -> tuple[dict[str, str], dict[str, str]]:
    """The value of `backup` that names its own variables, and an environment for it."""
    backup = s3.backup | {"access-key": "BUCKET_ID", "secret-key": "BUCKET_SECRET"}
    named = {
        "BUCKET_ID": s3.environment["AWS_ACCESS_KEY_ID"],
        "BUCKET_SECRET": s3.environment["AWS_SECRET_ACCESS_KEY"],
    }
    return backup, s3.environment | named | FOREIGN_KEY


def test_a_file_that_names_its_access_key_ignores_that_of_another_program(
    origin: Origin, s3: Minio, tmp_path: Path
) -> None:
    path = origin.shop.cluster.home.path
    unnamed = origin.shop.clone(Home(path, FOREIGN_KEY)).up().err
    assert "keeps its access key" in unnamed and "no changes" in unnamed

    backup, environment = with_named_key(s3)
    named = origin.shop.clone(Home(path, environment), backup=backup)
    assert "from BUCKET_ID and BUCKET_SECRET" in named.up().err

    job = named.clone(Home(tmp_path, FOREIGN_KEY))
    assert "no changes" in job.up("--yes").err
    job.cluster.ok("volume.backup", "media")
    wrong = named.clone(Home(path, environment | {"BUCKET_SECRET": "wrong-secret"}))
    require_refusal(wrong, "the variable that 'secret-key' names")
    origin.shop.up()


def test_the_hourly_backup_of_a_redis_checks_its_repository_once_a_day(origin: Origin, s3: Minio) -> None:
    def last_check() -> datetime:
        return s3.client.head_object(Bucket=BUCKET, Key="shop/redis.queue/checks.json")["LastModified"]

    checked = last_check()
    snapshots = s3.names("shop/redis.queue/snapshots/")
    for node in origin.shop.nodes:
        origin.shop.machine(node).said("systemctl start sirikata-backups.service")
    assert s3.names("shop/redis.queue/snapshots/") - snapshots
    assert last_check() == checked or last_check().date() > checked.date()


def test_a_redis_that_has_lost_all_its_data_gets_its_last_backup(origin: Origin) -> None:
    for command in ("systemctl stop 'sirikata-redis-*'", "rm -r /var/lib/sirikata-redis/queue"):
        for node in origin.shop.nodes:
            origin.shop.machine(node).said(command)
    assert "queue: restore its last backup" in origin.shop.cluster.ok("up").err
    assert origin.shop.read() == LATE


def test_a_backup_leaves_the_lock_of_another_node_alone(origin: Origin) -> None:
    node = origin.shop.machine("node2")
    settings = json.loads(node.said("cat /etc/sirikata-cluster/volumes/settings.json"))
    variables = settings["volumes"]["media"]["variables"]
    restic = shlex.join(["env", *map("=".join, variables.items()), "restic", "--no-cache"])
    node.sudo("cat >/run/slow-backup", f"sleep 600 | {restic} backup --stdin".encode())
    node.said("systemd-run --unit=slow-backup --property=KillSignal=KILL sh /run/slow-backup")
    try:
        eventually(lambda: node.said(f"{restic} --no-lock list locks"), within=10, what="the lock")
        locks = node.said(f"{restic} --no-lock list locks")
        origin.shop.cluster.ok("volume.backup", "media")
        assert node.said(f"{restic} --no-lock list locks") == locks
    finally:
        node.said(f"systemctl stop slow-backup; systemctl reset-failed slow-backup; {restic} unlock")


@pytest.mark.parametrize(
    ("region", "is_known"), [("us-east-1", True), ("eu-central-1", True), ("mx-central-1", False)]
)
def test_a_region_that_restic_would_send_elsewhere_is_refused(
    origin: Origin, monkeypatch: pytest.MonkeyPatch, region: str, is_known: bool
) -> None:
    root = f"/run/sirikata-cluster/root/{origin.shop.cluster.id}/node0"
    monkeypatch.setattr(node_restic, "PROGRAM", root + node_restic.PROGRAM)
    repository = places.repository(f"s3://bucket?region={region}", "volume.media", "", places.Access())
    with nullcontext() if is_known else pytest.raises(Failure, match=region):
        node_restic.require_known_region(repository)


def renew_certificate(site: Shop) -> bytes:
    """Give a node a certificate as a renewal does, without a command, and let the hour pass."""
    pem = certificates.issue(certificates.authority("an ACME server"), ["old.example.org"], client=False)
    script = f"cat >/etc/sirikata-cluster/proxy/{RENEWED} && systemctl start sirikata-backups.service"
    assert site.machine("node1").sudo(script, pem).exit == 0
    return pem


def require_refusal(target: Shop, sentence: str, *options: str) -> None:
    done = target.fab("up", *options)
    assert (done.exit, sentence in done.err) == (2, True), done


def test_a_copy_under_another_name_gets_an_earlier_moment_and_only_reads(origin: Origin, s3: Minio) -> None:
    home = Home(origin.shop.cluster.home.path, s3.environment)
    require_refusal(origin.shop.clone(home), "--restore makes a new cluster", "--restore")
    copy = origin.shop.clone(home, name=f"staging-{os.getpid()}")
    assert "queue: restore it" in copy.up("--restore", "--dry").out

    guessing = Home(home.path, s3.environment | {"BACKUP_KEY": "another key of some length"})
    require_refusal(copy.clone(guessing), "have another key", "--restore")
    require_refusal(copy, "there is no backup from before", "--restore", "--time=2020-01-01")
    renamed = copy.document["services"] | {"new": {"postgresql": {"port": 5433}}}
    require_refusal(copy.clone(home, services=renamed), "To create it empty, add --delete-data", "--restore")
    unaware = copy.clone(Home(home.path, s3.environment | {"TOKEN": "new"}), alerts={}, certificates=[])
    require_refusal(unaware, "add --restore", "--yes")
    assert not copy.cluster.spec()["databases"]
    assert not [volume for volume in copy.cluster.spec()["volumes"] if volume["created"]]

    warnings = copy.up("--restore", f"--time={origin.moment}").err
    assert "only reads" in warnings
    assert "is a copy, which runs web with the real data and secrets; sends alerts to log" in warnings
    assert copy.read() == EARLY
    assert copy.said("cat media/at-migration").split() == EARLY
    assert copy.steps() == []

    written = s3.names("shop/volume.media/") | s3.names("shop/cluster.secrets/snapshots/")
    copy.write("staged-data")
    segment = copy.archive_wal()
    Home(home.path, {"OTHER": "staged-token"}).ok("secrets.set", copy.cluster.name, "OTHER")
    assert copy.cluster.fab("volume.backup", "media").exit == 2
    assert copy.machine("node0").ask("systemctl cat sirikata-backups.timer").exit != 0
    assert s3.names("shop/volume.media/") | s3.names("shop/cluster.secrets/snapshots/") == written
    assert not [name for name in s3.names() if segment in name or name.endswith("/writer")]
    copy.cluster.ok("down", "--delete-data")


def test_a_drill_from_the_file_of_rented_hosts_has_the_data_and_reaches_nobody(
    origin: Origin, s3: Minio, suite: str, tmp_path: Path
) -> None:
    backup, environment = with_named_key(s3)
    hosts = [f"root@{host}.invalid" for host in HOSTS]
    keys = {"hosts": hosts, "outbound": None, "suite": None, "heartbeat": "PING_URL", "backup": backup}
    drill = origin.shop.clone(Home(origin.shop.cluster.home.path, environment), **keys)
    drill.cluster = Cluster(drill.cluster.home, f"{origin.shop.cluster.name}-drill")
    connect = f"curl --silent --insecure --max-time 10 --output /dev/null https://{s3.address}:{PORT}/"
    services = drill.document["services"]
    services["invoices"] = {"extends": "web", "command": "/bin/true", "schedule": "* * * * *"}
    services["web"]["build"] = connect
    services["web"]["migrate"] += f" && ! {connect}"

    flags = ("--drill", f"--suite={suite}")
    try:
        assert "is a drill" in drill.up(*flags).err
        assert drill.read() == LATE
        spec = drill.cluster.spec()
        assert [service["id"] for service in spec["services"]] == ["web"]
        assert (spec["alerts"], spec["heartbeat"], spec["databases"][0]["backup"]) == ([], "", "")
        assert not [name for name in s3.names() if name.endswith("/writer")]

        assert "no changes" in drill.up(*flags).err
        assert "no changes" in drill.up(*flags, home=Home(tmp_path, environment)).err
        assert drill.run("web", connect).exit != 0
    finally:
        drill.cluster.fab("down", "--delete-data")


def interrupt(target: Shop, step: str) -> None:
    """Kill the restore when it reports that step."""
    with target.cluster.home.start("up", f"--file={target.folder}/cluster.yaml", "--restore") as command:
        assert command.stderr
        lines = []
        for line in command.stderr:
            lines.append(line)
            if line.startswith(step):
                command.kill()
                return
    pytest.fail("".join(lines))


def require_superseded(old: Shop, successor: str, s3: Minio) -> None:
    takeover = f"the cluster {successor} has taken over"
    old.write("ghost-data")
    segment = old.archive_wal()
    assert not [name for name in s3.names() if segment in name]
    assert takeover in old.cluster.fab("volume.backup", "media").err
    assert successor in old.cluster.fab("postgresql.backup", "db").err
    done = Home(old.cluster.home.path, {"GHOST": "ghost"}).fab("secrets.set", old.cluster.name, "GHOST")
    assert (done.exit, takeover in done.err) == (1, True), done
    for node in old.nodes:
        assert old.machine(node).ask("systemctl start sirikata-backups.service").exit != 0
    assert f"{takeover} the backups of db" in str(old.cluster.fab("cluster.status", "--check"))

    alert = f"grep -q 'hourly backup.*{takeover}' /var/lib/sirikata-cluster/events/timeline.jsonl"
    eventually(lambda: old.machine("node0").sudo(alert).exit == 0, within=30, what="the alert")


@pytest.mark.last
def test_a_restore_on_other_hosts_takes_over_and_the_old_cluster_stops_writing(
    origin: Origin, s3: Minio, suite: str, tmp_path: Path
) -> None:
    wanted = [{"name": host, "packages": True, "suite": suite} for host in HOSTS]
    with rig(f"heir-{os.getpid()}", tmp_path / "person", *wanted) as hosts:
        hosts.know(*HOSTS)
        s3.connect(hosts)
        home = hosts.owner(tmp_path / "home")
        home.environment |= s3.environment | {"SIRIKATA_CLUSTER_LOCK_WAIT": "120"}
        heir = origin.shop.clone(home, hosts=[f"debian@{host}" for host in HOSTS], outbound=None, suite=None)
        heir.machines = {f"node{index}": hosts[host] for index, host in enumerate(HOSTS)}
        renewed = renew_certificate(origin.shop)
        heir.up("--restore", "--dry")
        for step in ("restore db on", "restore the backup of 2", "restore the backup of queue"):
            interrupt(heir, step)
        heir.up("--restore")

        assert heir.read() == LATE
        assert heir.said("cat media/at-migration").split() == LATE
        site = Site("guestbook.example.org", hosts.hosts["two"].address, own_authority(origin.shop.cluster))
        assert site.json()["entries"] == ["later-data", "early-data"]
        assert (home.path / "clusters" / heir.cluster.name / "secrets" / RENEWED).read_bytes() == renewed
        assert "no changes" in heir.up("--restore").err

        require_superseded(origin.shop, heir.cluster.id, s3)
        origin.shop.cluster.ok("down", "--delete-data")
        heir.write("newer-data")
        heir.back_up()
        heir.cluster.ok("cluster.status", "--check")
        # It proves by a restore that the backups have the last write.
        heir.cluster.ok("down")
        assert hosts["one"].said("find /etc /run /var/cache -name 'sirikata-backups*'") == ""
