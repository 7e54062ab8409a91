"""The firewall of own hosts while nodes join and leave, and the check for one.  No address is private."""

import json
import os
import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from fabfile.core.report import Silent
from fabfile.core.spec.host import AdhocOptions, Host
from fabfile.effects.host import reaches as is_open
from fabfile.effects.providers.adhoc.provider import AdhocProvider
from fabfile.effects.store.store import Store
from fabfile.flows import session
from fabfile.flows.machines import exposure
from tests import dry
from tests.builders import service, spec

from .hosts import Host as Machine
from .lab import eventually
from .rig import Rig, rig


class Warnings(Silent):
    def __init__(self) -> None:
        self.texts: list[str] = []

    def warn(self, text: str) -> None:
        self.texts.append(text)


@pytest.fixture
def hosts(real_machines: None, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Rig]:
    with rig(f"hosts-{os.getpid()}", tmp_path / "person", {"name": "one", "packages": True}) as made:
        made.know("one")
        for name, value in made.owner(tmp_path / "home").env.items():
            monkeypatch.setenv(name, value)
        yield made
        dry.close()


def warnings(hosts: Rig) -> list[str]:
    """Those for a cluster with a domain.  Its node has a private address for the other nodes."""
    own = AdhocOptions(hosts=(Host(host="one", user="debian"),))
    cluster = spec("own", size=1, provider="adhoc", puppet_master="one", adhoc=own)
    store = Store(cluster.name)
    store.save_spec(replace(cluster, services=(service(domains=["a.org"], port=8000),)))
    store.update_state(taken={"0": "10.0.0.5"})
    report = Warnings()
    opened = session.reading(cluster.name, report)
    assert isinstance(opened.provider, AdhocProvider)
    opened.provider.trusted_nodes()
    exposure.warn(opened)
    exposure.warn_of_closed_ports(opened)
    return report.texts


def test_an_internal_port_is_named_until_a_firewall_closes_it(hosts: Rig) -> None:
    host = hosts["one"]
    assert warnings(hosts) == []

    host.said("systemd-run --quiet python3 -m http.server --directory=/var/empty 12443")
    eventually(lambda: host.said("ss -Hltn sport = 12443"), within=30, what="it listens")
    [text] = warnings(hosts)
    assert "can connect to TCP 12443 of node0." in text

    host.said(f"ip rule add ipproto tcp sport 12443 to {hosts.gate} blackhole")
    assert warnings(hosts) == []


def test_a_port_for_visitors_is_named_while_ufw_closes_it(hosts: Rig) -> None:
    host = hosts["one"]
    host.said("systemd-run --quiet python3 -m http.server --directory=/var/empty 443")
    host.said("apt-get -qq update && apt-get -qq install --no-install-recommends ufw >/dev/null")
    eventually(lambda: host.said("ss -Hltn sport = 443"), within=30, what="it listens")
    assert warnings(hosts) == []

    host.said("ufw allow 22/tcp && ufw --force enable")
    [text] = warnings(hosts)
    assert "listens on TCP 443 of node0, but a connection from outside fails" in text

    host.said(text.partition("run there: sudo ")[2])
    assert warnings(hosts) == []


THEIRS = (
    "table inet theirs {\n\tchain input {\n\t\ttype filter hook input priority filter; policy accept;\n\t}\n}"
)


def reaches(source: Machine, address: str, port: int) -> bool:
    return source.sudo(f"timeout 5 bash -c ': </dev/tcp/{address}/{port}'").exit == 0


