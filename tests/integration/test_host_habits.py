"""Rented hosts with awkward names, an address that comes late, and an application that listens everywhere."""

import os
from collections.abc import Iterator

import pytest

from fabfile.effects.host import reaches

from .checkout import checkout
from .lab import eventually, machine
from .rig import rig
from .test_rented import HOSTS, Rented, documented_ports

pytestmark = pytest.mark.usefixtures("real_machines")

# The Puppet master has no name of its own, and the other hosts have that of its node.
NAMES = {"one": "localhost", "two": "node0", "three": "node0"}


@pytest.fixture(scope="module")
def rented(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Rented]:
    folder = tmp_path_factory.mktemp("habits")
    wanted = [{"name": host, "rented": True, "hostname": name} for host, name in NAMES.items()]
    with rig(f"habits-{os.getpid()}", folder / "person", *wanted) as hosts:
        hosts.route(*(f"{protocol} dport {port}" for protocol, port in documented_ports()))
        hosts.know(*HOSTS)
        owner = checkout(hosts.owner(folder / "home"), folder, "hosts: [root@one, root@two, root@three]\n")
        owner.edit("size: 3\n", "")
        owner.edit("--bind 127.0.0.1:PORT", "--bind [::]:8000")
        owner.edit("port: auto", "port: 8000")
        created = owner.up()
        assert "the host node0 is node1" in created.err
        assert "fenc" not in created.err
        yield Rented(hosts, owner)


def require_working(rented: Rented) -> None:
    rented.await_whole()
    for host in HOSTS:
        assert rented.site(host).request("/", host.encode())[0] == 201
        resolved = rented.rig[host].said("getent ahosts node0 node1 node2 | awk '{ print $1 }' | uniq")
        assert resolved.split() == [own.address for own in rented.rig.hosts.values()]


def test_the_hosts_keep_their_names_and_form_a_cluster_without_problems(rented: Rented) -> None:
    require_working(rented)
    assert {host: rented.rig[host].said("uname -n") for host in HOSTS} == NAMES
    status = rented.owner.cluster.status()
    assert (status["problems"], status["fenced"]) == ([], False)
    assert "FENCING OFF" not in rented.owner.cluster.ok("cluster.status").out
    assert "warning" not in rented.owner.up().err


def test_strangers_reach_the_port_of_the_application_only_on_request_and_with_a_warning(
    rented: Rented,
) -> None:
    addresses = [rented.rig.hosts["two"].address, rented.rig.hosts["two"].address6]
    assert not any(reaches(address, 8000) for address in addresses)

    opened = rented.owner.cluster.ok("up", "--no-close-ports")
    assert "strangers can connect to web at TCP 8000 of node0, node1, node2" in opened.err
    assert all(reaches(address, 8000) for address in addresses)

    closed = rented.owner.cluster.ok("up", "--close-ports")
    assert "web: close TCP 8000 to strangers" in closed.err
    assert "strangers can connect" not in closed.err
    assert not any(reaches(address, 8000) for address in addresses)


def test_the_first_host_is_renamed_and_reboots_and_the_nodes_still_get_a_new_package(rented: Rented) -> None:
    first = rented.rig["one"]
    first.said("hostnamectl set-hostname node2 && echo '127.0.1.1 node2' >>/etc/hosts && sync")
    assert machine("reboot", first.cluster_id, "one").exit == 0
    require_working(rented)
    assert first.said("uname -n") == "node2"

    rented.owner.edit("packages: [", "packages: [hello, ")
    rented.owner.up()
    assert {rented.rig[host].said("hello") for host in HOSTS} == {"Hello, world!"}


def test_a_renaming_by_search_and_replace_leaves_the_names_of_the_nodes(rented: Rented) -> None:
    host = rented.rig["two"]
    host.said("hostnamectl set-hostname web && sed -i s/node0/web/g /etc/hosts")
    address = rented.rig.hosts["one"].address
    eventually(lambda: address in host.sudo("getent hosts node0").out, within=10, what="node0 is known")


def test_a_failing_agent_is_a_problem_until_up_has_repaired_it(rented: Rented) -> None:
    cluster = rented.owner.cluster
    manifest = rented.rig["one"].said("ls /etc/puppet/code/environments/*/manifests/site.pp")
    rented.rig["one"].said(f"echo 'fail(\"broken by hand\")' >>{manifest}")
    rented.rig["three"].said("systemctl reload puppet")
    eventually(lambda: cluster.status()["problems"], within=240, what="the status has a problem")
    [problem] = cluster.status()["problems"]
    assert problem.startswith("the Puppet agent of node2 fails")
    assert "broken by hand" in problem
    eventually(
        lambda: "agent of node2 fails" in cluster.ok("cluster.timeline").out, within=90, what="an alert"
    )

    rented.owner.up()
    assert cluster.status()["problems"] == []


def test_a_host_joins_when_its_address_comes_up_after_corosync(rented: Rented) -> None:
    host = rented.rig["three"]
    address = f"{rented.rig.hosts['three'].address}/32"
    # The routes stay while the link has any address.
    host.said("ip address add 10.19.1.1/32 dev eth0 && systemctl stop pacemaker corosync")
    host.said(f"ip address delete {address} dev eth0")
    try:
        assert host.sudo("systemctl start corosync pacemaker").exit != 0
    finally:
        host.said(f"ip address add {address} dev eth0 && ip address delete 10.19.1.1/32 dev eth0")
    eventually(lambda: "online" in host.sudo("crm_mon -1 --show-detail").out, within=60, what="it has joined")
    require_working(rented)


@pytest.mark.last
def test_a_released_host_has_its_own_name_in_its_hosts_file_again(rented: Rented) -> None:
    rented.owner.cluster.ok("down", "--delete-data", timeout=1800)
    assert "sirikata" not in rented.rig["three"].said("cat /etc/hosts")
    assert rented.rig["three"].said("getent hosts node0").split()[0] == "127.0.1.1"
