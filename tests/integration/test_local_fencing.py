"""The power of local machines, cut by their host when another machine requests it: two bare machines without
a cluster."""

import os
import shutil
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.paths import DATA

from .lab import SUDO, Done, Machine, call, eventually, machine

KEY = "00112233445566778899aabbccddeeff"
STATE = Path(os.environ.get("SIRIKATA_LOCAL_STATE", "/var/lib/sirikata-cluster"))


class Pair:
    """Two machines, each with the agent and the cluster's secret."""

    def __init__(self, cluster: str) -> None:
        self.cluster = cluster
        self.host = machine("network", cluster).out.split("\t")[1].strip()
        self.nodes = [Machine(cluster, f"node{index}") for index in range(2)]

    def boot(self) -> None:
        prefix = self.host.rpartition(".")[0]
        for index, node in enumerate(self.nodes):
            address = f"{prefix}.{10 + index}"
            done = machine("boot", self.cluster, node.name, address, "trixie", stdin=b"#cloud-config\n")
            assert done.exit == 0, done

    def give_key(self) -> None:
        for node in self.nodes:
            node.said("mkdir -p /etc/sirikata-cluster")
            done = node.sudo(
                "install -m 0600 /dev/stdin /etc/sirikata-cluster/fencing.key", stdin=KEY.encode()
            )
            assert done.exit == 0, done
            node.said("sync --file-system /etc")

    def fence(self, asker: int, action: str, target: str, *more: str) -> Done:
        """What the agent on one of them says."""
        options = [f"action={action}", f"address={self.host}:5470", f"cluster={self.cluster}"]
        lines = "\n".join([*options, f"port={target}", *more])
        return self.nodes[asker].sudo("exec fence_sirikata_local", stdin=lines.encode())

    def states(self) -> dict[str, tuple[str, str]]:
        """By name: the state of each machine, and its process 1."""
        lines = machine("list", self.cluster).out.splitlines()
        return {line.split("\t")[0]: (line.split("\t")[2], line.split("\t")[3]) for line in lines}

    def control_group(self, name: str) -> Path:
        places = (
            Path("/sys/fs/cgroup/unified/sirikata-cluster", self.cluster, name),
            Path("/sys/fs/cgroup/sirikata-cluster", self.cluster, name),
            Path("/sys/fs/cgroup/system.slice", f"sirikata-{self.cluster}.{name}.service"),
        )
        return next(place for place in places if place.exists())

    def listeners(self) -> list[str]:
        """The processes of the listener."""
        found = call(["pgrep", "-f", f"^python3 .*fencing.py .* {self.cluster} "]).out
        return found.split()

    def log(self) -> str:
        return call([*SUDO, "cat", str(STATE / "fencing" / self.cluster / "log")]).out


@pytest.fixture(scope="module")
def bare(real_machines: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Pair]:
    """The machines, and a listener that was started from a checkout that is gone."""
    assert machine("image", "trixie", timeout=1800).exit == 0
    cluster = f"fencing-{os.getpid()}"
    try:
        pair = Pair(cluster)
        pair.boot()
        checkout = tmp_path_factory.mktemp("checkout") / "local"
        shutil.copytree(DATA / "local", checkout)
        done = call([*SUDO, str(checkout / "machine"), "listen", cluster], stdin=KEY.encode())
        assert done.exit == 0, done
        shutil.rmtree(checkout)
        pair.give_key()
        yield pair
    finally:
        machine("purge", cluster)
        assert not (STATE / "fencing" / cluster).exists()


@pytest.fixture
def pair(bare: Pair) -> Pair:
    """Both machines run."""
    for node in bare.nodes:
        assert machine("on", bare.cluster, node.name).exit == 0
    return bare