def test_the_firewall_follows_the_nodes(real_machines: None, tmp_path: Path) -> None:
    wanted = [{"name": name, "packages": True} for name in ("one", "two", "three")]
    with rig(f"hosts-{os.getpid()}", tmp_path / "person", *wanted) as hosts:
        hosts.know("one", "two", "three")
        home = hosts.owner(tmp_path / "home")
        master = hosts.hosts["one"].address
        hosts["one"].said("ip address add 2001:db8::1/64 dev eth0 nodad")
        hosts["three"].said("ip address add 2001:db8::3/64 dev eth0 nodad")
        # This host connects from another address than the one by which the cluster knows it.
        second = f"{master.rpartition('.')[0]}.99"
        hosts["two"].said(
            f"ip address add {second}/24 dev eth0 && ip route add {master} dev eth0 src {second}"
        )

        home.ok("adhoc.create", "own", "--host=debian@one", "--host=debian@two")
        home.ok("up", "own")
        assert "nothing to do" in home.ok("--dry", "up", "own").out
        assert reaches(hosts["two"], master, 8140)
        assert reaches(hosts["one"], "2001:db8::1", 8140)
        for address in (master, "2001:db8::1"):
            assert reaches(hosts["three"], address, 22)
            assert not reaches(hosts["three"], address, 8140)

        hosts["one"].said("nft flush ruleset")
        eventually(lambda: not reaches(hosts["three"], master, 8140), within=40, what="the rules are back")

        assert "3 of 3 nodes online" in home.ok("cluster.nodes.add", "own", "--host=debian@three").out
        assert reaches(hosts["three"], master, 8140)

        home.ok("cluster.nodes.remove", "own", "2")
        assert not reaches(hosts["three"], master, 8140)
        assert hosts["three"].sudo("ls /etc/systemd/system/sirikata-firewall.service").exit != 0
        assert "nothing to do" in home.ok("--dry", "up", "own").out


def test_the_firewall_is_switched_and_released_beside_the_rules_of_others(hosts: Rig, tmp_path: Path) -> None:
    home = hosts.owner(tmp_path / "home")
    one = hosts["one"]
    address = hosts.hosts["one"].address
    # The owner has nftables and a table already.  On other hosts, `up` installs the package.
    one.said(
        f"apt-get -qq update && apt-get -qq install nftables >/dev/null && echo '{THEIRS}' | nft --file -"
    )

    home.ok("adhoc.create", "own", "--host=debian@one", "up", "own", "--no-firewall")
    assert is_open(address, 8140)

    assert "node0: set up the firewall" in home.ok("up", "own", "--firewall").err
    assert not is_open(address, 8140)

    assert "node0: remove the firewall" in home.ok("up", "own", "--no-firewall").err
    assert is_open(address, 8140)
    assert one.said("nft list ruleset") == THEIRS

    home.ok("up", "own", "--firewall", "cluster.nodes.terminate", "own")
    assert one.said("nft list ruleset") == THEIRS


def test_up_names_the_ports_that_ufw_closes_and_its_advice_opens_them(
    real_machines: None, tmp_path: Path
) -> None:
    names = ("one", "two")
    wanted = [{"name": name, "packages": True} for name in names]
    with rig(f"hosts-{os.getpid()}", tmp_path / "person", *wanted) as hosts:
        hosts.know(*names)
        home = hosts.owner(tmp_path / "home")
        # These are the ports without which the checks of the hosts refuse them.
        rules = "ufw allow 22/tcp && ufw allow 5405/udp && ufw allow 8140/tcp && ufw --force enable"
        hosts["two"].said(f"apt-get -qq update && apt-get -qq install ufw >/dev/null && {rules}")
        web = {
            "command": "/usr/bin/python3 -m http.server --bind 127.0.0.1 8000",
            "domain": "site.example.org",
            "port": 8000,
            "publish": ["2222:8000"],
        }
        document = {"name": "own", "hosts": [f"debian@{name}" for name in names], "services": {"web": web}}
        (tmp_path / "cluster.yaml").write_text(json.dumps(document))

        said = " ".join(home.ok("up", f"--file={tmp_path}/cluster.yaml").err.split())
        assert "listens on TCP 80, 443, 2222 of node1, but a connection from outside fails" in said
        assert re.search("another node cannot connect to TCP 12443(, 12444)?, 12445 of node1,", said)
        assert not is_open(hosts.hosts["two"].address, 443)

        for command in re.findall(r"run there: sudo (ufw allow .*?[0-9]{4}(?:/tcp)?)(?= |$)", said):
            hosts["two"].said(command.replace("OTHER_NODE", hosts.hosts["one"].address))
        assert "these ports" not in " ".join(home.ok("up", "own").err.split())
        assert is_open(hosts.hosts["two"].address, 443)
