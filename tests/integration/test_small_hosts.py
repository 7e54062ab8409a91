"""A database, a volume and a Redis on rented hosts with 2 GiB of memory and 8 GiB of disk."""

import os
from collections.abc import Iterator
from functools import partial

import pytest

from . import small
from .lab import eventually
from .rig import rig
from .stores import Stores, described
from .test_rented import HOSTS, documented_ports

pytestmark = pytest.mark.usefixtures("real_machines")

UNITS = "corosync pacemaker sirikata-etcd sirikata-patroni@db sirikata-proxy sirikata-redis-server@queue"
UNITS += " sirikata-volumes sirikata-volumes-brick puppetserver"
# Takes so many MiB, at a pace that leaves the kernel time to drop its caches, and keeps them for a while.
TAKE = """python3 -c 'from time import *; x = [sleep(0.01) or b"x" * 2**20 for _ in range({})]; sleep({})'"""


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stores]:
    folder = tmp_path_factory.mktemp("small")
    wanted = [{"name": host, "rented": True} for host in HOSTS]
    machines = {}
    try:
        with rig(f"small-{os.getpid()}", folder / "person", *wanted) as hosts:
            hosts.route(*(f"{protocol} dport {port}" for protocol, port in documented_ports()))
            hosts.know(*HOSTS)
            machines = {f"node{index}": hosts[host] for index, host in enumerate(HOSTS)}
            for machine in machines.values():
                small.shrink(machine)

            logins = [f"debian@{host}" for host in HOSTS]
            made = described(hosts.owner(folder / "home"), folder, volume=True, redis=True, hosts=logins)
            made.document["services"]["db"] = {"postgresql": {}}
            made.machines = dict(machines)

            made.document["services"]["keys"]["memory"] = "1G"
            warnings = made.fab("plan").err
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


def require_whole(site: Stores) -> None:
    site.await_whole()
    is_well = partial(site.cluster.fab, "cluster.status", "--check")
    eventually(lambda: is_well().exit == 0, within=60, what="the status has no problem")


def test_an_application_gets_700_mb_beside_the_puppet_master_and_full_buffers(site: Stores) -> None:
    fill = "create table filler as select repeat('x', 1000) from generate_series(1, 200000)"
    copy = f'cd /; runuser -u postgres -- psql db -c "{fill}"'
    assert 0 in [site.machine(name).sudo(copy).exit for name in site.nodes], "the primary takes it"
    before = processes(site)

    done = site.cluster.fab("service.run", "files", TAKE.format(700, 20), "--on=0")
    assert done.exit == 0, done
    assert processes(site) == before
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
