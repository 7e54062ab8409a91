"""A volume keeps its data when replicas are new or return in an older state, and when a writer dies."""

import shlex
import uuid
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from .damage import ASIDE, REPLICA, change_one_replica, listing, require_everywhere
from .lab import Home, eventually
from .stores import BRICK, LOSE_REPLICA, MEDIA, Stores, stores

pytestmark = pytest.mark.usefixtures("real_machines")

GENERATION = ".glusterfs/generation"
SERVICES = {
    "app": {
        "command": "/bin/sleep infinity",
        "user": "shop",
        "copies": "all",
        "volumes": ["media:/srv/media"],
    }
}
# Makes 300 files in 100 nested folders.
TREE = """
import os, sys
for number in range(100):
    folder = f"{sys.argv[1]}/{number // 20}/{number // 5}/{number}"
    os.makedirs(folder)
    for name in "abc":
        with open(f"{folder}/{name}", "w") as file:
            file.write(f"{number}{name}")
"""
# Renames a folder four times a second, until another file exists.
RENAMER = """
import os, sys, time
folder, stop = sys.argv[1:]
def rename(old, new):
    while True:
        time.sleep(0.25)
        try:
            return os.rename(old, new)
        except OSError:
            if os.path.exists(new) and not os.path.exists(old):
                return
while not os.path.exists(stop):
    rename(folder, f"{folder}.new")
    rename(f"{folder}.new", folder)
"""
# Its last commit ends with a large write, which the firewall keeps from a replica.  The kernel splits the
# last page of the log, and the size of the blob makes the first piece small enough to pass.
# The writer has a client of its own, whose connection no other large write can block before.
DYING_WRITER = """
import os, signal, sqlite3, subprocess, sys, threading, time
name, address = sys.argv[1:]
volfile = "/etc/sirikata-cluster/volumes/mount.vol"
client = subprocess.Popen(["glusterfs", "--no-daemon", "--secure-mgmt", f"--volfile={volfile}", "/mnt"])
while not os.path.exists("/mnt/volumes"):
    time.sleep(0.05)
path = f"/mnt/volumes/media/files/{name}"
database = sqlite3.connect(path, isolation_level=None, check_same_thread=False)
database.executescript('''pragma journal_mode=wal; create table ledger (entry); create table other (value);
    create table filler as select randomblob(620000)''')
subprocess.run(["nft", f'''table ip loss {{ chain output {{ type filter hook output priority 0;
    ip daddr {address} tcp dport 24007 meta length > 1400 drop; }}; }}'''], check=True)
size = os.path.getsize(f"{path}-wal") + 24 + 4096
threading.Thread(target=database.execute, args=["insert into other values (1)"]).start()
while os.path.getsize(f"{path}-wal".replace("/mnt", "/var/lib/sirikata-volumes/brick")) < size:
    time.sleep(0.05)
time.sleep(0.5)
client.send_signal(signal.SIGSTOP)
os.mknod("/run/dying")
"""
# It ends without a checkpoint, as if it were killed.  In this mode, SQLite needs no shared memory.
SUCCESSOR = """
import os, sqlite3, sys
database = sqlite3.connect(sys.argv[1], isolation_level=None)
database.execute("pragma locking_mode=exclusive")
for entry in range(20):
    database.execute("insert into ledger values (?)", (entry,))
os._exit(0)
"""
COUNT_ROWS = """
import sqlite3, sys
database = sqlite3.connect(sys.argv[1])
database.execute("pragma locking_mode=exclusive")
print(*database.execute("select count(*) from ledger").fetchone())
"""
# Changes the end of a file as soon as a healing has begun, which first sets the size of the replica's file.
LATE_WRITER = """
import os, sys, time
replica, path, unchanged = sys.argv[1:]
file = os.open(path, os.O_WRONLY)
while os.stat(replica).st_ctime_ns == int(unchanged):
    time.sleep(0.01)
os.pwrite(file, b"late", os.stat(replica).st_size - 4)
"""


@pytest.fixture(scope="module")
def shared_site(home: Home, suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stores]:
    folder = tmp_path_factory.mktemp("losses")
    options = {"suite": suite, "fencing": False, "packages": ["nftables"], "services": SERVICES}
    with stores(home, folder, volume=True, **options) as made:
        yield made


@pytest.fixture
def site(shared_site: Stores) -> Stores:
    shared_site.await_whole()
    return shared_site


def python(program: str, *arguments: str) -> str:
    return shlex.join(["python3", "-c", program, *arguments])


@contextmanager
def filling(site: Stores, *nodes: str) -> Iterator[None]:
    """Those nodes lose their disks.  The block begins when `up` has started their new replicas."""
    for node in nodes:
        site.machine(node).said(LOSE_REPLICA)

    def have_started() -> bool:
        return all(site.machine(node).sudo(f"test -d {BRICK}/volumes").exit == 0 for node in nodes)

    file = site.folder / "cluster.yaml"
    with site.cluster.home.start("up", f"--file={file}", "--delete-data") as command:
        eventually(have_started, within=60, what="the new replicas heal")
        yield
        _, errors = command.communicate()
    assert command.returncode == 0, errors


