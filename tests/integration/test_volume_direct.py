"""Services with a direct mount read what the other nodes have written, also after faults."""

import shlex
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor

import pytest

from .lab import Home, eventually
from .stores import FAULTS, Stores, described

pytestmark = pytest.mark.usefixtures("real_machines")

SLEEP = "/bin/sleep infinity"
UNIT = "sirikata-volumes-direct"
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
MAP = "import mmap; print(mmap.mmap(0, 0, prot=mmap.PROT_READ).readline().decode(), end='')"


@pytest.fixture(scope="module")
def shared_site(home: Home, suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stores]:
    made = described(home, tmp_path_factory.mktemp("direct"), volume=True, suite=suite, fencing=False)
    services = made.document["services"]
    services["files"]["volumes"] = ["media:./media:direct"]
    services["reader"] = {
        "command": SLEEP,
        "copies": "all",
        "volumes": ["media:/srv/direct:ro:direct", "media:/srv/cached:ro"],
    }
    made.up()
    yield made
    made.cluster.ok("down", "--delete-data")


@pytest.fixture
def site(shared_site: Stores) -> Stores:
    shared_site.await_whole()
    return shared_site


def require_exact_count(site: Stores, nodes: Sequence[str]) -> None:
    def run(node: str, command: str) -> str:
        return site.cluster.ok("service.run", "files", command, f"--on={node.removeprefix('node')}").out

    count = shlex.join(["python3", "-c", COUNTER, "media/locked"])
    run(nodes[0], "printf 00000 >media/locked")
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda node: run(node, count), nodes))
    total = 2 * ROUNDS * len(nodes)
    assert run(nodes[0], "cat media/locked").strip() == f"{total:05}" + "x" * total


def test_no_update_under_a_lock_is_lost_and_the_plan_is_empty(site: Stores) -> None:
    require_exact_count(site, site.nodes)
    assert site.steps() == []


def test_a_direct_mount_can_be_read_only(site: Stores) -> None:
    assert site.run("reader", "cat /srv/direct/first.txt").out == "from the release\n"
    assert "Read-only file system" in site.run("reader", "touch /srv/direct/new").err


def test_only_the_other_mount_can_map_a_file_as_shared_memory(site: Stores) -> None:
    command = shlex.join(["python3", "-c", MAP])
    assert site.run("reader", f"{command} </srv/cached/first.txt").out == "from the release\n"
    assert "No such device" in site.run("reader", f"{command} </srv/direct/first.txt").err


def test_the_services_recover_when_the_program_of_their_mount_is_killed(site: Stores) -> None:
    site.machine("node1").said(f"systemctl kill --signal=KILL {UNIT}")
    failure = "their mount has ended"
    eventually(lambda: failure in str(site.cluster.status()["failures"]), within=45, what="it is noticed")
    site.require_all_files()


def test_a_direct_mount_starts_while_a_node_is_lost_and_again_after_a_boot(site: Stores) -> None:
    assert FAULTS["power cut"].make(site.victim("node0"))
    site.await_writes(["node1", "node2"])
    site.machine("node2").said(f"systemctl stop {UNIT}")
    require_exact_count(site, ["node2", "node1"])

    FAULTS["power cut"].lift(site.victim("node0"))
    site.cluster.await_online()
    site.require_all_files()
    site.require_no_stale_read()


def test_a_roll_restarts_the_direct_mounts(site: Stores) -> None:
    def starts() -> set[str]:
        return {site.machine(node).said(f"systemctl show -P InvocationID {UNIT}") for node in site.nodes}

    before = starts()
    site.cluster.ok("cluster.roll", "--restart")
    site.require_all_files()
    assert not before & starts()


@pytest.mark.last
def test_the_removal_of_the_volume_leaves_no_mount(site: Stores) -> None:
    site.document |= {"volumes": {}, "services": {}}
    site.up("--yes", "--delete-data")
    for node in site.nodes:
        assert site.machine(node).ask("ls -A /var/lib/sirikata-volumes; pgrep -l gluster").out == ""
