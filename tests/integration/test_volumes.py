"""A volume on a cluster without fencing: who sees it, and what faults and backups do to its files."""

import json
import re
import shlex
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from ..pages import DOCS
from .lab import FAB, Home, Machine, eventually, type_in
from .prometheus import fetch
from .rules import await_metrics, metrics_of_the_rules
from .stores import BRICK, FAULTS, LOSE_REPLICA, MEDIA, Stores, stores

pytestmark = pytest.mark.usefixtures("real_machines")

SLEEP = "/bin/sleep infinity"
# Like a database, it never closes its file.
SYNCING_WRITER = f"""
import os, pathlib, time
file = os.open("{MEDIA}/open", os.O_WRONLY)
while True:
    os.pwrite(file, b"new", 0)
    os.fsync(file)
    pathlib.Path("/run/synced").touch()
    time.sleep(0.1)
"""


@pytest.fixture(scope="module")
def site(home: Home, suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stores]:
    folder = tmp_path_factory.mktemp("volumes")
    with stores(home, folder, volume=True, suite=suite, fencing=False, metrics=True) as made:
        services = made.document["services"]
        services["files"] |= {"scratch": ["./tmp"], "migrate": "echo migrated >media/migration"}
        services["job"] = {
            "extends": "files",
            "command": "/bin/cp media/first.txt media/job",
            "schedule": "0 3 * * *",
        }
        services["reader"] = {
            "command": SLEEP,
            "user": "nobody",
            "volumes": ["media:/srv/in:ro"],
            "cwd": "/srv/in",
        }
        services["stranger"] = {"command": SLEEP, "user": "nobody"}
        made.up()
        yield made


def problems(site: Stores) -> str:
    return "\n".join(site.cluster.status()["problems"])


def test_tar_finds_no_change_in_files_that_nobody_writes(site: Stores) -> None:
    """`down` saves a volume so.  Of twenty files, some are read from another replica than their folder."""
    site.machine("node1").said(f"mkdir {MEDIA}/still; for n in $(seq 20); do echo >{MEDIA}/still/$n; done")
    done = site.machine("node0").sudo(
        f"/usr/lib/sirikata-cluster/launch volumes.bulk tar -C {MEDIA} -c still"
    )
    site.machine("node1").said(f"rm -r {MEDIA}/still")
    assert (done.exit, done.err) == (0, "")


def test_the_release_fills_the_volume_once_and_the_plan_is_empty(site: Stores) -> None:
    assert site.run("files", "cat media/first.txt && rm media/first.txt").out == "from the release\n"
    site.cluster.ok("service.restart", "files")
    assert site.run("files", "test -e media/first.txt").exit == 1
    assert site.run("files", "echo again >media/first.txt").exit == 0
    assert site.steps() == []


def test_a_migration_a_job_and_a_reader_see_the_same_files(site: Stores) -> None:
    site.cluster.ok("service.run", "job")
    assert site.run("reader", "cat migration && cmp job first.txt").out == "migrated\n"


def test_only_a_writer_changes_a_volume_and_only_its_services_read_it(site: Stores) -> None:
    site.run("files", "chmod 777 media")
    assert "Read-only file system" in site.run("reader", "touch new").err
    assert "Read-only file system" in site.run("files", "touch new").err
    site.run("files", "chmod 755 media")
    for folder in (MEDIA, f"{BRICK}/volumes/media/files"):
        assert "Permission denied" in site.run("stranger", f"ls {folder}").err
    assert (
        site.run("stranger", "ls /opt/sirikata-cluster/releases/files/*/media /srv/in | grep -c node").out
        == "0\n"
    )


def test_a_scratch_folder_is_writable_private_and_empty(site: Stores) -> None:
    assert site.run("files", "touch tmp/mine && ls tmp").out == "mine\n"
    assert site.run("files", "ls -A tmp").out == ""


def test_a_replica_answers_nobody_without_the_clusters_certificate(site: Stores) -> None:
    node = site.machine("node0")
    node.said(
        "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=node0 -keyout /tmp/own.pem -out /tmp/own.pem"
    )

    def mounts(edit: str, options: str = "--secure-mgmt") -> bool:
        node.said(f"mkdir -p /tmp/in; sed '{edit}' /etc/sirikata-cluster/volumes/mount.vol >/tmp/in.vol")
        node.sudo(f"timeout 20 glusterfs {options} -l /dev/null -f /tmp/in.vol /tmp/in")
        return (
            node.sudo("timeout 10 ls /tmp/in/volumes; status=$?; umount -l /tmp/in; exit $status").exit == 0
        )

    assert mounts("")
    assert not mounts("s|/etc/sirikata-cluster/volumes/node.pem|/tmp/own.pem|")
    assert not mounts("/ssl/d", options="")


