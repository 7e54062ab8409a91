"""Rented hosts with rows, files and keys are replaced as docs/operations/lost-machines.md says."""

import os
from collections.abc import Iterator
from dataclasses import dataclass

import pytest

from .lab import eventually, machine
from .rig import Rig, rig
from .shop import Shop, shop
from .test_rented import HOSTS, documented_ports

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(3600)]

SPARES = ("four", "five", "six")


@dataclass
class Rental:
    site: Shop
    hosts: Rig

    def list_host(self, index: int, name: str) -> None:
        """Write a new host into the cluster file."""
        self.site.document["hosts"][index] = f"debian@{name}"
        self.site.machines[f"node{index}"] = self.hosts[name]

    def destroy_host(self, index: int) -> None:
        name = self.site.document["hosts"][index].removeprefix("debian@")
        assert machine("remove", self.hosts.hosts[name].cluster, name).exit == 0

    def require_whole(self, content: list[str]) -> None:
        """Check that the data is unchanged, has all its replicas again, and can be written."""
        assert self.site.read() == content
        cluster = self.site.cluster
        eventually(lambda: cluster.fab("cluster.status", "--check").exit == 0, within=180, what="all is well")
        assert self.site.steps() == []
        self.site.write("afterwards")


@pytest.fixture(scope="module")
def rental(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Rental]:
    folder = tmp_path_factory.mktemp("rental")
    # Puppet's packages save minutes here.  The part pages-production replaces a host that lacks them.
    wanted = [{"name": host, "rented": True, "packages": True} for host in (*HOSTS, *SPARES)]
    with rig(f"rented-{os.getpid()}", folder / "person", *wanted) as hosts:
        hosts.route(*(f"{protocol} dport {port}" for protocol, port in documented_ports()))
        hosts.know(*hosts.hosts)
        home = hosts.owner(folder / "home")
        home.environment["TOKEN"] = "a-secret"
        site = shop(home, folder, hosts=[f"debian@{host}" for host in HOSTS])
        del site.document["outbound"]
        site.machines = {f"node{index}": hosts[host] for index, host in enumerate(HOSTS)}
        site.up()
        site.write("before")
        yield Rental(site, hosts)


def test_a_working_host_with_the_puppet_master_is_replaced(rental: Rental) -> None:
    content = rental.site.read()

    rental.site.cluster.ok("cluster.nodes.replace", "0", "--host=debian@four", timeout=2000)
    rental.list_host(0, "four")
    rental.site.up()

    rental.require_whole(content)


def test_the_last_host_gives_its_data_to_two_new_hosts(rental: Rental) -> None:
    site = rental.site
    site.cluster.ok("postgresql.switch", "db", "--index=1")
    content = site.read()
    rental.destroy_host(0)
    rental.destroy_host(1)

    for index, name in enumerate(("five", "six")):
        site.cluster.ok("adhoc.replace", str(index), f"debian@{name}")
        rental.list_host(index, name)
    stopped = site.fab("up", "--yes")
    assert stopped.exit == 1 and "postgresql.promote" in stopped.err, stopped
    site.cluster.ok("postgresql.promote", "db", "2")
    refused = site.fab("up", "--yes")
    assert refused.exit == 2 and "the only one left" in refused.err, refused
    site.up("--yes", "--delete-data")

    rental.require_whole(content)