def test_two_new_replicas_do_not_outvote_the_one_from_which_they_are_filled(site: Stores) -> None:
    node = site.machine("node0")
    node.said(f"set -e; cd {MEDIA}; mkdir -p vote/skipped vote/renamed vote/doubled")
    names = "file unfilled skipped/file renamed/file doubled/file"
    node.said(f"cd {MEDIA}/vote && for name in {names}; do date >$name; done")
    wanted = listing(site, "node0", MEDIA, "vote")

    def is_copied() -> bool:
        return all(
            site.machine(name).sudo(f"test -s {REPLICA}/vote/{file}").exit == 0 for name, file in awaited
        )

    awaited = [(name, file) for name in ("node1", "node2") for file in names.split()]
    node.said("systemd-run --collect --unit=pause flock /run/sirikata-volumes/comparison.lock sleep infinity")
    with filling(site, "node1", "node2"):
        eventually(is_copied, within=60, what="the healer has copied the folder")
        eventually(lambda: not site.cluster.status()["volumes"][0]["healing"], within=60, what="it has ended")
        # What the healer leaves behind if it meets a rename.
        for number in (1, 2):
            change_one_replica(site, number, "vote", "rm -r file skipped; : >unfilled; mv renamed former")
        site.machine("node1").said(f"cd {REPLICA}/vote && cp --archive --link doubled twin")
        node.said("systemctl stop pause")

    site.await_whole()
    require_everywhere(site, "vote", wanted)
    assert not node.ask(f"ls -d {ASIDE}/*/media/files/vote/twin").out
    for name in site.nodes:
        assert "incomplete" not in site.machine(name).said(f"getfattr --match=afr {BRICK}")


@pytest.mark.parametrize("new", [("node1", "node2"), ("node0",)], ids=["two", "one"])
def test_new_replicas_get_all_files_of_a_folder_that_is_renamed_meanwhile(
    site: Stores, new: tuple[str, ...]
) -> None:
    folder = f"moving{len(new)}"
    node = site.machine(site.others(new[0])[0])
    node.said(python(TREE, f"{MEDIA}/{folder}"))
    wanted = listing(site, node.name, MEDIA, folder)

    with filling(site, *new):
        renamer = python(RENAMER, f"{MEDIA}/{folder}", "/run/enough")
        node.said(f"(sleep 75; touch /run/enough) & {renamer}; rm /run/enough")

    assert site.await_whole()["volumes"][0]["state"] == "protected"
    require_everywhere(site, folder, wanted)
    assert not node.ask(f"ls -d {ASIDE}/*/media/files/{folder}*").out
    node.said(f"rm -r {MEDIA}/{folder}")


@contextmanager
def snapshot(site: Stores, node: str) -> Iterator[None]:
    """After the block, the replica and the healer of a node are stopped, with the disk from before it."""
    machine = site.machine(node)
    machine.said(f"systemctl stop sirikata-volumes-brick && cp -a {BRICK} {BRICK}.snapshot")
    machine.said("systemctl start sirikata-volumes-brick")
    site.await_whole()
    yield
    saved = int(machine.said(f"cat {BRICK}.snapshot/{GENERATION}") or 0)
    eventually(
        lambda: int(machine.said(f"cat {BRICK}/{GENERATION}") or 0) > saved + 1,
        within=30,
        what="the snapshot is more than a few seconds old",
    )
    machine.said("systemctl stop sirikata-volumes-heal sirikata-volumes-brick")
    machine.said(f"rm -r {BRICK} && mv {BRICK}.snapshot {BRICK}")


def set_counters(site: Stores, value: int) -> None:
    loop = f"for n in $(seq 30); do printf {value} | dd of=$n conv=notrunc status=none; done"
    site.machine("node0").said(f"mkdir -p {MEDIA}/counters && cd {MEDIA}/counters && {loop}")


def require_refill(site: Stores, node: str) -> None:
    """Assert that the status names an outdated replica, that nobody reads it, and that `up` replaces it."""
    problem = f"the replica of the volumes on {node} has returned in an older state"
    eventually(lambda: problem in str(site.cluster.status()["problems"]), within=20, what="it is noticed")
    eventually(lambda: site.machine(node).sudo(f"ls {MEDIA}").exit == 0, within=10, what="the mount works")
    assert {site.machine(name).said(f"cat {MEDIA}/counters/*") for name in site.nodes} == {"2" * 30}

    assert f"{node}: replace its outdated replica of the volumes" in site.up().err
    assert problem not in str(site.await_whole()["problems"])
    assert {site.machine(name).said(f"cat {REPLICA}/counters/*") for name in site.nodes} == {"2" * 30}


