"""The replicas of a volume stay equal: after power cuts, under locks, and after unmarked damage."""

import re
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from ..campaign.faults import black_out
from ..pages import DOCS
from .damage import REPLICA, change_one_replica, damage, listing, require_everywhere, require_losing_versions
from .lab import Home, eventually
from .stores import BRICK, MEDIA, Stores, stores

pytestmark = pytest.mark.usefixtures("real_machines")

NIGHT = "systemctl start sirikata-volumes-compare"
BEFORE = "for name in doc shorter deleted log mode; do echo old and long >$name; done"
CHANGES = (
    "echo new >t; sync t; mv t doc; sync .; echo new >shorter; rm deleted; echo more >>log;"
    " mkdir made; echo new >made/upload; chmod 600 mode"
)
# Raises a counter of a fixed width 15 times, under a kind of lock.
COUNTER = """
import fcntl, os, struct, sys, time
kind, path = sys.argv[1:]
def lock(file, is_wanted):
    if kind == "mkdir" and is_wanted:
        while os.system(f"mkdir {path}.lock 2>/dev/null"):
            time.sleep(0.05)
    elif kind == "mkdir":
        os.rmdir(f"{path}.lock")
    elif kind == "ofd":
        how = fcntl.F_WRLCK if is_wanted else fcntl.F_UNLCK
        fcntl.fcntl(file, fcntl.F_OFD_SETLKW, struct.pack("hhqqi4x", how, 0, 0, 0, 0))
    else:
        getattr(fcntl, kind)(file, fcntl.LOCK_EX if is_wanted else fcntl.LOCK_UN)
for _ in range(5):
    file = os.open(path, os.O_RDWR)
    for _ in range(3):
        lock(file, True)
        os.pwrite(file, b"%05d" % (int(os.pread(file, 5, 0)) + 1), 0)
        lock(file, False)
    os.close(file)
"""
# Keeps a file open, and adds a byte after all that it can read whenever it is this node's turn.
TURNS = """
import os, sys, time
path, first = sys.argv[1:]
file = os.open(path, os.O_RDWR)
for turn in range(int(first), 30, 3):
    while not os.path.exists(f"{path}.{turn}"):
        time.sleep(0.05)
    os.pwrite(file, b"x", len(os.pread(file, 100, 0)))
    os.mkdir(f"{path}.{turn + 1}")
"""
# Creates every third entry, and keeps looking for the entry that another node is creating.
ENTRIES = """
import os, sys
kind, folder, index = sys.argv[1:]
create = {"folder": os.mkdir, "link": lambda name: os.symlink("target", name), "file": os.mknod}[kind]
os.chdir(folder)
for turn in range(300):
    if turn % 3 == int(index):
        create(str(turn))
    while not os.path.lexists(str(turn)):
        pass
"""
# Takes back the last steps of the creation of entries, in a stopped replica.
HALF_MADE = """
import os, sys, uuid
lacking, brick, *paths = sys.argv[1:]
for path in paths:
    gfid = str(uuid.UUID(bytes=os.getxattr(path, "trusted.gfid", follow_symlinks=False)))
    os.unlink(f"{brick}/.glusterfs/{gfid[:2]}/{gfid[2:4]}/{gfid}")
    if lacking == "id":
        for name in os.listxattr(path, follow_symlinks=False):
            os.removexattr(path, name, follow_symlinks=False)
"""


@pytest.fixture(scope="module")
def shared_site(home: Home, suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stores]:
    folder = tmp_path_factory.mktemp("replicas")
    volumes = {"media": {"backup": str(folder / "backups")}}
    with stores(home, folder, suite=suite, fencing=False, volumes=volumes) as made:
        yield made


@pytest.fixture
def site(shared_site: Stores) -> Stores:
    shared_site.await_whole()
    return shared_site


