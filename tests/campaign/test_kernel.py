"""One node on Debian 13's own kernel, to see what containers ignore.  It needs an idle x86-64 host.

The node is set up as a container, and then boots in QEMU's emulation.  The Puppet master stays a container.
There is no database, which would need three nodes.  On two cores, their heartbeats alone fill the emulator.
"""

import os
import re
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from http.client import HTTPException
from pathlib import Path

import pytest

from fabfile.effects.host import reaches

from ..integration.lab import eventually
from ..integration.production.world import PROJECT
from ..integration.registry import base_layer, layer, save
from ..integration.rig import Rig, rig
from ..integration.stores import MEDIA, Stores, described
from ..integration.test_small_hosts import FILL, LEAK
from ..integration.web import Site, own_authority
from .emulator import Emulated, emulated

pytestmark = pytest.mark.usefixtures("real_machines")

HOSTS = ("one", "master")
DOMAIN = "site.example.org"
ORDERS_DOMAIN = "orders.example.org"
# A service that runs each script which a test hands it.
SERVANT = "while sleep 2; do if mv /tmp/order /tmp/taken 2>/dev/null; then sh /tmp/taken; fi; done"
GROUP = "/sys/fs/cgroup/sirikata_services.slice/sirikata-service-limited.service"
ESSENTIAL = "corosync pacemaker sirikata-redis-server@queue"
ESSENTIAL += " sirikata-proxy sirikata-volumes sirikata-volumes-brick"
# The emulator writes only a few MB each second.
BALLAST = "fallocate -l $(($(df --output=avail -m / | tail -n 1) - 550))M /var/tmp/ballast"
EXPORTERS = {9100: "node_memory_MemTotal_bytes", 9664: "ha_cluster_corosync_quorate 1"}


@pytest.fixture(scope="module")
def hosts(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Rig]:
    home = tmp_path_factory.mktemp("kernel") / "person"
    with rig(f"kernel-{os.getpid()}", home, *({"name": host, "packages": True} for host in HOSTS)) as made:
        made.know(*HOSTS)
        with (home / ".ssh/config").open("a") as config:
            config.write("Host *\n  User debian\n  ConnectTimeout 120\n")
        yield made


def orders_container(folder: Path) -> dict[str, object]:
    """The service of the story of production that has SQLite on a replicated disk."""
    code = layer({"app.py": (PROJECT / "app.py").read_bytes()})
    save(folder / "orders.tar", [base_layer(), code], Entrypoint=["python3", "/app.py"], Cmd=["disk"])
    (folder / "hello.sh").write_text("#!/bin/sh\necho hello\n")
    return {
        "image": "./orders.tar",
        "volumes": ["archive:/archive"],
        "env": {"SQLITE_FILE": "/archive/orders.sqlite3"},
        "configs": {"/opt/hello": "./hello.sh"},
        "domain": ORDERS_DOMAIN,
        "port": 8000,
        "ready": "/disk",
        "start-timeout": 300,
    }


@pytest.fixture(scope="module")
def site(hosts: Rig) -> Stores:
    folder = hosts.home.parent
    web = {
        "source": "./ledgers",
        "command": "/usr/bin/python3 -m http.server --bind 127.0.0.1 8000",
        "user": "shop",
        "redis": "queue",
        "volumes": ["media:./media"],
        "scratch": ["./cache"],
        "domain": DOMAIN,
        "port": 8000,
    }
    limited = {"command": f"/bin/sh -c '{SERVANT}'", "memory": "50M", "cpu": "10%", "user": "root"}
    services = {"queue": {"redis": {}}, "web": web, "limited": limited, "orders": orders_container(folder)}
    made = described(hosts.owner(folder / "home"), folder, volume=True, services=services, packages=[])
    made.document |= {"hosts": ["one"], "puppet-master": hosts.hosts["master"].address, "metrics": True}
    made.document["volumes"]["archive"] = {"disk": "100M"}
    made.up()
    return made


@pytest.fixture(scope="module")
def node(hosts: Rig, site: Stores) -> Iterator[Emulated]:
    with emulated(hosts, "one", site.folder) as host:
        yield host


def await_site(site: Stores, node: Emulated, domain: str = DOMAIN, path: str = "/media/") -> Site:
    web = Site(domain, node.address, own_authority(site.cluster))

    def responds() -> bool:
        with suppress(OSError, HTTPException):
            return web.request(path)[0] == 200
        return False

    eventually(responds, within=180, what=f"{domain} lists its files")
    return web


def await_orders(site: Stores, node: Emulated) -> Site:
    return await_site(site, node, ORDERS_DOMAIN, "/disk")


@contextmanager
def order_kept(site: Stores, node: Emulated) -> Iterator[None]:
    """Assert that the container's disk has an order after the block that it has confirmed before."""
    order = os.urandom(8).hex()
    assert await_orders(site, node).request(f"/disk/{order}", b"order")[0] == 200
    yield
    assert order.encode() in await_orders(site, node).request("/disk")[1]


def messages(node: Emulated, pattern: str, boot: int = 0) -> str:
    """Those of systemd and of the kernel that match."""
    return node.sudo(f"journalctl --quiet --boot={boot} --grep='{pattern}' _PID=1 + _TRANSPORT=kernel").out


def await_alert(node: Emulated, pattern: str) -> None:
    search = f"grep -q '{pattern}' /var/lib/sirikata-cluster/events/timeline.jsonl"
    eventually(lambda: node.sudo(search).exit == 0, within=60, what=pattern)