def test_a_replica_that_returns_in_an_older_state_never_starts(site: Stores) -> None:
    set_counters(site, 1)
    with snapshot(site, "node2"):
        set_counters(site, 2)

    # As after the boot of a local node.
    site.machine("node2").said("rm /dev/fuse")
    assert site.machine("node2").sudo("systemctl start sirikata-volumes-brick").exit
    assert site.machine("node2").sudo("pidof glusterfsd").exit
    require_refill(site, "node2")


def test_an_older_replica_that_has_started_alone_stops_when_the_others_return(site: Stores) -> None:
    set_counters(site, 1)
    with snapshot(site, "node1"):
        set_counters(site, 2)
    for node in ("node0", "node2"):
        site.machine(node).said("systemctl stop sirikata-volumes-brick")

    for node in ("node1", "node0", "node2"):
        site.machine(node).said("systemctl start sirikata-volumes-brick sirikata-volumes-heal")
    require_refill(site, "node1")


def lose_writer(site: Stores, database: str) -> None:
    """Cut the power of node0 while the last write of a commit has reached node1, but not node2."""
    writer = site.machine("node0")
    address = writer.said("getent hosts replica2.sirikata.invalid").split()[0]
    writer.said(f"systemd-run {python(DYING_WRITER, database, address)}")
    eventually(lambda: writer.sudo("test -e /run/dying").exit == 0, within=30, what="the write hangs")
    assert site.victim("node0").cut_power()


def set_healers(site: Stores, verb: str, nodes: list[str]) -> None:
    for node in nodes:
        site.machine(node).said(f"systemctl {verb} sirikata-volumes-heal")


def versions(site: Stores, file: str, nodes: list[str]) -> set[str]:
    return {site.machine(node).said(f"sha256sum <{REPLICA}/{file}") for node in nodes}


def test_sqlite_keeps_the_commits_that_follow_an_unfinished_write(site: Stores) -> None:
    survivors = site.others("node0")
    # The start of the service must not rely on them.
    set_healers(site, "stop", survivors)
    site.machine("node0").said(
        f"install -d -o shop {MEDIA}/sqlite; install -o shop /dev/null {MEDIA}/sqlite/db"
    )
    lose_writer(site, "sqlite/db")
    assert len(versions(site, "sqlite/db-wal", survivors)) == 2

    site.cluster.ok("service.run", "app", python(SUCCESSOR, "/srv/media/sqlite/db"), "--on=1")
    seen = versions(site, "sqlite/db-wal", survivors)
    assert site.victim("node0").switch_on()
    site.cluster.await_online()
    set_healers(site, "start", survivors)
    site.await_whole()

    healed = versions(site, "sqlite/db-wal", site.nodes)
    rows = site.machine("node0").said(python(COUNT_ROWS, f"{MEDIA}/sqlite/db"))
    assert (rows, healed) == ("20", seen)


def test_the_survivors_agree_on_an_unfinished_write_and_the_lost_replica_follows_them(site: Stores) -> None:
    survivors = site.others("node0")
    lose_writer(site, "unused.db")
    eventually(lambda: len(versions(site, "unused.db-wal", survivors)) == 1, within=20, what="they agree")
    seen = versions(site, "unused.db-wal", survivors)

    for node in survivors:
        marks = site.machine(node).said(f"getfattr -e hex -n trusted.afr.replica-0 {REPLICA}/unused.db-wal")
        assert int(marks.partition("=0x")[2][:8], 16), f"{node} does not blame the lost replica"

    assert site.victim("node0").switch_on()
    site.cluster.await_online()
    site.await_whole()
    assert versions(site, "unused.db-wal", site.nodes) == seen


def test_a_replica_from_which_the_others_heal_undoes_no_write_that_it_misses_meanwhile(site: Stores) -> None:
    writer = site.machine("node0")
    source = site.machine("node2")
    file = f"{REPLICA}/large"
    writer.said(f"fallocate --length=500M {MEDIA}/large")
    gfid = uuid.UUID(source.said(f"getfattr -e hex -n trusted.gfid {file}").partition("=0x")[2])

    def is_dirty() -> bool:
        return int(source.said(f"getfattr -e hex -n trusted.afr.dirty {file}").partition("=0x")[2], 16) != 0

    with site.deaf("node2", "node0"):
        unchanged = writer.said(f"stat --format=%.9Z {file}").replace(".", "")
        # The marks of a write whose last step has not reached this replica.  They make it the source.
        source.said(f"setfattr -n trusted.afr.dirty -v 0x000000010000000000000000 {file}")
        source.said(f"touch {BRICK}/.glusterfs/indices/dirty/{gfid}")
        writer.said(f"timeout 60 {python(LATE_WRITER, file, f'{MEDIA}/large', unchanged)}")
        assert is_dirty(), "the healing has ended before the write"
        eventually(lambda: not is_dirty(), within=60, what="the file is healed")

    site.await_whole()
    assert [site.machine(node).said(f"tail --bytes=4 {file}") for node in site.nodes] == ["late"] * 3
    writer.said(f"rm {MEDIA}/large")