def test_files_are_copied_in_and_out_by_tar(site: Stores, tmp_path: Path) -> None:
    (tmp_path / "in").mkdir()
    (tmp_path / "in/photo.jpg").write_bytes(bytes(range(256)) * 4000)
    run = f"{FAB} service.run {site.cluster.name} files"
    assert type_in(site.cluster.home, f"tar -c -C {tmp_path} in | {run} 'tar -x -C media'").exit == 0
    (tmp_path / "out").mkdir()
    assert type_in(site.cluster.home, f"{run} 'tar -c -C media in' | tar -x -C {tmp_path}/out").exit == 0
    assert (tmp_path / "out/in/photo.jpg").read_bytes() == (tmp_path / "in/photo.jpg").read_bytes()


def test_the_node_exporter_has_the_size_and_the_replicas(site: Stores) -> None:
    url = f"http://{site.await_whole()['nodes'][0]['address']}:9100/metrics"
    wanted = ('sirikata_volume_size_bytes{volume="media"} ', "sirikata_volumes_connected_replicas 3")
    eventually(lambda: all(line in fetch(url) for line in wanted), within=30, what="the metrics are there")


def test_a_synced_write_is_read_on_the_node_whose_replica_its_writer_does_not_reach(site: Stores) -> None:
    site.await_whole()
    writer = site.machine("node2")
    writer.said(f"printf old >{MEDIA}/open")
    address = writer.said("getent hosts replica0.sirikata.invalid").split()[0]
    rule = f"to {address} ipproto tcp dport 24007 prohibit"
    writer.said(f"ip rule add {rule} && ss --kill dst {address}:24007")
    try:
        writer.said(f"systemd-run --quiet --collect --unit=writer python3 -c {shlex.quote(SYNCING_WRITER)}")
        eventually(lambda: writer.sudo("test -e /run/synced").exit == 0, within=10, what="a write is synced")
        assert site.machine("node0").said(f"cat {MEDIA}/open") == "new"
    finally:
        writer.said(f"systemctl stop writer; ip rule del {rule}; rm -f /run/synced {MEDIA}/open")


def test_a_second_loss_during_healing_gives_errors_but_no_stale_file(site: Stores) -> None:
    def systemctl(command: str, *nodes: str) -> None:
        for node in nodes:
            site.machine(node).said(f"systemctl {command}")

    site.await_whole()
    site.machine("node0").said(f"echo old >{MEDIA}/turns")
    systemctl("stop sirikata-volumes-heal", *site.nodes)
    systemctl("stop sirikata-volumes-brick", "node2")
    site.machine("node0").said(f"echo new | dd of={MEDIA}/turns conv=fsync status=none")
    refused = site.cluster.fab("cluster.nodes.terminate", "--index=0")
    assert refused.exit == 2 and "the replica on node2 is" in refused.err, refused
    systemctl("start sirikata-volumes-brick", "node2")
    eventually(
        lambda: site.cluster.status()["volumes"][0]["state"] == "healing", within=10, what="it is back"
    )

    assert FAULTS["power cut"].make(site.victim("node0"))
    site.await_writes(["node1", "node2"])
    assert site.machine("node2").said(f"cat {BRICK}/volumes/media/files/turns {MEDIA}/turns") == "old\nnew"
    systemctl("stop sirikata-volumes-brick", "node1")
    assert site.machine("node2").sudo(f"cat {MEDIA}/turns").exit == 1

    site.cluster.ok("up")
    site.require_all_files()
    site.require_no_stale_read()


@contextmanager
def slow_reports(node: Machine) -> Iterator[None]:
    """As on a busy host, a failure takes longer to reach Pacemaker than Pacemaker takes to stop a service."""
    slow = "/usr/local/sbin/crm_resource"
    script = shlex.quote('#!/bin/sh\nsleep 1\nexec /usr/sbin/crm_resource "$@"')
    node.said(f"echo {script} >{slow}; chmod +x {slow}")
    try:
        yield
    finally:
        node.said(f"rm {slow}")


