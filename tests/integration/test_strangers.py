"""What a stranger reaches on own hosts.  The previous release makes the cluster, from the page's example."""

import os
import re
import shlex
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from subprocess import PIPE, Popen

import pytest
import yaml

from tests.pages import DOCS, Example, examples
from tests.sirikata.pack import lay_out

from . import earlier
from .lab import Cluster, eventually, machine
from .rig import Rig, rig
from .stores import Stores
from .stranger import Stranger, listener, stranger

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(2400)]

HOSTS = ("db1", "db2")
SSH = {"tcp/22"}
GAME = {"tcp/27015", "udp/27015", "udp/27016"}
MAIL = {"tcp/2525", "udp/2525"}
# Sends each datagram back, until its input ends.
ECHO = """
import select, socket, sys
own = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
own.bind(("", 53))
print("ready", flush=True)
while select.select([own, sys.stdin], [], [])[0] == [own]:
    own.sendto(*own.recvfrom(9000))
"""
# The answer to the second question comes in fragments.
ASK = """
import socket, sys
own = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
own.settimeout(20)
for address in sys.argv[1:]:
    for size in (10, 3000):
        own.sendto(bytes(size), (address, 53))
        print(len(own.recv(9000)))
"""


@dataclass
class Own:
    """`before`: what the stranger reached on the second host under the previous release.

    `plan` is that of the upgrade, and `pid` the file server's process before it.
    """

    hosts: Rig
    site: Stores
    stranger: Stranger
    address: str
    before: set[str]
    plan: list[tuple[str, str]]
    pid: str

    def require_only_the_offers(self) -> None:
        assert self.stranger.reached("db1") == SSH
        reached = self.stranger.reached_by_address("db2")
        assert reached.pop(self.address) == SSH | GAME | MAIL
        assert len(reached) >= 2
        assert reached == dict.fromkeys(reached, SSH | GAME)


WEB_PID = "systemctl show --value --property=MainPID sirikata-service-web"


@pytest.fixture(scope="module")
def own(tmp_path_factory: pytest.TempPathFactory, suite: str) -> Iterator[Own]:
    release = earlier.unpacked(earlier.PREVIOUS_RELEASE, tmp_path_factory.mktemp("release"))
    folder = tmp_path_factory.mktemp("strangers")
    page = (DOCS / "operations/own-hosts.md").read_text()
    document = yaml.safe_load(re.findall(r"```yaml\n(.*?)```", page, re.DOTALL)[0])

    wanted = [{"name": name, "packages": True, "suite": suite} for name in HOSTS]
    with rig(f"strangers-{os.getpid()}", folder / "person", *wanted) as hosts, stranger(hosts) as outsider:
        hosts.know(*HOSTS)
        address = f"{hosts.gate.rpartition('.')[0]}.100"
        document["hosts"] = [f"debian@{name}" for name in HOSTS]
        document["services"]["game"] = {"command": listener(27015, 27016, 5678), "on": 1, "failover": False}
        document["services"]["mail"] = {"command": listener(2525), "on": 1, "address": address}
        site = Stores(Cluster(hosts.owner(folder / "home"), document["name"]), folder, document)
        release.up(site)
        before = outsider.reached("db2")
        pid = hosts["db2"].said(WEB_PID)

        document["services"]["game"]["open-ports"] = [27015, "27016-27020/udp"]
        plan = [(step["subject"], step["action"]) for step in site.steps()]
        print(site.up())
        yield Own(hosts, site, outsider, address, before, plan, pid)


def test_the_plan_of_the_upgrade_lists_the_ports_that_close(own: Own) -> None:
    assert {"tcp/8080", "tcp/5678", "udp/5678"} <= own.before
    assert {subject: action for subject, action in own.plan if "strangers" in action} == {
        "web": "close TCP 8080 to strangers",
        "game": "close TCP 5678, TCP 27016, UDP 5678 to strangers",
        "mail": f"close TCP 2525, UDP 2525 to strangers, except at {own.address}",
    }
    assert own.site.steps() == []


def test_the_upgrade_closes_the_ports_of_running_services_without_a_restart(own: Own) -> None:
    assert own.hosts["db2"].said(WEB_PID) == own.pid
    own.require_only_the_offers()


def test_restarted_services_are_closed_to_strangers_and_open_to_nodes(own: Own) -> None:
    for service in ("web", "game", "mail"):
        own.site.cluster.ok("service.restart", service)
    own.require_only_the_offers()
    own.hosts["db1"].said(f"bash -c ': </dev/tcp/{own.hosts.hosts['db2'].address}/8080'")
    assert own.site.steps() == []


def test_a_command_is_closed_and_a_program_of_the_host_is_not(own: Own) -> None:
    host = own.hosts["db1"]
    host.said(f"systemd-run --quiet --collect --unit=theirs {listener(7001)}")
    try:
        with own.site.cluster.home.start("service.run", "own", "web", listener(7002), "--on=0") as command:
            eventually(lambda: "udp/7002" in own.stranger.listening("db1"), within=60, what="it listens")
            reached = own.stranger.reached("db1")
            host.said("systemctl stop 'sirikata-run-*'")
            command.communicate(timeout=120)
    finally:
        host.said("systemctl stop theirs")
    assert reached == SSH | {"tcp/7001", "udp/7001"}


@contextmanager
def echoing(outsider: Stranger) -> Iterator[None]:
    with Popen(outsider.command(sys.executable, "-c", ECHO), stdin=PIPE, stdout=PIPE) as server:
        assert server.stdout
        assert server.stdout.readline() == b"ready\n"
        yield


