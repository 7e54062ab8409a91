"""The README's file on hosts as people rent them: no fence device, no shared network, public addresses."""

import os
import re
import socket
import ssl
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

import psycopg
import pytest

from fabfile.effects.host import reaches
from tests.campaign.faults import KINDS, Victim
from tests.pages import DOCS

from .checkout import Checkout, checkout
from .lab import eventually
from .rig import Rig, rig
from .stranger import stranger
from .web import Site, own_authority

pytestmark = pytest.mark.usefixtures("real_machines")

HOSTS = ("one", "two", "three")
FAULTS = {kind.name: kind for kind in KINDS}


def documented_ports() -> list[tuple[str, int]]:
    """The protocol and the number of each port in the page's table for a firewall."""
    ports = []
    page = (DOCS / "operations/firewall.md").read_text()
    for protocol, numbers in re.findall(r"^\| (TCP|UDP) ([0-9, ]+) \|", page, re.MULTILINE):
        ports += [(protocol.lower(), int(number)) for number in numbers.split(",")]
    return ports


def documented_ranges() -> list[str]:
    """The ranges of TCP ports in that table, such as 5500-5599."""
    page = (DOCS / "operations/firewall.md").read_text()
    rows = re.findall(r"^\| TCP (.*?) \|", page, re.MULTILINE)
    return [text for row in rows for text in re.findall(r"\d+-\d+", row)]


def open_ports(address: str) -> set[int]:
    """The TCP ports of the page's table to which this machine, which is no node, can connect."""
    ports = [port for protocol, port in documented_ports() if protocol == "tcp"]
    return {port for port in ports if reaches(address, port)}


@dataclass
class Rented:
    rig: Rig
    owner: Checkout

    def site(self, host: str) -> Site:
        return Site("guestbook.example.org", self.rig.hosts[host].address, own_authority(self.owner.cluster))

    def open_ports(self, host: str) -> set[int]:
        return open_ports(self.rig.hosts[host].address)

    @contextmanager
    def edited(self, before: str, after: str) -> Iterator[None]:
        """Apply an edit of the cluster file, and undo it after the block."""
        self.owner.edit(before, after)
        try:
            self.owner.up()
            yield
        finally:
            self.owner.edit(after, before)
            self.owner.up()

    def primary(self) -> str:
        """The host whose server takes writes."""
        [host] = [host for host in HOSTS if self.query(host, "select pg_is_in_recovery()") == ["f"]]
        return host

    def query(self, host: str, sql: str) -> list[str]:
        return self.rig[host].sudo(f'cd /; runuser -u postgres -- psql -At db -c "{sql}"').out.split()

    def await_whole(self) -> None:
        def is_whole() -> bool:
            streaming = "select count(*) from pg_stat_replication where sync_state in ('quorum', 'sync')"
            counts = [self.query(host, streaming) for host in HOSTS]
            return ["2"] in counts

        eventually(is_whole, within=120, what="two standbys follow the primary")
        eventually(self.is_well, within=120, what="the status has no problem")

    def is_well(self) -> bool:
        return self.owner.cluster.fab("cluster.status", "--check").exit == 0


@pytest.fixture(scope="module")
def rented(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Rented]:
    folder = tmp_path_factory.mktemp("rented")
    wanted = [{"name": host, "rented": True} for host in HOSTS]
    with rig(f"rented-{os.getpid()}", folder / "person", *wanted) as hosts:
        hosts.route(*(f"{protocol} dport {port}" for protocol, port in documented_ports()))
        hosts.know(*HOSTS)
        owner = checkout(
            hosts.owner(folder / "home"), folder, "hosts: [debian@one, debian@two, debian@three]\n"
        )
        owner.edit("size: 3\n", "metrics: true\n")
        print(owner.up().out)
        yield Rented(hosts, owner)


def test_every_host_serves_the_application_and_the_plan_is_empty(rented: Rented) -> None:
    assert rented.site("one").request("/", b"first")[0] == 201
    assert [rented.site(host).json()["entries"][0] for host in HOSTS] == ["first"] * 3
    assert rented.owner.steps() == []


def test_status_says_what_is_weaker(rented: Rented) -> None:
    status = rented.owner.cluster.ok("cluster.status").out
    assert "no fence devices" in status
    assert "problem:" not in status
    assert "up to 40 s" in rented.owner.cluster.ok("postgresql.status", "db").out


def test_the_table_has_every_port_that_a_host_opens(rented: Rented) -> None:
    for host in HOSTS:
        sockets = [line.split() for line in rented.rig[host].said("ss -Hltun").splitlines()]
        endpoints = [(words[0], *words[4].rsplit(":", 1)) for words in sockets]
        opened = {(kind, int(port)) for kind, ip, port in endpoints if not ip.startswith(("127.", "[::1]"))}
        assert opened <= set(documented_ports())
        assert not opened & {("tcp", port) for port in (9100, 9101, 9187, 9664)}


