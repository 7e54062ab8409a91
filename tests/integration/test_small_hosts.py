"""A database, a volume and a Redis on rented hosts with 2 GiB of memory and 8 GiB of disk."""

import json
import os
import shlex
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from functools import partial

import pytest

from . import small
from .lab import Machine, eventually
from .rig import rig
from .stores import Stores, described
from .test_rented import HOSTS, documented_ports

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(2400)]  # with new hosts

UNITS = "corosync pacemaker sirikata-etcd sirikata-patroni@db sirikata-proxy sirikata-redis-server@queue"
UNITS += " sirikata-volumes sirikata-volumes-brick puppetserver"
# Takes so many MiB, at a pace that leaves the kernel time to drop its caches, and keeps them for a while.
TAKE = """python3 -c 'from time import *; x = [sleep(0.01) or b"x" * 2**20 for _ in range({})]; sleep({})'"""
# Takes the last memory so slowly that the kernel would evict the code of all programs before it kills one.
LEAK = """
import pathlib, re, time
kept = []
while True:
    available = int(re.search("MemAvailable: *([0-9]+)", pathlib.Path("/proc/meminfo").read_text())[1])
    time.sleep(0.01 if available > 250_000 else 0.3)
    kept.append(b"x" * 2**20)
"""
FILL = "while :; do head --bytes=100M /dev/zero >>{}; done"
# Saves 4 MiB several times a second, and so needs no more space.
OVERWRITE = """
import os, time
state = os.open("/srv/state", os.O_WRONLY | os.O_CREAT)
while True:
    os.pwrite(state, b"x" * 2**22, 0)
    os.fsync(state)
    time.sleep(0.2)
"""
# Takes all but 250 MB in small steps, at about the pace at which OVERWRITE writes.
SQUEEZE = """while [ $(df --output=avail -m / | tail -n 1) -gt 250 ]; do
  fallocate --length=10M $(mktemp /srv/filler.XXXXXX); sleep 0.5
done"""
LEAVE_550_MB = "fallocate --length=$(($(df --output=avail -m / | tail -n 1) - 550))M /srv/ballast"
TRIGGER = "/run/begin"


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stores]:
    folder = tmp_path_factory.mktemp("small")
    wanted = [{"name": host, "rented": True} for host in HOSTS]
    machines = {}
    try:
        with rig(f"small-{os.getpid()}", folder / "person", *wanted) as hosts, ExitStack() as limits:
            hosts.route(*(f"{protocol} dport {port}" for protocol, port in documented_ports()))
            hosts.know(*HOSTS)
            machines = {f"node{index}": hosts[host] for index, host in enumerate(HOSTS)}
            for machine in machines.values():
                limits.enter_context(small.shrunk(machine))

            logins = [f"debian@{host}" for host in HOSTS]
            made = described(hosts.owner(folder / "home"), folder, volume=True, redis=True, hosts=logins)
            made.document["services"]["db"] = {"postgresql": {}}
            made.machines = dict(machines)

            made.document["services"]["keys"]["memory"] = "1G"
            plan = made.fab("plan")
            assert "set up the firewall" in plan.out
            warnings = plan.err
            assert "node0 has 1950 MiB of memory, but may need 2430" in " ".join(warnings.split())
            assert "node1 has" not in warnings
            del made.document["services"]["keys"]["memory"]

            assert "of memory" not in made.up().err
            yield made
    finally:
        for machine in machines.values():
            small.forget(machine)


def processes(site: Stores) -> list[str]:
    """The main processes of the cluster on the host of the Puppet master, and PostgreSQL's own."""
    node = site.machine("node0")
    units = node.said(f"systemctl show --value --property=MainPID {UNITS}").split()
    assert "0" not in units
    return [*units, node.said("pgrep --full '^postgres: .*checkpointer'")]


def alerts(site: Stores, since: float) -> list[str]:
    lines = site.machine("node1").said("cat /var/lib/sirikata-cluster/events/timeline.jsonl").splitlines()
    events = [json.loads(line) for line in lines]
    return [event["detail"] for event in events if event["kind"] == "alert" and event["time"] > since]


def await_alert(site: Stores, since: float, text: str) -> None:
    eventually(lambda: text in alerts(site, since), within=60, what=text)


@contextmanager
def hog(site: Stores, command: str) -> Iterator[None]:
    """A service of root on the first host, which runs a command once."""
    node = site.machine("node0")
    script = f"until rm {TRIGGER} 2>/dev/null; do sleep 1; done; {command}"
    site.cluster.ok(
        "service.add",
        "hog",
        f"/bin/sh -c {shlex.quote(script)}",
        "--user=root",
        "--on=0",
        "--no-failover",
    )
    try:
        node.said(f"touch {TRIGGER}")
        yield
    finally:
        site.cluster.ok("service.remove", "hog")