def essential_processes(node: Emulated) -> list[str]:
    pids = node.said(f"systemctl show --value --property=MainPID {ESSENTIAL}").split()
    assert "0" not in pids
    return pids


def test_the_node_boots_in_order_and_serves_by_itself(site: Stores, node: Emulated) -> None:
    await_site(site, node)

    assert "deb13" in node.said("uname -r")
    assert node.said("aa-enabled") == "Yes"
    assert node.said("stat --file-system --format=%T /tmp /sys/fs/cgroup").split() == ["tmpfs", "cgroup2fs"]
    assert (
        node.said("findmnt --noheadings --output=FSTYPE /var/lib/sirikata-volumes/mount") == "fuse.glusterfs"
    )
    assert messages(node, "ordering cycle|apparmor=.DENIED") == ""
    assert node.said("systemctl --failed --no-legend") == ""
    assert not reaches(node.address, 24007)


def test_a_service_has_its_sandbox_its_volume_and_its_redis(site: Stores, node: Emulated) -> None:
    await_site(site, node)
    script = "touch media/file cache/file; stat --file-system --format=%T cache; touch file"
    done = site.run("web", f'{script}; redis-cli --no-auth-warning -u "$REDIS_URL" ping')
    assert done.out.split() == ["tmpfs", "PONG"], done
    assert "Read-only file system" in done.err
    node.said(f"test -e {MEDIA}/file")


def test_a_container_has_its_disk_and_runs_its_configs_under_apparmor(site: Stores, node: Emulated) -> None:
    assert "noexec" in node.said("findmnt --noheadings --output=OPTIONS /run")
    with order_kept(site, node):
        done = site.run("orders", "/opt/hello; stat --file-system --format=%T /archive")
    assert done.out.split() == ["hello", "ext2/ext3"], done
    assert messages(node, "apparmor=.DENIED") == ""


def test_a_step_of_the_clock_restarts_nothing(site: Stores, node: Emulated) -> None:
    await_orders(site, node)
    before = essential_processes(node)
    runs = "systemctl show --value --property=InvocationID sirikata-service-web sirikata-service-orders"
    former_runs = node.said(runs)
    for step in ("+1 hour", "-1 hour"):
        with order_kept(site, node):
            # Long enough for each monitor and each heartbeat.
            node.said(f"date --set='{step}'; sleep 30")
    assert (essential_processes(node), node.said(runs)) == (before, former_runs)


def test_a_reboot_stops_everything_in_order(site: Stores, node: Emulated) -> None:
    with order_kept(site, node):
        node.reboot()
    assert messages(node, "timed out. Killing|Failed unmounting|I/O error", boot=-1) == ""


def test_the_kernel_enforces_the_limits_of_a_service(site: Stores, node: Emulated) -> None:
    await_site(site, node)
    node.said("echo 'timeout 20 sha256sum /dev/zero' >/tmp/order")
    counts = node.said(f"sleep 5; cat {GROUP}/cpu.stat; sleep 10; cat {GROUP}/cpu.stat")
    before, after = map(int, re.findall("usage_usec ([0-9]+)", counts))
    assert 0.5 < (after - before) / 1e6 < 1.5

    node.said("echo 'tail /dev/zero' >/tmp/order")
    await_alert(node, "has killed.* limited.* for lack of memory")


@pytest.mark.parametrize(
    ("command", "cause"),
    [
        pytest.param("tail /dev/zero", "for lack of memory", id="memory"),
        pytest.param(f"python3 -c '{LEAK}'", "for lack of memory", id="leak"),
        pytest.param(FILL.format("/var/tmp/filler"), "because it filled the disk", id="disk"),
    ],
)
def test_a_command_that_takes_everything_is_the_one_that_fails(
    site: Stores, node: Emulated, command: str, cause: str
) -> None:
    await_site(site, node)
    before = essential_processes(node)
    try:
        if "disk" in cause:
            node.said(BALLAST)
        done = site.run("web", command)
        assert (done.exit != 0, f"it was killed {cause}" in done.err) == (True, True), done
        await_site(site, node)
    finally:
        node.said("rm -f /var/tmp/filler /var/tmp/ballast")
    assert essential_processes(node) == before


def test_a_power_cut_keeps_an_unsynced_file_in_the_volume_and_the_disks_commits(
    site: Stores, node: Emulated
) -> None:
    await_site(site, node)
    with order_kept(site, node):
        node.said(f"echo kept >{MEDIA}/unsynced; echo lost >/srv/unsynced")
        node.cut_power()
        node.switch_on()

    assert await_site(site, node).request("/media/unsynced") == (200, b"kept\n")
    assert "lost" not in node.sudo("cat /srv/unsynced").out


@pytest.mark.last
def test_only_its_clients_reach_the_metrics(hosts: Rig, site: Stores, node: Emulated) -> None:
    """Without the firewall, which would hide a filter of systemd that does not work."""
    await_site(site, node)
    client = hosts.hosts["master"]
    site.document |= {"metrics-clients": [f"{client.address}/32"], "firewall": False}
    site.up()
    for port, line in EXPORTERS.items():
        url = f"http://{node.address}:{port}/metrics"
        assert line in client.machine.said(f"curl --silent --retry 6 --retry-connrefused {url}")
        assert not reaches(node.address, port)
