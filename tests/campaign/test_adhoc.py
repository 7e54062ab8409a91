"""Hosts of one's own: two clusters with one Puppet master, and hosts that join, leave and are replaced."""

import secrets
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from fabfile.core.adhoc.membership import RELEASE

from ..integration.database import Running, url_in
from ..integration.hosts import AFTER, CONFIGURE, PACKAGES, SPEC, Host, differences, hosts
from ..integration.lab import Home
from ..integration.own_cluster import MACHINES, OwnCluster, at, define
from ..integration.rig import Rig, rig
from ..integration.test_adhoc import HOSTS
from ..integration.test_adhoc import home as home
from ..integration.writer import Writer
from .bmc import Bmc, bmcs
from .faults import Victim
from .own_hosts import toured

# What was there before: an agent of Puppet and Corosync, idle, with settings of their own, and one package
# only half.
OWN = """set -e
export DEBIAN_FRONTEND=noninteractive
apt-get -qq update
apt-get -qq -y -o DPkg::Lock::Timeout=120 install --no-install-recommends corosync puppet-agent tree >/dev/null
systemctl -q disable --now corosync puppet
printf '[main]\\n# mine\\nssldir = /var/lib/puppet/ssl\\n' >/etc/puppet/puppet.conf; chmod 640 /etc/puppet/puppet.conf
printf '# mine\\n' >>/etc/corosync/corosync.conf; echo key >/etc/corosync/authkey; chown daemon: /etc/corosync/authkey
mkdir -p /var/lib/puppet/ssl; echo mine >/var/lib/puppet/ssl/own; touch -d 2001-01-01 /etc/corosync
apt-mark auto tree >/dev/null
mkdir -p /opt/sirikata; echo mine >/opt/sirikata/mine; printf '192.0.2.1 mine' >>/etc/hosts; chmod 640 /etc/hosts
adduser --quiet --system --group own
"""  # noqa: E501
# Another vendor's package that needs one of ours by now, as it is built in a minute.
FOREIGN = """set -e
mkdir -p /root/foreign/DEBIAN
printf 'Package: foreign\\nVersion: 1\\nArchitecture: all\\nMaintainer: me <me@example.edu>\\nDescription: mine\\n\
Depends: pacemaker-cli-utils\\n' >/root/foreign/DEBIAN/control
dpkg-deb --build /root/foreign /root/foreign.deb >/dev/null
dpkg --install /root/foreign.deb >/dev/null
rm -r /root/foreign /root/foreign.deb
"""  # noqa: E501


@pytest.fixture(scope="module")
def own(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Rig]:
    """The hosts of the shorter test, of which one has Debian 12, and one more."""
    wanted = [{**host, **({"suite": "bookworm"} if host["name"] == "db2" else {})} for host in HOSTS]
    wanted.append({"name": "spare"})
    with rig(MACHINES, tmp_path_factory.mktemp("owner"), *wanted) as made:
        yield made


@pytest.fixture(scope="module")
def controllers(own: Rig, tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, Bmc]]:
    """What cuts the power of those that are fenced."""
    with bmcs(MACHINES, own.gate, ["db1", "gate", "db3", "spare"], tmp_path_factory.mktemp("bmc")) as made:
        yield made


def test_two_clusters_are_toured_and_leave_their_hosts_as_they_were(
    own: Rig, home: Home, controllers: dict[str, Bmc], tmp_path: Path
) -> None:
    toured(own, home, controllers, tmp_path)


def test_hosts_join_and_leave_a_cluster_that_runs(
    real_machines: None, tmp_path_factory: pytest.TempPathFactory
) -> None:
    names = ("db1", "db2", "db3")
    with rig(
        f"grow-{secrets.token_hex(2)}", tmp_path_factory.mktemp("owner"), *({"name": name} for name in names)
    ) as rigged:
        rigged.know(*names)
        before = {name: rigged[name].listing() for name in names}
        person = rigged.owner(tmp_path_factory.mktemp("specifications"))
        person.ok("adhoc.create", "grow", "--host=debian@db1", "--host=debian@db2")
        person.ok("up", "grow", "service.add", "grow", "job", "/usr/bin/sleep 100000", "--on=1", timeout=1500)
        assert "3 of 3 nodes online" in person.ok("cluster.nodes.add", "grow", "--host=debian@db3").out
        assert "2 of 2 nodes online" in person.ok("cluster.nodes.remove", "grow", "1").out
        assert differences(before["db2"], rigged["db2"].listing()) == []
        shown = person.ok("cluster.nodes.replace", "grow", "2", "--host=debian@db2").out
        assert "2 of 2 nodes online" in shown and "running" in shown
        assert differences(before["db3"], rigged["db3"].listing()) == []
        person.ok("down", "grow", "cluster.destroy", "grow")
        assert {name: differences(before[name], rigged[name].listing()) for name in names} == {
            name: [] for name in names
        }


