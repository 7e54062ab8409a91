"""Addresses that follow services, and resource agents, on three real machines, which say what is so."""

import json
import shlex
from collections.abc import Iterator
from urllib.request import urlopen

import pytest

import fabfile

from .lab import SUDO, Cluster, call, eventually

SERVER = "/usr/bin/python3 -m http.server"


@pytest.fixture(autouse=True)
def tidy(trixie: Cluster) -> Iterator[None]:
    yield
    trixie.ok("service.remove-all")


def having(cluster: Cluster, ip: str) -> list[int]:
    """The nodes that have an address."""
    return [index for index in range(3) if f" {ip}/" in cluster.machine(index).said("ip -o addr")]


def add(cluster: Cluster, service: str, port: int, *options: str) -> str:
    """Run a server with an address; returns that."""
    cluster.ok("service.add", service, f"{SERVER} {port}", f"--ready=tcp:{port}", *options)
    status = json.loads(cluster.ok("service.status", service, "--json").out)
    ip, _, found = status["address"].partition(":")
    assert int(found) == port
    return str(ip)


def test_an_address_leads_to_its_service_wherever_that_runs(trixie: Cluster) -> None:
    ip = add(trixie, "web", 8080, "--address=auto", "--on=0")
    url = trixie.ok("service.open", "web", "--print").out.strip()
    for index in (0, 2):
        trixie.ok("service.move", "web", str(index))
        with urlopen(url, timeout=5) as answer:
            assert answer.status == 200
        assert having(trixie, ip) == [index]
    trixie.ok("service.remove", "web")
    eventually(lambda: not having(trixie, ip), within=10, what="the address is gone")
    assert trixie.traces() == []


def test_a_service_is_opened_through_a_tunnel_if_this_computer_does_not_reach_it(
    trixie: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    ip = add(trixie, "web", 8080, "--address=auto")
    monkeypatch.setenv("SIRIKATA_CLUSTER_HOME", str(trixie.home.path))
    assert call([*SUDO, "ip", "route", "add", "blackhole", f"{ip}/32"]).exit == 0
    try:
        with fabfile.Cluster(trixie.name).open_service("web") as (url, tunnel):
            assert tunnel
            with urlopen(url, timeout=5) as answer:
                assert answer.status == 200
    finally:
        call([*SUDO, "ip", "route", "del", "blackhole", f"{ip}/32"])


def test_services_with_one_address_share_a_node_and_only_the_last_one_takes_it_along(trixie: Cluster) -> None:
    ip = add(trixie, "web", 8080, "--address=auto", "--on=1")
    trixie.ok("service.add", "api", f"{SERVER} 8081 --bind ADDRESS", f"--address={ip}")
    trixie.ok("service.move", "api", "2")
    assert having(trixie, ip) == [2]
    for port in (8080, 8081):
        with urlopen(f"http://{ip}:{port}", timeout=5) as answer:
            assert answer.status == 200
    trixie.ok("service.remove", "web")
    assert having(trixie, ip) == [2]


def test_an_address_that_somebody_has_is_refused_with_who_has_it(trixie: Cluster) -> None:
    node = trixie.status()["nodes"][1]["address"]
    host = f"{node.rpartition('.')[0]}.1"
    for address, who in ((node, "is an address of node1"), (host, "by the machine with the MAC address ")):
        done = trixie.fab("service.add", "web", SERVER, f"--address={address}")
        assert done.exit == 2
        assert who in done.err
    assert json.loads(trixie.ok("service.list", "--json").out) == []


def test_a_parameter_that_would_get_a_node_fenced_is_refused(trixie: Cluster) -> None:
    done = trixie.fab("resource.add", "vip", "ocf:heartbeat:IPaddr2", "ip=198.18.0.199", "arp_count=0")
    assert done.exit == 2
    assert "is refused by the agent: " in done.err


def test_an_address_and_a_service_follow_the_copy_that_leads(trixie: Cluster) -> None:
    trixie.ok("resource.add", "db", "ocf:pacemaker:Stateful", "--copies=promotable", "--address=auto")
    status = json.loads(trixie.ok("service.status", "db", "--json").out)
    leader, *others = status["node"].split()
    assert len(others) == 2
    assert having(trixie, status["address"]) == [int(leader[4:])]
    trixie.ok(
        "service.add", "app", "/usr/bin/sleep 100000", "--with=db", "--after=db", f"--on={others[0][4:]}"
    )
    assert trixie.runs_on("app") == [leader]
    trixie.ok("cluster.nodes.standby", leader[4:])
    try:
        eventually(
            lambda: having(trixie, status["address"]) not in ([], [int(leader[4:])]),
            within=30,
            what="another copy leads, and has the address",
        )
        [index] = having(trixie, status["address"])
        eventually(lambda: trixie.runs_on("app") == [f"node{index}"], within=30, what="the service follows")
    finally:
        trixie.ok("cluster.nodes.standby", leader[4:], "--off")


def test_a_resource_gets_the_timeouts_that_its_agent_advises(trixie: Cluster) -> None:
    trixie.ok("resource.add", "slow", "ocf:heartbeat:Delay", "startdelay=0", "stopdelay=0", "mondelay=0")
    monitor = trixie.machine(0).said("""cibadmin --query --xpath "//op[@id='slow.monitor']" """)
    assert 'timeout="40s"' in monitor


def test_a_command_line_runs_on_every_node(trixie: Cluster) -> None:
    trixie.ok("service.add", "all", "/usr/bin/sleep 100000", "--copies=all")
    eventually(lambda: len(trixie.runs_on("all")) == 3, within=20, what="it runs everywhere")
    trixie.ok("service.remove", "all")
    assert trixie.runs_on("all") == []


# The machines have no networkd of their own, so it gets an interface in a private network.
RESTART_NETWORKD = r"""
mount -t tmpfs none /run && mount -t sysfs -o ro none /sys
mkdir -p /run/systemd/network && install -d -o systemd-network /run/systemd/netif
ip link add own type veth peer name other && ip link set other up
printf '[Match]\nName=own\n' >/run/systemd/network/own.network
start() {
  rm -f /run/systemd/netif/links/*
  /lib/systemd/systemd-networkd 2>/dev/null &
  until grep -qsE '^ADMIN_STATE=(configuring|configured)' /run/systemd/netif/links/*; do sleep 0.1; done
}
start
ip address add 192.0.2.100/24 dev own
export OCF_RESKEY_ip=$1 OCF_RESKEY_CRM_meta_interval=10000
/usr/lib/ocf/resource.d/sirikata/address monitor >/dev/null 2>&1
kill $! && wait
start
kill $! && wait
ip -oneline -4 address show own | awk '{ print $4 }'
"""


@pytest.mark.parametrize(("watched", "left"), [("192.0.2.100", "192.0.2.100/24"), ("192.0.2.101", "")])
def test_an_address_outlasts_a_restart_of_networkd(trixie: Cluster, watched: str, left: str) -> None:
    command = f"timeout 60 unshare --mount --net sh -c {shlex.quote(RESTART_NETWORKD)} - {watched}"
    assert trixie.machine(0).said(command) == left
