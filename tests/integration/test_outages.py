"""Deployments and certificates on rented hosts while one of them is down, and what it serves afterwards."""

import os
import re
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from http.client import HTTPException, RemoteDisconnected
from pathlib import Path

import pytest

from . import programs
from .checkout import on_port
from .lab import SUDO, Done, call, eventually
from .pebble import pebble
from .registry import busybox, layer, save
from .rig import Rig, rig
from .shop import Shop, shop
from .stores import FAULTS
from .test_rented import HOSTS, documented_ports
from .web import Site, own_authority

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(2400)]

DOMAIN = "guestbook.example.org"


@dataclass
class Rental:
    shop: Shop
    hosts: Rig

    def site(self, index: int, name: str = DOMAIN, authority: str = "") -> Site:
        address = self.hosts.hosts[HOSTS[index]].address
        return Site(name, address, authority or own_authority(self.shop.cluster))

    def greet_with(self, greeting: str) -> None:
        app = self.shop.folder / "guestbook/app.py"
        app.write_text(re.sub(r"(?m)^GREETING = .*", f"GREETING = {greeting}", app.read_text()))

    def run_ci(self, folder: Path, **variables: str) -> Done:
        """The job of docs/operations/teams.md, whose state directory is empty."""
        home = self.hosts.owner(folder)
        home.environment.update(variables)
        return self.shop.fab("up", "--yes", home=home)

    @contextmanager
    def without(self, index: int, fault: str) -> Iterator[None]:
        self.await_well()
        victim = self.shop.victim(f"node{index}")
        assert FAULTS[fault].make(victim)
        try:
            yield
        finally:
            FAULTS[fault].lift(victim)

    def await_well(self) -> None:
        cluster = self.shop.cluster
        eventually(lambda: cluster.fab("cluster.status", "--check").exit == 0, within=120, what="all is well")

    def await_copy(self, index: int, greeting: str) -> None:
        node = self.shop.machine(f"node{index}")
        ask = "curl -s --max-time 5 localhost:8000"
        eventually(lambda: greeting in node.sudo(ask).out, within=60, what="its own copy has the release")


@pytest.fixture(scope="module")
def rental(suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Rental]:
    folder = tmp_path_factory.mktemp("outages")
    wanted = [{"name": host, "rented": True, "packages": True, "suite": suite} for host in HOSTS]
    with rig(f"rented-{os.getpid()}", folder / "person", *wanted) as hosts:
        hosts.route(*(f"{protocol} dport {port}" for protocol, port in documented_ports()))
        hosts.know(*HOSTS)
        home = hosts.owner(folder / "home")
        home.environment["TOKEN"] = "a-secret"
        site = shop(home, folder, hosts=[f"debian@{host}" for host in HOSTS])
        del site.document["outbound"]
        site.document["services"]["web"] |= on_port(8000)
        site.machines = {f"node{index}": hosts[host] for index, host in enumerate(HOSTS)}
        site.up()
        del home.environment["TOKEN"]
        yield Rental(site, hosts)


@contextmanager
def greetings(site: Site, pattern: str = r'"greeting":"([^"]*)"') -> Iterator[set[str]]:
    """The greetings that visitors get there during the block, and `unknown` if the proxy lacks the name.

    `pattern` can choose another part of the page.
    """
    seen = set()
    ended = threading.Event()

    def visit() -> None:
        while not ended.wait(0.2):
            with suppress(OSError, HTTPException):
                if site.certificate() is None:
                    seen.add("unknown")
                seen.update(re.findall(pattern, site.request()[1].decode()))

    visitor = threading.Thread(target=visit)
    visitor.start()
    try:
        yield seen
    finally:
        ended.set()
        visitor.join()


def test_ci_deploys_without_the_first_host_which_then_serves_nothing_old(
    rental: Rental, tmp_path: Path
) -> None:
    rental.greet_with('os.environ["WORD"] + os.environ["TOKEN"]')
    web = rental.shop.document["services"]["web"]
    web |= {"env": {"WORD": "new-"}, "domain": [DOMAIN, "new.example.org"]}

    with rental.without(0, "power cut"):
        done = rental.run_ci(tmp_path, TOKEN="token")
        assert done.exit == 0 and "going on without node0" in done.err, done
        assert rental.site(1, "new.example.org").json()["greeting"] == "new-token"
        assert rental.shop.steps() == []

    with greetings(rental.site(0, "new.example.org")) as seen:
        rental.await_copy(0, "new-token")
        rental.await_well()
    assert seen == {"new-token"}

    # The Puppet master is back with its older files, which the timers look at each minute.
    master = rental.shop.machine("node0")
    eventually(lambda: master.sudo("ss -Hltn sport = :8140").out, within=60, what="the master listens")
    rental.shop.machine("node1").said("systemctl start sirikata-proxy-sync")
    assert rental.site(1, "new.example.org").json()["greeting"] == "new-token"