@contextmanager
def puppet_runs(node: Machine) -> Iterator[None]:
    """Keeps the agent busy, because its regular run can come at any moment."""
    node.said("touch /run/again")
    node.said("systemd-run --unit=again sh -c 'while [ -e /run/again ]; do puppet agent --test; done'")
    try:
        yield
    finally:
        node.said("rm /run/again")
        eventually(lambda: node.sudo("systemctl is-active again").exit != 0, within=300, what="the run ends")


def require_whole(site: Stores) -> None:
    site.await_whole()
    is_well = partial(site.cluster.fab, "cluster.status", "--check")
    eventually(lambda: is_well().exit == 0, within=60, what="the status has no problem")


def test_an_application_gets_700_mb_beside_a_puppet_run_and_full_buffers(site: Stores) -> None:
    fill = "create table filler as select repeat('x', 1000) from generate_series(1, 200000)"
    copy = f'cd /; runuser -u postgres -- psql db -c "{fill}"'
    assert 0 in [site.machine(name).sudo(copy).exit for name in site.nodes], "the primary takes it"
    before = processes(site)

    with puppet_runs(site.machine("node0")):
        done = site.cluster.fab("service.run", "files", TAKE.format(700, 60), "--on=0")
    assert done.exit == 0, done
    assert processes(site) == before
    require_whole(site)


def test_a_service_that_leaks_memory_is_killed_before_the_node_stalls(site: Stores) -> None:
    before = processes(site)
    since = time.time()
    assert site.machine("node0").sudo("cat >/srv/leak.py", LEAK.encode()).exit == 0
    with hog(site, "exec python3 /srv/leak.py"):
        await_alert(site, since, "node0 has killed hog for lack of memory")
    assert processes(site) == before
    require_whole(site)
    assert [text for text in alerts(site, since) if "hog" not in text] == []


def test_a_service_that_fills_the_disk_stays_off_that_node_until_it_has_room(site: Stores) -> None:
    node = site.machine("node0")
    before = processes(site)
    since = time.time()

    def runs() -> bool:
        return node.sudo("systemctl is-active sirikata-service-hog").exit == 0

    with hog(site, FILL.format("/srv/filler")):
        try:
            await_alert(site, since, "node0 has killed hog for filling its disk")
            assert not runs()
            assert "it has filled the disk" in " ".join(site.cluster.fab("cluster.status").out.split())
            assert int(node.said("df --output=avail -m / | tail -n1")) > 200
            site.await_writes(site.nodes)
        finally:
            node.said("rm /srv/filler")
        eventually(runs, within=60, what="it starts again")
    assert processes(site) == before
    require_whole(site)
    site.require_all_files()


def test_a_service_that_overwrites_a_file_keeps_running_while_something_else_fills_the_disk(
    site: Stores,
) -> None:
    node = site.machine("node0")
    since = time.time()
    main_pid = "systemctl show --value --property=MainPID sirikata-service-hog"
    with hog(site, f"exec python3 -c {shlex.quote(OVERWRITE)}"):
        try:
            eventually(lambda: node.sudo("test -s /srv/state").exit == 0, within=30, what="it writes")
            before = node.said(main_pid)
            node.said(f"{LEAVE_550_MB}; {SQUEEZE}")
            assert node.said(main_pid) == before
        finally:
            node.said("rm -f /srv/ballast /srv/filler.* /srv/state")
    assert [text for text in alerts(site, since) if "killed" in text] == []
    require_whole(site)


def test_a_command_that_takes_all_memory_is_the_one_that_fails(site: Stores) -> None:
    before = processes(site)
    done = site.cluster.fab("service.run", "files", TAKE.format(3000, 0), "--on=0")
    assert done.exit != 0, done
    assert processes(site) == before
    require_whole(site)
    site.require_all_files()


def test_a_build_that_takes_all_memory_is_the_one_that_fails(site: Stores) -> None:
    before = processes(site)
    site.document["services"]["keys"]["build"] = TAKE.format(3000, 0)
    try:
        done = site.fab("up")
    finally:
        del site.document["services"]["keys"]["build"]
    assert (done.exit != 0, "build" in done.err) == (True, True), done
    assert processes(site) == before
    require_whole(site)


def test_a_build_that_fills_the_disk_fails_and_leaves_nothing(site: Stores) -> None:
    before = processes(site)
    since = time.time()
    site.document["services"]["keys"]["build"] = FILL.format("$$XDG_CACHE_HOME/filler")
    try:
        done = site.fab("up")
    finally:
        del site.document["services"]["keys"]["build"]
    assert (done.exit != 0, "it was killed because it filled the disk" in done.err) == (True, True), done
    await_alert(site, since, "node1 has killed the build of keys for filling its disk")
    assert processes(site) == before
    require_whole(site)
    site.require_all_files()
