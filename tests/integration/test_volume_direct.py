"""A program on a volume reads what the other nodes have written, and gets an error where it cannot."""

import shlex
import uuid
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial

import pytest

from fabfile.node.shared.contract import GLUSTER_PORT

from .damage import REPLICA
from .lab import SUDO, Home, call, eventually
from .stores import BRICK, FAULTS, MEDIA, Stores, described

pytestmark = pytest.mark.usefixtures("real_machines")

SLEEP = "/bin/sleep infinity"
ROUNDS = 60
# Two processes raise a counter in place, and let its file grow by a byte each time.
COUNTER = f"""
import fcntl, os, sys
child = os.fork()
for _ in range({ROUNDS} // 3):
    file = os.open(sys.argv[1], os.O_RDWR)
    for _ in range(3):
        fcntl.flock(file, fcntl.LOCK_EX)
        text = os.pread(file, 4096, 0)
        os.pwrite(file, b"%05d%bx" % (int(text[:5]) + 1, text[5:]), 0)
        fcntl.flock(file, fcntl.LOCK_UN)
    os.close(file)
assert not child or os.wait()[1] == 0
"""
MAP = "import mmap; print(mmap.mmap(0, 0, access=mmap.ACCESS_{}).readline().decode(), end='')"
COMMIT = """
import sqlite3
database = sqlite3.connect("media/rows.db")
database.executescript("pragma journal_mode=wal; create table if not exists t (n); insert into t values (1)")
"""
# Takes a lock.  After /run/go appears, it tries for a while to write, and notes in /run/done if it could.
HOLDER = """
import fcntl, os, sys, time
folder, name = sys.argv[1:]
os.chdir(folder)
lock = os.open("lock", os.O_RDWR | os.O_CREAT)
fcntl.flock(lock, fcntl.LOCK_EX)
os.mknod("/run/held")
while not os.path.exists("/run/go"):
    time.sleep(0.05)
outcome = "refused"
for _ in range(100):
    try:
        os.pwrite(lock if name == "lock" else os.open(name, os.O_WRONLY), b"former", 0)
        outcome = "written"
    except OSError:
        time.sleep(0.1)
print(outcome, file=open("/run/done", "w"))
"""
# Opens files.  After /run/go appears, it copies them to /run/done.
READER = """
import os, sys, time
files = [os.open(path, os.O_RDONLY) for path in sys.argv[1:]]
[os.pread(file, 3, 0) for file in files]
os.mknod("/run/held")
while not os.path.exists("/run/go"):
    time.sleep(0.05)
print(*{os.pread(file, 3, 0).decode() for file in files}, file=open("/run/done", "w"))
"""


@pytest.fixture(scope="module")
def shared_site(home: Home, suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stores]:
    made = described(home, tmp_path_factory.mktemp("direct"), volume=True, suite=suite, fencing=False)
    made.document["services"]["reader"] = {
        "command": SLEEP,
        "copies": "all",
        "volumes": ["media:/srv/direct:ro:direct", "media:/srv/in:ro"],
    }
    made.up()
    yield made
    made.cluster.ok("down", "--delete-data")


@pytest.fixture
def site(shared_site: Stores) -> Stores:
    shared_site.await_whole()
    return shared_site


def python(program: str, *arguments: str) -> str:
    return shlex.join(["python3", "-c", program, *arguments])


def require_exact_count(site: Stores, nodes: Sequence[str]) -> None:
    def run(node: str, command: str) -> str:
        return site.cluster.ok("service.run", "files", command, f"--on={node.removeprefix('node')}").out

    run(nodes[0], "printf 00000 >media/locked")
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda node: run(node, python(COUNTER, "media/locked")), nodes))
    total = 2 * ROUNDS * len(nodes)
    assert run(nodes[0], "cat media/locked").strip() == f"{total:05}" + "x" * total


def begin(site: Stores, node: str, command: str) -> None:
    """Start HOLDER or READER, and wait until it is ready."""
    machine = site.machine(node)
    machine.said(f"rm -f /run/held /run/go /run/done; systemd-run {command}")
    eventually(lambda: machine.sudo("test -e /run/held").exit == 0, within=20, what="the program is ready")


def finish(site: Stores, node: str) -> str:
    machine = site.machine(node)
    machine.said("touch /run/go")
    eventually(lambda: machine.sudo("test -s /run/done").exit == 0, within=40, what="the program ends")
    return machine.said("cat /run/done")


def problems(site: Stores) -> str:
    return str(site.cluster.status()["problems"])