def test_a_service_never_starts_without_its_mount_and_recovers_by_itself(site: Stores) -> None:
    site.await_whole()
    node = site.machine("node1")
    failure = "reaches no majority of their replicas"
    with slow_reports(node):
        node.said("systemctl stop sirikata-volumes")
        eventually(lambda: failure in str(site.cluster.status()["failures"]), within=45, what="it fails")
    count = "attrd_updater --query --name='fail-count-files#start_0'"
    eventually(lambda: "INFINITY" in node.ask(count).out, within=5, what="Pacemaker avoids the node")
    assert node.ask("systemctl is-active sirikata-service-files").exit != 0
    assert node.said("ls /opt/sirikata-cluster/releases/files/*/media") == "first.txt"
    assert node.said("ls -A /var/lib/sirikata-volumes/mount") == ""

    node.said("systemctl start sirikata-volumes")
    site.require_all_files()


def test_a_replica_whose_disk_is_lost_serves_nothing_until_up_has_filled_it(site: Stores) -> None:
    site.await_whole()
    site.machine("node2").said(LOSE_REPLICA)
    site.machine("node2").said("systemctl start sirikata-volumes-brick")
    assert site.cluster.status()["volumes"][0]["replicas"]["node2"] == "empty"
    assert "node2: give it a replica of the volumes" in site.up().err
    site.require_all_files()


def test_a_split_brain_is_named_and_the_pages_remedy_ends_it(site: Stores) -> None:
    site.await_whole()
    site.machine("node0").said(f"echo one >{MEDIA}/split")
    for node in site.nodes:
        site.machine(node).said("systemctl stop sirikata-volumes-heal")
    for number, node in enumerate(site.nodes):
        file = f"{BRICK}/volumes/media/files/split"
        site.machine(node).said(f"truncate --size=+{number} {file}")  # or a majority would decide
        digits = site.machine(node).said(f"getfattr -e hex -n trusted.gfid {file}").partition("=0x")[2]
        gfid = uuid.UUID(digits)
        # The healer resolves a file by itself unless a majority blames each replica.
        for other in {0, 1, 2} - {number}:
            blame = f"-n trusted.afr.replica-{other} -v 0x000000010000000000000000"
            site.machine(node).said(f"setfattr {blame} {file}")
        site.machine(node).said(f"touch {BRICK}/.glusterfs/indices/xattrop/{gfid}")
    for node in site.nodes:
        site.machine(node).said("systemctl start sirikata-volumes-heal")
    assert "the replicas disagree about media:/split (split brain)" in problems(site)
    assert site.cluster.fab("cluster.status", "--check").exit == 1

    page = (DOCS / "operations/volume-failures.md").read_text()
    [remedy] = re.findall("`sudo (setfattr .*)`", page)
    for node in site.nodes:
        site.machine(node).said(remedy.replace("VOLUME", "media").replace("PATH", "split"))
    site.await_whole()
    assert site.run("files", "cat media/split").out == "one\n"


def postpone_backup_timer(node: Machine) -> None:
    """Or the first minutes of an hour would add a backup to those that a test counts."""
    folder = "/run/systemd/system/sirikata-volumes-backup.timer.d"
    setting = shlex.quote("[Timer]\nOnCalendar=\nOnCalendar=2100-01-01")
    node.said(f"mkdir -p {folder} && echo {setting} >{folder}/later.conf && systemctl daemon-reload")


