"""The key `dns` on rented hosts, as the zone's owner and the visitors see it."""

import json
import os
import signal
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.nameserver import NameServer, name_server
from tests.receivers import Webhook, webhook

from .checkout import NAME, Checkout
from .lab import BUSY, eventually
from .minio import ADDRESS as S3_ADDRESS
from .minio import minio
from .pebble import pebble
from .programs import require
from .rig import Rig, rig
from .test_rented import HOSTS, documented_ports
from .visitor import Visit, Visitor, visitor

pytestmark = pytest.mark.usefixtures("real_machines")

DOMAIN = "example.org"
URL = f"https://{DOMAIN}/"
TTL = 30
FORMER_SERVER = "192.0.2.80"
FILE = f"""\
name: {NAME}
hosts: [debian@one, debian@two, debian@three]
alerts: {{ops: {{webhook: OPS_URL}}}}
services:
  web:
    source: ./site
    command: /usr/bin/python3 -m http.server 8000 --bind 127.0.0.1
    user: nobody
    copies: all
    domain: [{DOMAIN}, "*.apps.{DOMAIN}"]
    redirect-from: www.{DOMAIN}
    port: 8000
"""


@dataclass
class World:
    rig: Rig
    owner: Checkout
    zone: NameServer
    visitor: Visitor
    alerts: Webhook

    def published(self, name: str = DOMAIN) -> set[str]:
        """The hosts in the records; other addresses as they are."""
        hosts = {own.address: own.name for own in self.rig.hosts.values()}
        return {hosts.get(address, address) for address in self.zone.values(name)}

    def await_records(self, *hosts: str, within: float = 120) -> float:
        return eventually(lambda: self.published() == set(hosts), within=within, what=f"DNS names {hosts}")

    def await_alert(self, words: str, since: float) -> None:
        def has_come() -> bool:
            return any(words in str(request.body) for request in self.alerts.at("/", since))

        eventually(has_come, within=180, what=f"an alert says {words!r}")

    def keepers(self) -> list[str]:
        return [host for host in HOSTS if self.rig[host].sudo("systemctl is-active sirikata-dns").exit == 0]

    def deploy(self, text: str) -> None:
        (self.owner.folder / "site/index.html").write_text(text)
        self.owner.up()


@contextmanager
def unused_world(folder: Path, suite: str) -> Iterator[World]:
    wanted = [{"name": host, "rented": True, "suite": suite} for host in (*HOSTS, "spare")]
    with ExitStack() as stack:
        hosts = stack.enter_context(rig(f"dns-{os.getpid()}", folder / "person", *wanted))
        hosts.route(
            *(f"{protocol} dport {port}" for protocol, port in documented_ports()), internet=S3_ADDRESS
        )
        hosts.know(*hosts.hosts)
        zone = stack.enter_context(name_server(folder, hosts.gate))
        alerts = stack.enter_context(webhook(hosts.gate))
        require("pebble", "pebble")
        acme = stack.enter_context(pebble(folder, hosts.gate, zone.server, lifetime=90 * 86400))
        guest = stack.enter_context(visitor(folder, zone))
        guest.trust(acme.authority)

        owner = Checkout(hosts.owner(folder / "home"), folder / "alice")
        owner.home.environment.update(DNS_TOKEN=zone.token(), OPS_URL=f"http://{hosts.gate}:{alerts.port}/")
        (owner.folder / "site").mkdir(parents=True)
        (owner.folder / "site/index.html").write_text("Welcome")
        owner.home.environment["ACME_ROOT"] = acme.root
        owner.file.write_text(f"{FILE}acme: {acme.directory}\nacme-root: ACME_ROOT\n{zone.line}")
        yield World(hosts, owner, zone, guest, alerts)


def create(world: World) -> None:
    """The domain moves from a former server, which needs consent before any host is touched."""
    world.zone.put(DOMAIN, "A", FORMER_SERVER)
    before = world.zone.lines()
    refused = world.owner.fab("up")
    assert (refused.exit, FORMER_SERVER in refused.err) == (2, True), refused
    assert world.zone.lines() == before
    assert world.rig["one"].sudo("test -e /var/lib/sirikata-cluster/before").exit == 1

    assert "the cluster keeps its DNS records" in world.owner.up("--yes").out
    assert f"A {FORMER_SERVER}" in world.owner.home.ok("cluster.timeline", NAME).out