@pytest.fixture(params=["trixie", "bookworm"])
def somebodys(request: pytest.FixtureRequest, real_machines: None) -> Iterator[Host]:
    """A host of each release."""
    with hosts({"db1": request.param}, f"left-{secrets.token_hex(2)}") as made:
        yield made["db1"]


def joined(host: Host) -> None:
    """Everything that makes a member of it, as Puppet and the flows do."""
    done = host.join()
    assert (done.exit, done.out) == (0, "joined\n"), done
    host.set_up()
    host.said(CONFIGURE)
    host.install(PACKAGES)
    host.said(AFTER)


def test_a_host_that_joined_earlier_is_released_by_the_present_program(
    somebodys: Host,
) -> None:
    host = somebodys
    before = host.listing()
    assert host.join().exit == 0
    host.said(f"echo 'exit 0' >{RELEASE}")
    unit = "[Service]\nExecStart=/usr/bin/sleep infinity\n"
    host.sudo("cat >/etc/systemd/system/sirikata-events.service", stdin=unit.encode())
    host.said("systemctl start sirikata-events")

    assert "stopped sirikata-events.service" in host.release().out
    assert differences(before, host.listing()) == []


def test_a_release_restores_the_host_however_often_it_is_killed(somebodys: Host) -> None:
    """A host without anything of its own is the tour's."""
    host = somebodys
    host.said(OWN)
    before = host.listing()
    joined(host)
    assert host.join().out == "member\n"
    refused = host.join("other-1234")
    assert (refused.exit, refused.err) == (1, f"it is a member of the cluster {SPEC.id}\n")
    host.said(FOREIGN)
    host.said(
        "echo 192.0.2.9 later >>/etc/hosts; mkdir -p /var/lib/sirikata-cluster/work; echo x"
        " >/var/lib/sirikata-cluster/work/data"
    )
    said = ""
    for seconds in (0.5, 5, 12):
        # With everything that it started: the power goes.
        said += host.sudo(f"timeout -s KILL {seconds} setsid -w sh /var/lib/sirikata-cluster/take-off").out
        host.sudo(
            "for pid in $(pgrep -f 'take-off|apt-get|dpkg'); do [ $pid = $$ ] || kill -9 $pid; done"
            " 2>/dev/null"
        )
    done = host.release()
    assert done.exit == 0, done
    assert "kept package pacemaker-cli-utils: foreign would go with it" in said + done.out
    assert "kept /var/lib/sirikata-cluster/work: it holds files of services" in said + done.out
    left = differences(before, host.listing())
    # More there are only the packages that `foreign` needs, what is theirs, and what was changed since.
    assert [line for line in left if line.startswith("packages - ")] == []
    assert "packages + foreign install ok installed 1" in left
    assert "hosts + 192.0.2.9 later" in left and not [line for line in left if "sirikata" in line]
    for part in (
        "/etc/corosync",
        "/etc/puppet",
        "/opt/",
        "/var/lib/puppet",
        "/var/lib/corosync",
        "/etc/default/puppet",
    ):
        assert not [line for line in left if part in line], "\n".join(left)
    assert (
        "puppet" not in done.err
        and host.said("cat /etc/corosync/authkey; stat -c %U /etc/corosync/authkey") == "key\ndaemon"
    )
    again = host.release()
    assert (again.exit, again.out) == (0, "")


def test_own_hosts_have_a_database_that_survives_one_of_them(
    real_machines: None, tmp_path_factory: pytest.TempPathFactory
) -> None:
    names, machines = ("db1", "db2", "db3"), f"shop-{secrets.token_hex(2)}"
    with (
        rig(machines, tmp_path_factory.mktemp("owner"), *({"name": name} for name in names)) as rigged,
        bmcs(machines, rigged.gate, list(names), tmp_path_factory.mktemp("bmc")) as made,
    ):
        rigged.know(*names)
        home = rigged.owner(tmp_path_factory.mktemp("specifications"))
        fenced = [at(rigged, name, fence=made[name].fence()) for name in names]
        home.ok("adhoc.create", "shop", f"--file={define(rigged, *fenced)}")
        home.ok("up", "shop", timeout=1500)
        cluster = OwnCluster(home, "shop", rigged, names)
        address = f"{rigged.gate.rpartition('.')[0]}.90"
        url = url_in(cluster.ok("postgresql.add", "db", f"--address={address}", timeout=1500).out)
        db = Running(cluster, url)
        with Writer(url) as writer:
            writer.await_more(after=0, within=10)
            victim = names[int(db.primary.removeprefix("node"))]
            assert Victim(machines, victim, ()).cut_power()
            writer.await_more(after=time.time() + 1, within=40)
            db.await_whole(within=120)
        assert writer.lost() == set()
        cluster.ok("postgresql.switch", "db")
        cluster.ok("down", "--delete-data", timeout=1500)