def test_a_backup_is_restored_by_path_and_as_a_whole_and_that_can_be_undone(site: Stores) -> None:
    def backups() -> list[dict[str, str]]:
        return json.loads(site.cluster.ok("volume.backups", "media", "--json").out)

    for node in site.nodes:
        postpone_backup_timer(site.machine(node))
    site.run("files", "mkdir -p media/a/b && echo one >'media/a/b/[x].txt' && echo one >media/other")
    assert "has no backups" in site.cluster.fab("volume.restore", "media").err
    site.document["volumes"]["media"] = {"backup": str(site.folder / "backups")}
    site.up()
    [first] = backups()
    assert site.steps() == []
    # One of them is the time of a backup.
    names = metrics_of_the_rules(site.cluster.home, "sirikata_volume")
    await_metrics(site.await_whole()["nodes"][0]["address"], names)

    site.run("files", "rm -r media/a && echo two >media/other")
    assert "has no nothing" in site.cluster.fab("volume.restore", "media", "--path=nothing").err
    site.cluster.ok("volume.restore", "media", "--path=a/b/[x].txt")
    assert site.run("files", "cat media/a/b/* media/other && touch media/a/new").out == "one\ntwo\n"

    site.cluster.ok("volume.restore", "media", f"--time={first['time']}")
    assert site.run("files", "cat media/other && touch media/other").out == "one\n"
    site.await_writes(site.nodes)
    assert backups()[-1]["before_restore"]
    site.cluster.ok("volume.restore", "media", f"--time={backups()[-1]['time']}")
    assert site.run("files", "cat media/other").out == "two\n"
    site.kept.clear()
    for node in site.nodes:
        site.machine(node).said(
            ": >/var/lib/sirikata-cluster/work/files; : >/var/lib/sirikata-cluster/work/reads"
        )

    # The timer's program finds the last one too old, and later the repository gone.
    record = "/var/lib/sirikata-volumes/mount/volumes/media/backup.json"
    age = f"""sed -i 's/"time": [0-9.]*/"time": 1000000000/' {record}"""
    site.machine("node1").said(age)
    assert "hours old" in problems(site)
    count = len(backups())
    for node in site.nodes:
        site.machine(node).said("systemctl start sirikata-volumes-backup")
    assert len(backups()) == count + 1
    assert "backup" not in problems(site)

    repository = site.folder / "backups/volume.media"
    site.machine("node1").sudo(
        f"{age}; mv {repository} {repository}.gone; systemctl start sirikata-volumes-backup"
    )
    assert "the last backup of the volume media has failed" in problems(site)
    site.machine("node1").said(f"mv {repository}.gone {repository}")
    site.cluster.ok("volume.backup", "media")
    assert "backup" not in problems(site)


def test_a_data_folder_becomes_a_volume_whose_removal_needs_consent(site: Stores) -> None:
    services = site.document["services"]
    bound = {"command": SLEEP, "user": "shop", "on": 1, "failover": False}
    site.machine("node1").said(
        "install -d -o shop /srv/notes; echo kept >/srv/notes/note; chown shop /srv/notes/*"
    )
    services["notes"] = {**bound, "data": "/srv/notes"}
    site.up()

    site.document["volumes"]["notes"] = {}
    services["notes"] = {**bound, "volumes": ["notes:/srv/notes"]}
    site.up()
    services["notes"] = {"command": SLEEP, "user": "shop", "volumes": ["notes:/srv/notes"]}
    site.up()
    site.cluster.ok("service.move", "notes", "2")
    assert (
        site.run("notes", "hostname; echo more >>/srv/notes/note; cat /srv/notes/note").out
        == "node2\nkept\nmore\n"
    )

    del services["notes"], site.document["volumes"]["notes"]
    [deletion] = [step for step in site.steps() if step["subject"] == "volume notes"]
    assert deletion["details"][0].endswith(" kB")
    refused = site.fab("up", "--yes")
    assert (refused.exit, "--delete-data" in refused.err) == (2, True)
    site.up("--yes", "--delete-data")
    assert site.machine("node0").said(f"ls {BRICK}/volumes") == "media"


@pytest.mark.last
def test_a_full_volume_leaves_a_tenth_of_a_small_disk_free(site: Stores) -> None:
    """The replica of node0 gets a disk of its own, as the page says."""
    site.await_whole()
    node = site.machine("node0")
    node.said(LOSE_REPLICA)
    node.said(f"mount -t tmpfs -o size=400m,mode=755 small {BRICK}")
    site.up()
    site.await_whole()
    site.machine("node1").said("systemctl stop sirikata-volumes-brick")

    fill = "while dd if=/dev/zero of=$(mktemp media/bigXXXX) bs=1M count=5 conv=fsync; do sleep 1; done"
    assert "No space left on device" in site.run("files", fill).err
    assert int(node.said(f"df --output=avail -m {BRICK} | tail -1")) >= 10
    assert "the disk of node0 has only 0 MiB left for volumes" in problems(site)

    site.machine("node1").said("systemctl start sirikata-volumes-brick")
    eventually(
        lambda: site.run("files", "rm -f media/big*").exit == 0, within=20, what="files can be deleted"
    )
    site.require_all_files()
