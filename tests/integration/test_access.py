"""What a local node can reach, on a host that is offline and has nothing but the servers of the test."""

import os
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from tests.paths import ROOT

from .island import LINK_LOCAL, NAME, OTHER_CLUSTER, REMOTE, Island
from .lab import BUSY, FAB, MACHINE, Cluster, Done, Home, call, eventually

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root, to run fab in other namespaces")

OFFLINE = "The host cannot reach its Debian mirror"
CURL = "curl --silent --noproxy '*' --max-time 20"


@dataclass
class Host(Home):
    """A home whose commands all run on the island."""

    island: Island = field(default_factory=Island)

    def fab(self, *arguments: str, timeout: float = 900) -> Done:
        command = self.island.command("env", f"--chdir={ROOT}", str(FAB), *arguments)
        return call(command, env=self.env, timeout=timeout)

    def boot(self) -> None:
        self.island.start()
        # In a shared cache, this host would find what a cluster with a network has just downloaded.
        cache = "/var/cache/sirikata-cluster/archive"
        self.shell(f"mkdir -p {cache}; mount -t tmpfs none {cache}")

    def shell(self, script: str) -> str:
        done = call(self.island.command("sh", "-ec", script))
        assert done.exit == 0, done
        return done.out

    @property
    def cluster(self) -> Cluster:
        return Cluster(self, "island")

    def on_node(self, script: str) -> Done:
        return call(self.island.command(str(MACHINE), "exec", self.cluster.id, "node0", "sh", "-c", script))

    def node_reaches(self, host: str) -> bool:
        return self.on_node(f"{CURL} http://{host}/").out == "hello"

    def firewall(self) -> str:
        return self.shell("nft list ruleset; cat /proc/sys/net/ipv4/ip_forward")

    def cgroups(self) -> list[Path]:
        roots = ("/sys/fs/cgroup", "/sys/fs/cgroup/unified")
        paths = [Path(root, "sirikata-cluster", self.cluster.id) for root in roots]
        return [path for path in paths if path.exists()]

    def kill(self, name: str = "") -> None:
        """Kill one of the cluster's programs, or all of them and its machines."""
        cgroup = self.cgroups()[0] / name
        (cgroup / "cgroup.kill").write_text("1")
        eventually(lambda: "populated 0" in (cgroup / "cgroup.events").read_text(), within=10, what="killed")


@pytest.fixture(scope="module")
def offline(real_machines: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Host]:
    online = Home(tmp_path_factory.mktemp("island"))
    online.ok("local.prepare", "--outbound", "local.image", timeout=1800)
    online.ok("local.create", "island", "1", "--profile=cloud")
    host = Host(online.path)
    host.boot()
    try:
        yield host
    finally:
        host.shell(f"{MACHINE} purge {host.cluster.id}")
        host.island.stop()


@pytest.fixture
def host(offline: Host) -> Host:
    """The host, with a running cluster that has no outbound access."""
    options = ["--no-outbound"] if offline.cluster.spec().get("outbound") else []
    offline.cluster.ok("up", *options)
    return offline


def test_a_new_node_reaches_no_other_system(host: Host) -> None:
    assert not host.node_reaches(REMOTE)
    assert host.on_node(f"getent hosts {NAME}").exit == 2


@pytest.mark.parametrize(
    "installer", ["apt-get install -y", "/usr/local/lib/sirikata-cluster/install-packages"]
)
def test_an_installation_says_at_once_that_the_host_is_offline(host: Host, installer: str) -> None:
    done = host.on_node(f"{installer} hello")
    assert done.exit != 0
    assert OFFLINE in done.err
    assert "signed" not in done.err
    assert "apt could not install" not in done.err, "it tried again"
    assert done.seconds < 10 * BUSY


def test_outbound_access_is_turned_on_and_off_in_place(host: Host) -> None:
    firewall = host.firewall()
    machines = host.shell(f"{MACHINE} list {host.cluster.id}")

    host.cluster.ok("up", "--outbound")
    assert host.node_reaches(NAME)
    assert host.firewall() == firewall
    assert "no changes" in host.cluster.ok("up").err

    host.cluster.ok("up", "--no-outbound")
    assert not host.node_reaches(REMOTE)
    assert "nameserver" not in host.on_node("cat /etc/resolv.conf").out
    assert "outbound" not in host.shell("ip netns list")
    assert host.shell(f"{MACHINE} list {host.cluster.id}") == machines


def test_link_local_addresses_other_clusters_and_the_loopback_stay_closed(host: Host) -> None:
    host.cluster.ok("up", "--outbound")
    assert host.node_reaches(REMOTE)
    for address in (LINK_LOCAL, OTHER_CLUSTER):
        host.shell(f"bash -c ': </dev/tcp/{address}/80'")
        assert not host.node_reaches(address)
    # The addresses that slirp4netns gives to the host's loopback and to its name server.
    assert not host.node_reaches("192.0.2.2")
    assert not host.node_reaches("192.0.2.3")


def test_up_restarts_the_package_server_and_the_router(host: Host) -> None:
    host.cluster.ok("up", "--outbound")
    host.kill("_archive")
    host.kill("_outbound")

    host.cluster.ok("up")
    assert OFFLINE in host.on_node("apt-get update").err
    assert host.node_reaches(NAME)


def test_both_start_with_the_first_machine_after_a_reboot_of_the_host(host: Host) -> None:
    host.cluster.ok("up", "--outbound")
    host.kill()
    host.island.stop()
    host.boot()

    host.shell(f"{MACHINE} on {host.cluster.id} node0")
    eventually(lambda: host.node_reaches(NAME), within=20, what="the node has outbound access")
    assert OFFLINE in host.on_node("apt-get update").err


def test_down_leaves_nothing_on_the_host(host: Host) -> None:
    host.cluster.ok("up", "--outbound")
    host.cluster.ok("down")
    assert host.shell("ip netns list; nft list ruleset; ip -brief link show type veth") == ""
    assert not host.cgroups()
    assert not list(Path("/var/lib/sirikata-cluster").glob(f"*/{host.cluster.id}"))