@pytest.mark.parametrize("kind", ["flock", "lockf", "ofd", "mkdir"])
def test_a_counter_that_all_nodes_raise_under_a_lock_is_exact(site: Stores, kind: str) -> None:
    site.machine("node0").said(f"printf 00000 >{MEDIA}/{kind}")

    def count(node: str) -> None:
        done = site.machine(node).sudo(f"timeout 200 python3 - {kind} {MEDIA}/{kind}", COUNTER.encode())
        assert done.exit == 0, done

    with ThreadPoolExecutor(6) as pool:
        list(pool.map(count, site.nodes * 2))
    assert site.machine("node0").said(f"cat {MEDIA}/{kind}") == "00090"


@pytest.mark.parametrize("kind", ["folder", "link", "file"])
def test_every_replica_creates_an_entry_that_other_nodes_are_looking_for(site: Stores, kind: str) -> None:
    folder = f"{MEDIA}/awaited"
    began = site.machine("node0").said(f"rm -rf {folder} && mkdir {folder} && date +@%s")

    def take_turns(index: int) -> None:
        node = site.machine(f"node{index}")
        done = node.sudo(f"timeout 200 python3 - {kind} {folder} {index}", ENTRIES.encode())
        assert done.exit == 0, done

    with ThreadPoolExecutor(3) as pool:
        list(pool.map(take_turns, range(3)))
    for node in map(site.machine, site.nodes):
        assert node.said(f"ls {REPLICA}/awaited | wc -l") == "300"
        # The healer may have hidden a failure by now.
        assert "setting gfid" not in node.said(f"journalctl --unit=sirikata-volumes-brick --since={began}")
    site.machine("node0").said(f"rm -r {folder}")


def test_the_servers_of_a_new_cluster_have_the_correction_and_no_executable_stack(site: Stores) -> None:
    site.require_corrected_servers()


def test_a_program_with_an_open_file_reads_what_other_nodes_have_appended(site: Stores) -> None:
    file = f"{MEDIA}/growing"
    site.machine("node0").said(f"touch {file} {file}.0")

    def take_turns(index: int) -> None:
        done = site.machine(f"node{index}").sudo(f"timeout 200 python3 - {file} {index}", TURNS.encode())
        assert done.exit == 0, done

    with ThreadPoolExecutor(3) as pool:
        list(pool.map(take_turns, range(3)))
    assert site.machine("node0").said(f"cat {file}") == "x" * 30


def test_all_nodes_see_the_same_times_and_a_change_that_keeps_the_size(site: Stores) -> None:
    file = f"{MEDIA}/dated"
    for word in ("one", "two", "six"):
        site.machine("node0").said(f"echo {word} >{file}")
        assert site.machine("node1").said(f"cat {file}") == word
    assert len({site.machine(node).said(f"stat --format=%y%z {file}") for node in site.nodes}) == 1


def test_no_node_keeps_the_old_content_of_a_file_whose_time_is_set_back(site: Stores) -> None:
    """The healer does that to a file which is written while it heals, and so does `cp --preserve`."""
    file = f"{MEDIA}/set-back"
    for content in ("old", "new", "own"):
        site.machine("node0").said(f"printf {content} | dd of={file} conv=notrunc && touch -d @1000 {file}")
        assert [site.machine(node).said(f"cat {file}") for node in site.nodes] == [content] * 3


def test_a_file_can_have_many_hard_links_and_still_be_healed(site: Stores) -> None:
    node = site.machine("node0")
    node.said(f"set -e; mkdir {MEDIA}/links; cd {MEDIA}/links; : >0; for n in $(seq 150); do ln 0 $n; done")
    site.machine("node2").said("systemctl stop sirikata-volumes-brick")
    node.said(f"echo new >{MEDIA}/links/0")
    site.machine("node2").said("systemctl start sirikata-volumes-brick")
    site.await_whole()
    assert site.machine("node2").said(f"cat {REPLICA}/links/150") == "new"
    node.said(f"rm -r {MEDIA}/links")


