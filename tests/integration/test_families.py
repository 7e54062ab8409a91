"""Visitors with only IPv4 or only IPv6, on rented hosts whose names have A and AAAA records."""

import os
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.nameserver import ZONE, NameServer, name_server

from .checkout import NAME
from .lab import FAB, Done, Home, call, eventually
from .pebble import pebble
from .programs import require
from .rig import Rig, rig
from .test_rented import HOSTS, documented_ports
from .visitor import Visitor, visitor

pytestmark = pytest.mark.usefixtures("real_machines")

DOMAIN = f"shop.{ZONE}"
FORMER_SERVER = "192.0.2.80"
FILE = """\
name: {name}
hosts: [debian@one.example.net, debian@two.example.net, debian@three.example.net]
acme: {directory}
acme-root: ACME_ROOT
dns: {{provider: rfc2136, token: DNS_TOKEN, server: "{server}", ttl: 5}}
services:
  web:
    command: /usr/bin/python3 -m http.server 8000 --bind 127.0.0.1 --directory /usr/share/doc
    user: nobody
    copies: all
    domain: [{domain}, "*.{domain}"]
    port: 8000
"""


@dataclass
class World:
    rig: Rig
    home: Home
    folder: Path
    zone: NameServer
    visitor: Visitor

    def operate(self, *command: str, has_ipv6: bool = True) -> Done:
        """Run a command on a computer that resolves the names of the hosts."""
        lines = ["127.0.0.1 localhost\n"]
        for own in self.rig.hosts.values():
            addresses = [own.address6, own.address] if has_ipv6 else [own.address]
            lines += [f"{address} {own.name}.example.net\n" for address in addresses]
        (self.folder / "hosts").write_text("".join(lines))
        script = 'mount --bind "$0" /etc/hosts && exec "$@"'
        words = ["unshare", "--mount", "sh", "-c", script, str(self.folder / "hosts"), *command]
        done = call(words, cwd=self.home.folder, env=self.home.env, timeout=3000)
        assert done.exit == 0, done
        return done

    def up(self, *, has_ipv6: bool = True) -> Done:
        return self.operate(str(FAB), "up", f"--file={self.folder}/cluster.yaml", has_ipv6=has_ipv6)

    def published(self) -> set[str]:
        return self.zone.values(DOMAIN) | self.zone.values(DOMAIN, "AAAA")

    def await_records(self, *hosts: str) -> None:
        owns = [self.rig.hosts[host] for host in hosts]
        expected = {address for own in owns for address in (own.address, own.address6)}
        eventually(lambda: self.published() == expected, within=120, what=f"DNS names {hosts} twice")

    def serves(self, family: str, name: str = DOMAIN) -> bool:
        return self.visitor.curl(f"https://{name}/", f"--{family}").served


@pytest.fixture(scope="module")
def created(tmp_path_factory: pytest.TempPathFactory, suite: str) -> Iterator[World]:
    if os.geteuid() != 0:
        pytest.skip("it needs root, to give the operator another /etc/hosts")
    folder = tmp_path_factory.mktemp("families")
    wanted = [{"name": host, "rented": True, "suite": suite} for host in HOSTS]
    with ExitStack() as stack:
        hosts = stack.enter_context(rig(f"families-{os.getpid()}", folder / "person", *wanted))
        hosts.route(*(f"{protocol} dport {port}" for protocol, port in documented_ports()))
        keys = {host: hosts[host].said("cat /etc/ssh/ssh_host_ed25519_key.pub") for host in HOSTS}
        known = "".join(f"{host}.example.net {key}\n" for host, key in keys.items())
        (hosts.home / ".ssh/known_hosts").write_text(known)

        zone = stack.enter_context(name_server(folder, hosts.gate))
        zone.put(f"*.{ZONE}", "A", FORMER_SERVER)
        require("pebble", "pebble")
        acme = stack.enter_context(pebble(folder, hosts.gate, zone.server, lifetime=90 * 86400))
        guest = stack.enter_context(visitor(folder, zone))
        guest.trust(acme.authority)

        home = hosts.owner(folder / "home")
        home.environment.update(DNS_TOKEN=zone.token(), ACME_ROOT=acme.root)
        text = FILE.format(name=NAME, directory=acme.directory, server=zone.server, domain=DOMAIN)
        (folder / "cluster.yaml").write_text(text)
        world = World(hosts, home, folder, zone, guest)
        connection = world.operate("ssh", "debian@one.example.net", "echo $SSH_CONNECTION")
        assert hosts.hosts["one"].address6 in connection.out
        world.up()
        yield world


@pytest.fixture
def world(created: World) -> World:
    created.await_records(*HOSTS)
    return created


@pytest.mark.parametrize("family", ["ipv4", "ipv6"])
def test_a_visitor_with_one_family_gets_a_valid_certificate_from_each_host(world: World, family: str) -> None:
    assert world.serves(family)
    assert world.serves(family, f"eu.{DOMAIN}")
    for own in world.rig.hosts.values():
        address = own.address if family == "ipv4" else f"[{own.address6}]"
        visit = world.visitor.curl(f"https://{DOMAIN}/", "--resolve", f"{DOMAIN}:443:{address}")
        assert visit.served, visit.done


def test_the_challenge_leaves_nothing_behind_and_the_wildcard_stays(world: World) -> None:
    assert [line for line in world.zone.lines() if "_acme-challenge" in line] == []
    assert world.zone.values(f"blog.{ZONE}") == {FORMER_SERVER}


def test_a_stranger_reaches_the_puppet_server_in_neither_family(world: World) -> None:
    own = world.rig.hosts["one"]
    assert ":8140" in own.machine.said("ss -Hltn")
    for address in (own.address, own.address6):
        assert "refused" in call(["bash", "-c", f": </dev/tcp/{address}/8140"]).err


def test_a_lost_host_leaves_both_families(world: World) -> None:
    with world.rig.cut("two"):
        world.await_records("one", "three")
        for family in ("ipv4", "ipv6"):
            eventually(
                lambda family=family: all(world.serves(family) for _ in range(6)),
                within=60,
                what=f"all visitors with {family} are served",
            )


def test_an_operator_without_ipv6_gives_it_to_a_cluster_of_an_earlier_version(world: World) -> None:
    world.rig["one"].said("crm_resource --resource=dns.records --delete-parameter=second_addresses")
    eventually(lambda: not world.zone.values(DOMAIN, "AAAA"), within=120, what="the records have only IPv4")
    assert "visitors cannot use" not in world.up(has_ipv6=False).err
    world.await_records(*HOSTS)
    eventually(lambda: world.serves("ipv6"), within=30, what="a visitor with IPv6 is served")