def test_a_stranger_reaches_only_ssh_and_the_application(rented: Rented) -> None:
    with stranger(rented.rig) as outsider:
        for host in HOSTS:
            assert outsider.reached(host) == {"tcp/22", "tcp/80", "tcp/443"}


def test_a_client_of_the_database_reaches_only_its_port(rented: Rented) -> None:
    clients = f"      clients: [{rented.rig.gate}/32, '2001:db8::/32']\n"
    with rented.edited("  web:\n", f"{clients}  web:\n"):
        assert rented.open_ports("two") == {22, 80, 443, 5432}
    assert rented.open_ports("two") == {22, 80, 443}


def test_without_the_firewall_a_stranger_needs_a_certificate_and_is_asked_for_no_password(
    rented: Rented,
) -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    address = rented.rig.hosts[rented.primary()].address

    rented.owner.edit("metrics: true\n", "metrics: true\nfirewall: false\n")
    try:
        assert "this host is not a node, but it can connect to TCP 12379" in rented.owner.up().err
        for port in (12379, 12380, 12443, 12444, 12445, 25432):
            plain = socket.create_connection((address, port), timeout=10)
            with context.wrap_socket(plain) as tls, pytest.raises(ssl.SSLError, match=r"(?i)certificate"):
                tls.recv(1)
        with pytest.raises(psycopg.OperationalError, match=r"no pg_hba\.conf entry"):
            psycopg.connect(host=address, user="db", password="guess", dbname="db")

        # Only systemd could then restrict the metrics to their clients, and here it would ignore them.
        rented.owner.edit("metrics: true\n", "metrics: true\nmetrics-clients: [192.0.2.7/32]\n")
        done = rented.owner.fab("up")
        rented.owner.edit("metrics-clients: [192.0.2.7/32]\n", "")
        assert (done.exit, "systemd cannot filter addresses" in done.err) == (2, True), done
        assert not reaches(address, 9100)
    finally:
        rented.owner.edit("firewall: false\n", "firewall: true\n")
        rented.owner.up()


def test_unattended_upgrades_leave_the_packages_of_the_cluster_alone(rented: Rented) -> None:
    assert rented.rig["two"].said("systemctl is-active apt-daily-upgrade.timer") == "active"
    report = rented.rig["two"].said("unattended-upgrade --dry-run --verbose 2>&1")
    [left_alone] = [line for line in report.splitlines() if line.startswith("Initial blacklist")]
    assert {"corosync", "pacemaker", "patroni", "etcd"} <= set(left_alone.split())


def test_status_says_when_a_security_update_waits(rented: Rented) -> None:
    suite = "/srv/mirror/dists/test-security"
    release = r"Suite: test-security\nComponents: main\n"
    package = r"Package: base-files\nVersion: 99\nArchitecture: all\nFilename: base-files.deb\nSize: 1\n"
    source = "/etc/apt/sources.list.d/test.list"
    host = rented.rig["three"]
    host.said(
        f"mkdir -p {suite}/main/binary-all && printf '{release}' >{suite}/Release"
        f" && printf '{package}' >{suite}/main/binary-all/Packages"
        f" && echo 'deb [trusted=yes arch=all] file:/srv/mirror test-security main' >{source}"
        " && apt-get -qq update 2>&1"
    )
    try:
        assert "base-files" in rented.owner.cluster.status()["updates"]["node2"]
        assert "security updates wait on" in rented.owner.cluster.ok("cluster.status").out
    finally:
        host.said(f"rm {source} && apt-get -qq update")


def test_the_firewall_admits_only_the_clients_of_the_metrics(rented: Rented) -> None:
    for client, ports in (("192.0.2.7", set()), (rented.rig.gate, {9100, 9101, 9187, 9664})):
        with rented.edited("metrics: true\n", f"metrics: true\nmetrics-clients: [{client}/32]\n"):
            assert rented.open_ports("two") == {22, 80, 443} | ports


def test_a_frozen_coordinator_returns_without_erasing_the_primary(rented: Rented) -> None:
    rented.await_whole()
    coordinator = HOSTS[int(rented.owner.cluster.status()["coordinator"].removeprefix("node"))]
    other = rented.rig[next(host for host in HOSTS if host != coordinator)]
    victim = Victim(rented.rig.hosts[coordinator].cluster, coordinator, ())

    assert FAULTS["machine frozen"].make(victim)
    try:
        eventually(lambda: "OFFLINE" in other.sudo("crm_mon -1").out, within=60, what="it is missed")
    finally:
        FAULTS["machine frozen"].lift(victim)
    rented.await_whole()
    eventually(lambda: "MIXED" not in other.said("crm_mon -1"), within=30, what="the CIB has all attributes")