@pytest.fixture(scope="module")
def created(tmp_path_factory: pytest.TempPathFactory, suite: str) -> Iterator[World]:
    with unused_world(tmp_path_factory.mktemp("dns"), suite) as made:
        create(made)
        yield made


@pytest.fixture
def world(created: World) -> World:
    created.await_records(*HOSTS)
    return created


def others(host: str) -> list[str]:
    return [other for other in HOSTS if other != host]


def await_visits(visits: list[Visit], until: float) -> None:
    eventually(lambda: any(visit.began > until for visit in visits), within=120, what="visitors come")


def failures(visits: list[Visit]) -> list[str]:
    assert visits
    return [str(visit.done) for visit in visits if not visit.served]


def test_visitors_find_the_cluster_and_the_rest_of_the_zone_stays(world: World) -> None:
    visit = world.visitor.curl(f"http://www.{DOMAIN}/")
    assert visit.served, visit.done
    assert world.zone.values(DOMAIN, "MX") == {"10 mail.example.org."}
    assert world.zone.values(DOMAIN, "TXT") == {"v=spf1 mx -all"}
    assert world.owner.steps() == []
    assert world.owner.service_ids() == {"web"}
    assert "dns.records" not in world.owner.fab("plan").out
    world.owner.cluster.ok("cluster.status", "--check")


def test_a_wildcard_has_records_and_a_certificate(world: World) -> None:
    visit = world.visitor.curl(f"https://anything.apps.{DOMAIN}/")
    assert visit.served, visit.done
    assert [line for line in world.zone.lines() if "_acme-challenge" in line] == []


def test_only_root_can_read_the_token(world: World) -> None:
    host = world.rig[world.keepers()[0]]
    assert host.said("stat -c '%a %U' /etc/sirikata-cluster/dns.json") == "600 root"
    assert world.zone.secret not in host.said("cibadmin --query; journalctl; ps -ef")


@pytest.mark.parametrize("lost", HOSTS)
def test_a_lost_host_stops_neither_visitors_nor_a_deployment(world: World, lost: str) -> None:
    keepers = world.keepers()
    with world.visitor.arriving(URL) as visits:
        # By then, the resolver has all three addresses.
        await_visits(visits, time.monotonic() + TTL)
        with world.rig.cut(lost):
            cut = time.monotonic()
            out = world.await_records(*others(lost), within=20)
            await_visits(visits, cut + TTL + 30)
            world.deploy(f"without {lost}")
            deployed = time.monotonic()
            if lost == "one":
                assert "without one" in world.visitor.chromium(URL)
        back = world.await_records(*HOSTS)
        await_visits(visits, time.monotonic() + TTL + 10)

    last_failure = max(visit.began for visit in visits if not visit.served) - cut
    print(f"{lost}, keeper {keepers}: out {out:.1f} s, last failure {last_failure:.1f} s, back {back:.1f} s")
    assert last_failure < TTL + 30
    assert back >= 30
    assert {visit.done.out for visit in visits if visit.began > deployed} == {f"without {lost}"}


def test_a_keeper_in_the_minority_changes_nothing_although_it_reaches_the_zone(world: World) -> None:
    [keeper] = world.keepers()
    with world.rig.cut(keeper, only_from_hosts=True):
        since = int(time.time())
        world.await_records(*others(keeper), within=20)
        eventually(lambda: keeper not in world.keepers(), within=60, what="its keeper stops")
        challenge = world.rig[keeper].sudo(
            f"/usr/lib/sirikata-cluster/launch dns.challenge add {DOMAIN} proof"
        )
    assert "now has" not in world.rig[keeper].said(f"journalctl --unit=sirikata-dns --since=@{since}")
    assert (challenge.exit, "no quorum" in challenge.err) == (1, True), challenge


def test_no_visitor_notices_that_all_hosts_reboot(world: World) -> None:
    with world.visitor.arriving(URL) as visits:
        world.owner.cluster.ok("cluster.roll", "--reboot", timeout=600 * BUSY)
        world.await_records(*HOSTS)
    assert failures(visits) == []


def test_a_silent_provider_raises_an_alert_and_stops_no_deployment(world: World) -> None:
    since = time.time()
    world.zone.process.send_signal(signal.SIGSTOP)
    try:
        (world.owner.folder / "site/index.html").write_text("without the provider")
        done = world.owner.fab("up")
        assert (done.exit, "the DNS records cannot be checked" in done.err) == (1, True), done
        world.await_alert("the DNS records are not updated", since)
        assert "does not answer" in str(world.owner.cluster.status()["problems"])
    finally:
        world.zone.process.send_signal(signal.SIGCONT)
    world.await_alert("the DNS records are updated again", since)
    assert world.owner.steps() == [], "the release is deployed"