def test_a_service_gets_the_answers_to_its_datagrams(own: Own) -> None:
    own.hosts["db1"].said(f"ip address add {own.hosts.hosts['db1'].address6}/64 dev eth0 nodad")
    ask = shlex.join(["python3", "-c", ASK, f"::ffff:{own.stranger.address}", own.stranger.address6])
    with echoing(own.stranger):
        answers = own.site.cluster.ok("service.run", "web", ask, "--on=0").out
    assert answers.split() == ["10", "3000", "10", "3000"]


def test_the_metrics_are_open_only_to_their_clients(own: Own) -> None:
    own.site.document |= {"metrics": True, "metrics-clients": ["192.0.2.7/32"]}
    own.site.up()
    assert "tcp/9100" in own.stranger.listening("db1")
    assert own.stranger.reached("db1") == SSH

    own.site.document["metrics-clients"] = [f"{own.stranger.address}/32"]
    own.site.up()
    assert own.stranger.reached("db1") == SSH | {"tcp/9100", "tcp/9664"}

    del own.site.document["metrics"], own.site.document["metrics-clients"]
    own.site.up()


def examples_of_pages() -> list[Example]:
    return [example for page in sorted(DOCS.glob("*/*.md")) for example in examples(page.read_text())]


def file_servers_of_pages() -> dict[int, dict]:
    """The file servers in the pages' cluster files, each with a port and a domain of its own.

    They lose their stores, whose ports the stranger tries in the story of production.
    """
    servers = []
    for example in examples_of_pages():
        if example.language == "yaml" and "http.server" in example.text:
            text = example.text.replace("${PORT:-8000}", "8000").replace("${DOMAIN}", "app.example.org")
            # To PyYAML, a bare `on` is true.
            text = re.sub(r"\bon:", '"on":', text)
            services = yaml.safe_load(text).get("services", {})
            servers += [entry for entry in services.values() if "http.server" in entry.get("command", "")]
    renumbered = {}
    for port, entry in enumerate(servers, 8200):
        kept = {key: value for key, value in entry.items() if key not in ("database", "redis", "volumes")}
        text = re.sub(r"\b80\d\d\b", str(port), yaml.safe_dump(kept))
        renumbered[port] = yaml.safe_load(text.replace(".example.org", f"{port}.example.org"))
    return renumbered


def test_the_examples_of_the_pages_offer_only_their_domains_and_published_ports(own: Own) -> None:
    site, before = own.site, dict(own.site.document["services"])
    servers = file_servers_of_pages()
    assert len(servers) > 10
    (site.folder / "sorry.html").write_text("<p>Sorry</p>")
    (site.folder / "login").write_text("alice:wonderland")
    (site.folder / "login").chmod(0o600)
    site.cluster.ok("secrets.set", "STAGING_LOGIN", f"--file={site.folder}/login")
    site.document["services"] = {f"server{port}": entry for port, entry in servers.items()}
    site.document["packages"] = ["redis-server"]
    site.up("--yes")
    for example in examples_of_pages():
        if re.match(r"fab service.add demo \w+ .*(http.server|redis-server)", example.text):
            words = shlex.split(example.text.replace("--address=auto", f"--address={own.address}"))
            site.cluster.ok("service.add", *words[3:])

    listening = set().union(*map(own.stranger.listening, HOSTS))
    numbered = [port for port, entry in servers.items() if entry.get("port") != "auto"]
    assert listening >= {f"tcp/{port}" for port in (*numbered, 8081, 8082, 8100, 6379)}
    offered = SSH | {"tcp/80", "tcp/443", "tcp/8101"}
    reached = own.stranger.reached_by_address("db1") | own.stranger.reached_by_address("db2")
    # Two examples offer their port at a floating address, and both have got this one.
    assert reached.pop(own.address) == offered | {"tcp/8080", "tcp/8081"}
    assert reached == dict.fromkeys(reached, offered)

    site.document["services"] = before
    site.up("--yes", "--delete-data")


def test_clients_reach_a_sirikata_world_and_nobody_reaches_its_commanders(own: Own) -> None:
    site = own.site
    archive = str(site.folder / "sirikata.tar.bz2")
    packed = site.cluster.home.fab(
        "sirikata.package", str(lay_out(site.folder / "build")), f"--output={archive}"
    )
    assert packed.exit == 0, packed
    site.cluster.ok("sirikata.sync", archive)
    site.cluster.ok("sirikata.world", "--spaces=2")

    assert set().union(*map(own.stranger.listening, HOSTS)) >= {"tcp/6379", "tcp/6666", "tcp/9000"}
    reached = set().union(*map(own.stranger.reached, HOSTS))
    assert reached - SSH - GAME - MAIL == {"tcp/6667", "tcp/6669", "tcp/6700"}
    site.up("--yes", "--delete-data")


def test_after_a_boot_the_ports_are_closed_before_a_service_starts(own: Own) -> None:
    host = own.hosts["db2"]
    assert machine("reboot", host.cluster_id, "db2").exit == 0
    eventually(lambda: host.sudo("ss -Hlun sport = 27015").out, within=120, what="the game runs again")
    show = "systemctl show --value --property=ExecMainStartTimestampMonotonic"
    assert 0 < int(host.said(f"{show} sirikata-firewall")) < int(host.said(f"{show} sirikata-service-game"))
    reached = own.stranger.reached_by_address("db2")
    assert reached[own.hosts.hosts["db2"].address] == SSH | GAME


@pytest.mark.last
def test_a_released_host_keeps_nothing_of_the_firewall(own: Own) -> None:
    own.site.cluster.ok("down", "--delete-data")
    left = own.hosts["db2"].said("ls /sys/fs/cgroup /etc/sirikata-cluster /etc/systemd/system")
    assert re.findall(r"\S*firewall\S*|sirikata\S*slice", left) == []