def test_no_update_under_a_lock_is_lost_and_the_plan_is_empty(site: Stores) -> None:
    require_exact_count(site, site.nodes)
    assert site.steps() == []


def test_the_word_direct_changes_nothing(site: Stores) -> None:
    assert site.run("reader", "cat /srv/direct/first.txt").out == "from the release\n"
    assert "Read-only file system" in site.run("reader", "touch /srv/direct/new").err
    assert site.machine("node0").said("findmnt --noheadings --types=fuse.glusterfs | wc -l") == "1"


def test_a_file_can_be_run_and_mapped_but_not_as_shared_memory(site: Stores) -> None:
    assert site.run("files", "cp /bin/echo media/ && media/echo runs").out == "runs\n"
    assert site.run("reader", f"{python(MAP.format('COPY'))} </srv/in/first.txt").out == "from the release\n"
    assert "No such device" in site.run("reader", f"{python(MAP.format('READ'))} </srv/in/first.txt").err


def test_sqlite_gets_an_error_and_the_status_has_the_line_to_add(site: Stores) -> None:
    assert "disk I/O error" in site.run("files", python(COMMIT)).err
    assert "'rows.db' is an SQLite database, which needs a replicated disk. Add 'disk: 1G'" in problems(site)

    site.run("files", "chmod a-w media/rows.db")
    assert "SQLite" not in problems(site)


def test_an_open_file_is_not_read_from_a_replica_that_its_writer_has_missed(site: Stores) -> None:
    """Each file is read from the replica that its id selects, so some of these are read from that one."""
    names = [f"{MEDIA}/open-{number}" for number in range(20)]

    def write(word: str) -> None:
        loop = f"for name in {' '.join(names)}; do printf {word} | dd of=$name conv=notrunc status=none; done"
        site.machine("node0").said(loop)

    write("old")
    begin(site, "node1", python(READER, *names))
    with site.deaf("node2", "node0"):
        set_healers(site, "stop", site.nodes)
        write("new")
        seen = finish(site, "node1")
        set_healers(site, "start", site.nodes)
    assert seen == "new"


@contextmanager
def cut_off(site: Stores, node: str) -> Iterator[None]:
    """That node reaches no replica, not even its own, but stays in the cluster."""
    rule = f"tcp dport {GLUSTER_PORT} drop"
    chain = f"chain output {{ type filter hook output priority 0; {rule}; }}"
    nft = [*SUDO, "ip", "netns", "exec", f"sirikata-{site.cluster.id}.{node}", "nft"]
    assert call([*nft, f"table ip mute {{ {chain}; }}"]).exit == 0
    try:
        yield
    finally:
        assert call([*nft, "delete table ip mute"]).exit == 0


@contextmanager
def frozen(site: Stores, node: str) -> Iterator[None]:
    assert FAULTS["machine frozen"].make(site.victim(node))
    try:
        yield
    finally:
        FAULTS["machine frozen"].lift(site.victim(node))


@pytest.mark.parametrize(("fault", "name"), [("cut off", "lock"), ("cut off", "other"), ("frozen", "other")])
def test_a_program_that_has_lost_its_lock_can_write_no_more(site: Stores, fault: str, name: str) -> None:
    """`name`: the file that the lock guards."""
    successor = site.machine("node1")
    successor.said(f"touch {MEDIA}/{name}")
    begin(site, "node0", python(HOLDER, MEDIA, name))

    def has_taken_over() -> bool:
        write = f"printf latest | dd of={MEDIA}/{name} conv=notrunc"
        return successor.sudo(f"flock --nonblock {MEDIA}/lock -c '{write}'").exit == 0

    assert not has_taken_over()
    with (frozen if fault == "frozen" else cut_off)(site, "node0"):
        eventually(has_taken_over, within=60, what="another node takes the lock")

    assert (finish(site, "node0"), successor.said(f"cat {MEDIA}/{name}")) == ("refused", "latest")
    site.cluster.await_online()
    site.require_all_files()


def test_a_lock_that_a_replica_has_forgotten_is_named_and_taken_again(site: Stores) -> None:
    command = "/usr/bin/flock /srv/in/leader /bin/sleep infinity"
    site.document["services"]["leader"] = {"command": command, "user": "shop", "volumes": ["media:/srv/in"]}
    site.up()
    site.machine("node1").said("systemctl restart sirikata-volumes-brick")
    eventually(lambda: "has forgotten the lock" in problems(site), within=30, what="it is noticed")
    assert "since a replica has forgotten one of their locks" in str(site.steps())
    site.up()
    assert "forgotten" not in problems(site)

    # Each replica restarts, so the lock would be lost with the second.
    began = site.machine("node0").said("date +@%s")
    site.cluster.ok("cluster.roll", "--restart")
    assert "forgotten" not in problems(site)
    for node in map(site.machine, site.nodes):
        assert "the mount ends" not in node.said(f"journalctl --unit=sirikata-volumes --since={began}")
    assert site.machine("node0").sudo(f"flock --nonblock {MEDIA}/leader true").exit == 1
    site.require_all_files()
    del site.document["services"]["leader"]
    site.up("--yes")