def test_off_means_that_no_process_is_left_even_of_a_frozen_machine(pair: Pair) -> None:
    top = pair.control_group("node1")
    assert call([*SUDO, "tee", str(top / "cgroup.freeze")], stdin=b"1").exit == 0
    # The kernel stops its processes one after the other (cgroup v2, "cgroup.freeze").
    eventually(lambda: "frozen 1" in (top / "cgroup.events").read_text(), within=20, what="it is frozen")
    assert pair.fence(0, "off", "node1").exit == 0
    assert pair.states()["node1"] == ("stopped", "-")
    eventually(lambda: not top.exists(), within=10, what="its control group is removed, too")
    assert pair.fence(0, "status", "node1").exit == 2
    assert pair.log().endswith("\tnode0\toff\tnode1\toff\n")
    assert pair.fence(0, "on", "node1").exit == 0


def test_a_machine_that_is_rebooted_runs_again_soon(pair: Pair) -> None:
    before = pair.states()["node1"]
    assert pair.fence(0, "reboot", "node1").exit == 0
    eventually(lambda: pair.states()["node1"][0] == "running", within=10, what="it boots")
    assert pair.states()["node1"] != before


def test_a_machine_that_the_user_switched_off_stays_off(pair: Pair) -> None:
    assert machine("off", pair.cluster, "node1").exit == 0
    assert pair.fence(0, "reboot", "node1").exit == 0
    refused = pair.fence(0, "on", "node1")
    assert refused.exit == 1 and "the user switched node1 off" in refused.err
    assert pair.states()["node1"][0] == "stopped"


def test_of_two_machines_that_fence_each_other_one_survives(pair: Pair) -> None:
    for asker, target in enumerate(("node1", "node0")):
        assert pair.fence(asker, "status", target).exit == 0, "otherwise there is no race"
    before = pair.states()
    with ThreadPoolExecutor() as pool:
        list(pool.map(pair.fence, (0, 1), ("off", "off"), ("node1", "node0")))
    assert sorted(pair.states()[name] == before[name] for name in before) == [False, True]


def test_another_secret_is_refused_and_logged(pair: Pair) -> None:
    pair.nodes[0].said("printf %032d 7 >/root/other.key")
    before = pair.states()
    refused = pair.fence(0, "off", "node1", "key_file=/root/other.key")
    assert refused.exit == 1 and "the signature is wrong" in refused.err
    assert "\tnode0\toff\tnode1\trefused: the signature is wrong" in pair.log()
    assert pair.states() == before


def test_a_listener_that_is_killed_is_back_before_the_agent_gives_up(pair: Pair) -> None:
    killed = pair.listeners()
    assert call([*SUDO, "kill", "-9", *killed]).exit == 0
    assert pair.fence(0, "monitor", "").exit == 0
    assert not set(killed) & set(pair.listeners())


def test_a_listener_that_responds_is_left_alone(pair: Pair) -> None:
    before = pair.listeners()
    assert machine("listen", pair.cluster, stdin=KEY.encode()).exit == 0
    assert pair.listeners() == before != []


def test_other_accounts_of_a_machine_do_not_keep_its_agent_from_fencing(pair: Pair) -> None:
    hold = f"[socket.create_connection(('{pair.host}', 5470)) for _ in range(8)]; print(flush=True)"
    program = f"import socket, time; held = {hold}; time.sleep(4)"
    as_nobody = f'runuser -u nobody -- python3 -c "{program}" >/run/held 2>&1 &'
    pair.nodes[0].said(f"{as_nobody} until [ -s /run/held ]; do sleep 0.1; done")
    assert pair.fence(0, "status", "node1").exit == 0


def test_the_listener_goes_with_the_last_machine_and_comes_with_the_first(pair: Pair) -> None:
    machine("off", pair.cluster, "node1")
    pair.nodes[0].sudo("systemctl --no-block poweroff --force")
    eventually(lambda: not pair.listeners(), within=20, what="the listener ended")
    assert machine("on", pair.cluster, "node0").exit == 0
    assert pair.listeners()
    assert pair.fence(0, "list", "").out.split() == ["node0", "node1"]


@pytest.mark.last
def test_a_removed_machine_counts_as_off(pair: Pair) -> None:
    assert machine("remove", pair.cluster, "node1").exit == 0
    assert pair.fence(0, "reboot", "node1").exit == 0
    assert pair.fence(0, "off", "node2").exit == 1
    assert list(pair.states()) == ["node0"]