def test_a_colleague_without_the_token_adds_a_domain(world: World) -> None:
    bob = world.owner.colleague("bob", DNS_TOKEN="")
    assert bob.steps() == []
    bob.edit("domain: [", f"domain: [shop.{DOMAIN}, ")
    bob.up()
    assert world.published(f"shop.{DOMAIN}") == set(HOSTS)
    assert "delete the DNS records" in world.owner.up("--yes").err
    assert world.published(f"shop.{DOMAIN}") == set()


def test_a_host_that_has_missed_a_new_token_does_not_use_the_old_one(world: World) -> None:
    carol = world.owner.colleague("carol", DNS_TOKEN=world.zone.token("reader"))
    refused = carol.fab("up")
    assert (refused.exit, "REFUSED" in refused.err) == (2, True), refused

    world.owner.home.environment["DNS_TOKEN"] = world.zone.token("spare")
    with world.rig.cut("three"):
        world.await_records("one", "two")
        done = world.owner.fab("up", "--yes")
        waiting = done.err.partition("have to wait for node2")[2]
        assert (done.exit, "node2: get the settings for DNS" in waiting) == (1, True), done
    world.await_records(*HOSTS)
    challenge = f"/usr/lib/sirikata-cluster/launch dns.challenge remove {DOMAIN} proof"
    assert "lacks the current settings" in world.rig["three"].sudo(challenge).err
    assert "node2 lacks the current settings for DNS" in str(world.owner.cluster.status()["problems"])
    world.owner.up()
    world.rig["three"].said(challenge)


def test_a_running_cluster_loses_the_key_and_gets_it_again(world: World) -> None:
    before = world.zone.lines()
    file = world.owner.file.read_text()
    world.owner.edit(world.zone.line, "")
    try:
        refused = world.owner.fab("up")
        assert (refused.exit, "ACME cannot certify" in refused.err) == (2, True), refused
        world.owner.edit(f', "*.apps.{DOMAIN}"', "")
        world.owner.up()
        assert world.keepers() == []
        assert world.rig["two"].sudo("test -e /etc/sirikata-cluster/dns.json").exit == 1
        assert world.zone.lines() == before
        # As if the user had made the records.
        world.zone.put(f"_sirikata-cluster.{DOMAIN}", "TXT")
        world.zone.put(DOMAIN, "A", world.rig.hosts["one"].address)
    finally:
        world.owner.file.write_text(file)
        world.owner.up()
    assert world.published() == set(HOSTS)


def exchange_a_host(world: World) -> None:
    with world.visitor.arriving(URL) as visits:
        world.owner.edit("debian@three", "debian@spare")
        world.owner.up("--yes")
        world.await_records("one", "two", "spare")
    assert failures(visits) == []
    assert world.owner.steps() == []


def restore_on_the_free_host(world: World, folder: Path) -> None:
    with minio(folder / "s3") as bucket:
        bucket.connect(world.rig)
        world.owner.home.environment.update(bucket.environment)
        world.owner.edit("services:", f"backup: {json.dumps(bucket.backup)}\nservices:")
        world.owner.up()

        heir = world.owner.colleague("heir", DNS_TOKEN="")
        heir.edit("debian@one, debian@two, debian@spare", "debian@three")
        copy = heir.colleague("copy")
        copy.edit(f"name: {NAME}", "name: staging")
        copy.edit("\nacme", "\n# acme")
        before = world.zone.lines()
        copy.up("--restore", "--yes")
        assert world.zone.lines() == before
        copy.home.ok("down", "staging", "--delete-data")

        since = time.time()
        heir.up("--restore")
        assert world.published() == {"three"}
        before = world.zone.lines()
        world.await_alert(f"has taken over {DOMAIN}", since)
        done = world.owner.fab("up", "--yes")
        assert (done.exit, f"keeps the records of {DOMAIN}" in done.err) == (1, True), done
        assert world.zone.lines() == before


@pytest.mark.last
@pytest.mark.timeout(3600)
def test_the_records_follow_a_new_host_and_a_successor_but_no_copy(world: World, tmp_path: Path) -> None:
    exchange_a_host(world)
    restore_on_the_free_host(world, tmp_path)