def test_an_image_and_a_rollback_are_applied_while_a_package_and_a_bound_service_wait(
    rental: Rental, tmp_path: Path
) -> None:
    site = rental.shop
    services = site.document["services"]
    services["bound"] = {"command": "/bin/sleep 1000000", "user": "nobody", "on": 0, "failover": False}
    rental.greet_with('"before"')
    site.up("--yes")

    rental.greet_with('"after"')
    files = {"busybox": busybox(), "www/index.html": b"found"}
    image = save(tmp_path / "image.tar", [layer(files)], Cmd=["/busybox", "httpd", "-f", "-h", "/www"])
    services["search"] = {"image": str(image), "copies": "all", "port": 80, "domain": "search.example.org"}
    services["bound"]["command"] = "/bin/sleep 2000000"
    site.document["packages"].append("hello")
    with rental.without(0, "cable pulled"):
        done = rental.run_ci(tmp_path / "ci")
        waiting = done.err.partition("have to wait for node0")[2]
        assert done.exit == 1 and "add the package hello" in waiting and "bound: change" in waiting, done
        assert rental.site(2).json()["greeting"] == "after"
        assert rental.site(2, "search.example.org").request() == (200, b"found")
        assert [step["details"] for step in site.steps()] == [["this has to wait for node0"]] * 2

        site.cluster.ok("service.rollback", "web")
        assert rental.site(2).json()["greeting"] == "before"

    first = site.machine("node0")
    eventually(lambda: first.sudo("pgrep -f '^/busybox httpd'").out, within=120, what="it has the image")
    rental.await_copy(0, "before")
    assert rental.site(0, "search.example.org").request() == (200, b"found")

    del services["bound"], services["search"]
    site.up("--yes")
    assert first.said("hello") == "Hello, world!"
    assert site.steps() == []


def test_a_package_does_not_wait_for_a_host_without_the_master(rental: Rental, tmp_path: Path) -> None:
    rental.greet_with('__import__("humanize").apnumber(7)')
    rental.shop.document["packages"].append("python3-humanize")

    with rental.without(2, "power cut"):
        done = rental.run_ci(tmp_path)
        assert done.exit == 0, done
        assert rental.site(1).json()["greeting"] == "seven"
    rental.await_copy(2, "seven")


def test_a_certificate_is_renewed_without_the_first_host(rental: Rental, tmp_path: Path) -> None:
    programs.require("pebble", "pebble")
    site = rental.shop
    with pebble(tmp_path, rental.hosts.gate, rental.site(1).address, lifetime=300) as directory:
        site.cluster.home.environment["ROOT"] = directory.root
        # The hosts have no resolver that knows the name.
        keys = {"acme": directory.directory, "acme-root": "ROOT", "acme-check": False}
        site.document |= keys
        site.up("--yes")

        def serial(index: int) -> int | None:
            with suppress(OSError):
                certificate = rental.site(index, authority=directory.authority).certificate()
                return certificate.serial_number if certificate else None
            return None

        with rental.without(0, "power cut"):
            first = serial(1)
            assert first is not None
            eventually(lambda: serial(1) == serial(2) not in (first, None), within=120, what="a renewal")
        eventually(lambda: serial(0) == serial(1) is not None, within=30, what="the first host has it")

    for key in keys:
        del site.document[key]
    rental.await_copy(0, "greeting")
    site.up("--yes")


@contextmanager
def snapshot(rental: Rental, index: int) -> Iterator[None]:
    """After the block, a host is switched off, and has the disk from before it."""
    victim = rental.shop.victim(f"node{index}")
    folder = f"/var/lib/sirikata-cluster/clusters/{victim.cluster}/{victim.name}"

    def run(script: str) -> None:
        done = call([*SUDO, "sh", "-ec", f"cd {folder}; {script}"])
        assert done.exit == 0, done

    with rental.without(index, "power cut"):
        run("sync --file-system disk; cp --sparse=always disk.img snapshot.img")
    rental.await_well()
    yield
    assert victim.cut_power()
    run("umount --lazy disk; rmdir disk; mv snapshot.img disk.img")


def serves(site: Site) -> bool:
    """The proxy hangs up on a request that it has sent to a node before it noticed its loss."""
    try:
        return site.request()[0] == 200
    except RemoteDisconnected:
        return False


@pytest.mark.last
@pytest.mark.timeout(4800)
def test_a_host_that_returns_from_a_snapshot_serves_and_spreads_nothing_old(rental: Rental) -> None:
    if not os.environ.get("SIRIKATA_LOCAL_DISK"):
        pytest.skip("a snapshot needs a disk of its own, and so a loop device")
    site = rental.shop
    rental.greet_with('"old"')
    site.up("--yes")
    # The worst case: on the older disk, this host is the Puppet master and the primary.
    site.cluster.ok("postgresql.switch", "db", "--index=0")
    site.write("first")
    with snapshot(rental, 0):
        rental.greet_with('"new"')
        site.cluster.home.environment["TOKEN"] = "new-token"
        site.up("--yes")
        site.write("second")

    with greetings(rental.site(0), r'"entries":\["(\w+)".*"greeting":"(\w+)"') as seen:
        assert site.victim("node0").switch_on()
        rental.await_copy(0, "greeting")
        eventually(lambda: seen - {"unknown"}, within=30, what="visitors of that host get the page")
        eventually(
            lambda: "older state" in str(site.cluster.status()["problems"]), within=30, what="a notice"
        )
        site.up("--yes")
        rental.await_well()
    assert seen - {"unknown"} == {("second", "new")}

    # The repaired host is now needed for every majority.
    with rental.without(1, "power cut"):
        wanted = ["first", "second"] * 3 + ["new-token"]
        eventually(lambda: serves(rental.site(0)), within=60, what="the database is back")
        eventually(
            lambda: site.run("queue", "redis-cli ping").out == "PONG\n", within=30, what="Redis is back"
        )
        assert site.read() == wanted