def set_healers(site: Stores, verb: str, nodes: Sequence[str]) -> None:
    for node in nodes:
        site.machine(node).said(f"systemctl {verb} sirikata-volumes-heal")


@pytest.mark.parametrize("starter", ["node1", "node0"], ids=["with a replica", "without a replica"])
def test_a_start_waits_for_an_unfinished_write_however_long_it_takes(site: Stores, starter: str) -> None:
    survivors = site.others("node0")
    file = f"{REPLICA}/torn-{starter}"
    site.machine("node0").said(f"printf before >{MEDIA}/torn-{starter}")
    set_healers(site, "stop", site.nodes)
    site.machine("node0").said("systemctl stop sirikata-volumes-brick")
    # What a lost writer leaves behind.
    site.machine("node2").said(f"printf ' and after' >>{file}")
    for machine in map(site.machine, survivors):
        gfid = uuid.UUID(machine.said(f"getfattr -e hex -n trusted.gfid {file}").partition("=0x")[2])
        machine.said(f"setfattr -n trusted.afr.dirty -v 0x000000010000000000000000 {file}")
        machine.said(f"touch {BRICK}/.glusterfs/indices/dirty/{gfid}")
        # Settling begins with this program, and so takes as long as it would for a large file.
        slow = 'while [ -e /run/slow ]; do sleep 0.1; done; exec /usr/bin/fallocate "$@"'
        machine.sudo(
            "touch /run/slow; install /dev/stdin /usr/local/bin/fallocate", f"#!/bin/sh\n{slow}".encode()
        )
    if starter == "node0":
        set_healers(site, "start", survivors)

    read = partial(
        site.cluster.ok, "service.run", "reader", f"cat /srv/in/torn-{starter}", f"--on={starter[-1]}"
    )
    with ThreadPoolExecutor() as pool:
        reading = pool.submit(read)
        try:
            with pytest.raises(TimeoutError):
                reading.result(timeout=35)
            assert "a write to a volume is unfinished" in problems(site)
        finally:
            for machine in map(site.machine, survivors):
                machine.said("rm /run/slow /usr/local/bin/fallocate")
    seen = reading.result().out

    site.machine("node0").said("systemctl start sirikata-volumes-brick")
    set_healers(site, "start", site.nodes)
    site.await_whole()
    assert {site.machine(name).said(f"cat {file}") for name in site.nodes} == {seen}


def test_the_services_recover_when_the_program_of_their_mount_is_killed(site: Stores) -> None:
    before = site.machine("node1").said("systemctl show -P InvocationID sirikata-volumes")
    site.machine("node1").said("kill -KILL $(pgrep --parent $(systemctl show -P MainPID sirikata-volumes))")
    site.require_all_files()
    assert site.machine("node1").said("systemctl show -P InvocationID sirikata-volumes") != before


def test_no_update_is_lost_while_a_node_is_off(site: Stores) -> None:
    assert FAULTS["power cut"].make(site.victim("node0"))
    site.await_writes(["node1", "node2"])
    require_exact_count(site, ["node2", "node1"])

    FAULTS["power cut"].lift(site.victim("node0"))
    site.cluster.await_online()
    site.require_all_files()
    site.require_no_stale_read()


@pytest.mark.last
def test_the_removal_of_the_volume_leaves_no_mount_and_a_new_one_needs_ext4(site: Stores) -> None:
    site.document |= {"volumes": {}, "services": {}}
    site.up("--yes", "--delete-data")
    for node in site.nodes:
        assert site.machine(node).ask("ls -A /var/lib/sirikata-volumes; pgrep -l gluster").out == ""

    # It stands for btrfs, which not every kernel has.
    site.machine("node1").said("mount --types=ramfs unfit /var/lib/sirikata-volumes")
    site.document["volumes"] = {"again": {}}
    refused = site.fab("up", "--yes")
    assert (refused.exit, "on node1, since its file system is ramfs" in refused.err) == (2, True), refused
    assert not site.cluster.spec().get("volumes")