@pytest.mark.parametrize("lost", [("node0",), ("node0", "node1", "node2")], ids=["one", "all"])
def test_a_power_cut_undoes_no_change(site: Stores, lost: tuple[str, ...]) -> None:
    folder = f"cut{len(lost)}"
    writer = site.machine("node1")
    writer.said(f"set -e; mkdir /tmp/{folder}; cd /tmp/{folder}; {BEFORE}; {CHANGES}")
    wanted = listing(site, "node1", "/tmp", folder)
    writer.said(f"set -e; mkdir {MEDIA}/{folder}; cd {MEDIA}/{folder}; {BEFORE}")
    for node in site.nodes:
        site.machine(node).said("sync --file-system /")

    writer.said(f"set -e; cd {MEDIA}/{folder}; {CHANGES}")
    black_out([site.victim(node) for node in lost])
    for node in lost:
        assert site.victim(node).switch_on()
    # Before any comparison can have repaired it.
    assert listing(site, lost[-1], REPLICA, folder) == wanted
    site.cluster.await_online()
    site.await_whole()
    require_everywhere(site, folder, wanted)


def test_no_healer_runs_without_all_replicas_and_new_folders_heal_from_the_top(site: Stores) -> None:
    node = site.machine("node1")
    deepest = "deep/" * 12
    site.machine("node2").said("systemctl stop sirikata-volumes-brick")
    node.said(f"mkdir -p {MEDIA}/{deepest} && echo new >{MEDIA}/{deepest}file")
    eventually(lambda: node.sudo("pgrep -f 'heal[.]vol'").exit == 1, within=5, what="the healer has ended")

    for name in site.nodes:
        site.machine(name).said("systemctl stop sirikata-volumes-heal")
    try:
        site.machine("node2").said("systemctl start sirikata-volumes-brick")
        eventually(
            lambda: site.cluster.status()["volumes"][0]["state"] == "healing", within=10, what="it is back"
        )
        site.machine("node0").said("/usr/lib/sirikata-cluster/launch volumes.compare")
        assert site.machine("node2").said(f"ls {REPLICA}/{deepest}") == "file"
    finally:
        for name in site.nodes:
            site.machine(name).said("systemctl start sirikata-volumes-heal")


def test_a_change_that_a_lost_node_has_abandoned_brings_no_deleted_file_back(site: Stores) -> None:
    node = site.machine("node0")
    lost = site.machine("node2")
    node.said(f"mkdir -p {MEDIA}/abandoned/before && touch {MEDIA}/abandoned/deleted")
    lost.said("systemctl stop sirikata-volumes-brick")
    # The marks of a change that has reached only this replica.
    digits = lost.said(f"getfattr -e hex -n trusted.gfid {REPLICA}/abandoned").partition("=0x")[2]
    lost.said(f"setfattr -n trusted.afr.dirty -v 0x{1:024} {REPLICA}/abandoned")
    lost.said(f"touch {BRICK}/.glusterfs/indices/dirty/{uuid.UUID(digits)}")

    node.said(f"cd {MEDIA}/abandoned && rm deleted && mv before after")
    lost.said("systemctl start sirikata-volumes-brick")
    site.await_whole()
    assert {site.machine(name).said(f"ls {REPLICA}/abandoned") for name in site.nodes} == {"after"}


@pytest.mark.parametrize("lacking", ["id", "handle"])
def test_entries_that_a_lost_replica_has_left_half_made_are_healed(site: Stores, lacking: str) -> None:
    folder = f"without-{lacking}"
    node = site.machine("node1")
    lost = site.machine("node0")
    for fate in ("kept", "renamed", "deleted"):
        place = f"{MEDIA}/{folder}/{fate}"
        node.said(f"set -e; mkdir -p {place}/folder; cd {place}; : >file; ln -s file link; chown -h nobody *")
    lost.said("systemctl stop sirikata-volumes-brick")
    done = lost.sudo(f"python3 - {lacking} {BRICK} {REPLICA}/{folder}/*/*", HALF_MADE.encode())
    assert done.exit == 0, done

    node.said(f"cd {MEDIA}/{folder}/renamed && for name in *; do mv $name new-$name; done")
    node.said(f"rm -r {MEDIA}/{folder}/deleted/*")
    wanted = listing(site, "node1", MEDIA, folder)
    lost.said("systemctl start sirikata-volumes-brick")
    site.await_whole()
    require_everywhere(site, folder, wanted)
    assert lost.said(f"stat --format=%U {REPLICA}/{folder}/*/*").split() == ["nobody"] * 6


def test_the_start_of_a_replica_deletes_no_content_that_someone_has_put_on_its_disk(site: Stores) -> None:
    node = site.machine("node2")
    node.said("systemctl stop sirikata-volumes-brick")
    try:
        node.said(f"set -e; cd {REPLICA}; mkdir copied; echo mine >copied/file; echo mine >copied.txt")
        node.said("/usr/lib/sirikata-cluster/launch volumes.disk")
        assert node.said(f"cd {REPLICA} && cat copied/file copied.txt") == "mine\nmine"
    finally:
        node.said(f"rm -rf {REPLICA}/copied*; systemctl start sirikata-volumes-brick")


def test_the_nightly_comparison_repairs_each_replica_from_the_majority(site: Stores) -> None:
    wanted = damage(site, "night")
    site.machine("node0").said(f"systemctl is-active sirikata-volumes-compare.timer && {NIGHT}")
    site.await_whole()
    require_everywhere(site, "night", wanted)
    require_losing_versions(site, "night")


def test_without_a_majority_an_alert_names_the_file_and_the_operator_decides(site: Stores) -> None:
    node = site.machine("node0")
    node.said(f"mkdir {MEDIA}/dispute; echo none >{MEDIA}/dispute/text")
    for number in range(3):
        change_one_replica(site, number, "dispute", f"echo {number} >text; echo {number} >name")
    node.said(NIGHT)

    problem = "the replicas disagree about media:/dispute/name, media:/dispute/text (no majority)"
    status = site.cluster.status()
    assert (status["volumes"][0]["state"], problem in status["problems"]) == ("degraded", True)
    assert "files would be missing" in site.cluster.fab("volume.backup", "media").err
    eventually(
        lambda: f"alert: {problem}" in site.cluster.ok("cluster.timeline", "--json").out,
        within=60,
        what="an alert",
    )

    page = (DOCS / "operations/volume-failures.md").read_text()
    [remedy] = re.findall("`sudo (.*volumes.compare --keep .*)`", page)
    for name in ("name", "text"):
        node.said(remedy.replace("NODE", "node1").replace("VOLUME:/PATH", f"media:/dispute/{name}"))
    site.await_whole()
    assert {site.machine(name).said(f"cat {REPLICA}/dispute/*") for name in site.nodes} == {"1\n1"}


def test_a_backup_has_the_files_that_a_replica_has_forgotten(site: Stores) -> None:
    node = site.machine("node0")
    node.said(f"mkdir {MEDIA}/saved && cd {MEDIA}/saved && for n in 0 1 2; do echo $n >$n; done")
    for number in range(3):
        change_one_replica(site, number, "saved", f"rm {number}")
    site.cluster.ok("volume.backup", "media")

    node.said(f"rm -r {MEDIA}/saved")
    site.cluster.ok("volume.restore", "media", "--path=saved")
    assert node.said(f"cat {MEDIA}/saved/*") == "0\n1\n2"


def test_a_full_volume_leaves_a_tenth_of_the_disk_to_users_other_than_root(site: Stores) -> None:
    nodes = [site.machine(name) for name in site.nodes]

    def leave(percent: float) -> None:
        for node in nodes:
            _, _, size, free = node.said("rm -f /srv/filler; df --block-size=1 --output=size,avail /").split()
            node.said(f"fallocate --length={int(int(free) - int(size) * percent / 100)} /srv/filler")

    def write() -> str:
        return nodes[0].sudo(f"mktemp --tmpdir={MEDIA}").err

    try:
        leave(9.5)
        eventually(lambda: "No space left" in write(), within=10, what="the volume is full")
        assert site.cluster.status()["volumes"][0]["free"] == 0
        leave(11)
        eventually(lambda: not write(), within=10, what="the volume has room")
    finally:
        for node in nodes:
            node.said("rm -f /srv/filler")
