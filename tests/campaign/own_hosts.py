"""The tour of a cluster of hosts that somebody booted by hand, from nothing to nothing."""

import json
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import TypeVar

from ..integration.hosts import Host, differences
from ..integration.lab import Home, eventually, machine
from ..integration.overlap import assert_never_twice, forget, runs, witness
from ..integration.own_cluster import MACHINES, PACKAGES_INSTALL, OwnCluster, at, define, tour_alone
from ..integration.rig import Rig
from .bmc import Bmc
from .faults import Victim

# The hosts of the cluster by the index of the node that each is, until the last is replaced.
NODES = ("db1", "gate", "db3")
T = TypeVar("T")


def toured(own: Rig, home: Home, controllers: dict[str, Bmc], tmp_path: Path) -> None:
    """A cluster of three of the hosts, from nothing to nothing, beside one of Debian 12 that has the Puppet
    master of the first; and a host is replaced.
    """
    own.know("db1", "db2", "db3", "gate", "spare")
    own["db2"].said(f"echo '{own.hosts['db1'].address} db1' >>/etc/hosts")
    with (own.home / ".ssh/config").open("a") as config:
        config.write("Host db1\n  User debian\n")
    before = on_every_host(own, Host.listing)
    fences = {name: {"fence": bmc.fence()} for name, bmc in controllers.items()}
    nodes = [at(own, name, **fences[name]) for name in NODES]
    home.ok("adhoc.create", "own", f"--file={define(own, *nodes[:2], {**nodes[2], 'workdir': '/srv/work'})}")
    names = {"db1", "node0.own", "node1.own", "node2.own"}
    cluster, old = OwnCluster(home, "own", own, NODES), OwnCluster(home, "old", own, ("db2",))
    try:
        done = home.ok("up", "own", timeout=1500)
        assert "own: quorate" in done.out and "3 of 3 nodes online" in done.out
        assert signed(own) == names
        home.ok("adhoc.create", "old", "--host=debian@db2", "--puppet-master=db1")
        assert "1 of 1 nodes online" in home.ok("up", "old", timeout=1500).out
        assert signed(own) == {*names, "node0.old"}
        tour(cluster, own, home, tmp_path)
        frozen(cluster, own, controllers["db3"])
        replaced(cluster, own, define(own, at(own, "spare", port=22, **fences["spare"])))
        assert controllers["spare"].switched() == [], "it was fenced for the one before"
        resumed(cluster)
        assert home.ok("adhoc.create", "other", "--host=debian@db1").exit == 0
        refused = home.fab("cluster.nodes.boot", "other").err
        assert f"it is a member of the cluster {cluster.id}" in refused
        tour_alone(old)
        home.ok("cluster.nodes.terminate", "old", timeout=1500)
        assert signed(own) == names
        cut_off(cluster)
    finally:
        ends = [home.fab("cluster.nodes.terminate", name, timeout=1500) for name in ("old", "own")]
    assert [end.exit for end in ends] == [0] * len(ends), ends
    after = on_every_host(own, Host.listing)
    assert {name: differences(before[name], after[name]) for name in before} == {name: [] for name in before}
    for name in (*NODES, "db2", "spare"):
        own[name].said(PACKAGES_INSTALL)
    for name in ("old", "own", "other"):
        home.ok("cluster.destroy", name)
    assert json.loads(home.ok("cluster.list", "--json").out) == []


def on_every_host(own: Rig, look: Callable[[Host], T]) -> dict[str, T]:
    """What is found on each host, on all of them at once, by their names."""
    with ThreadPoolExecutor() as pool:
        return dict(zip(own.hosts, pool.map(lambda name: look(own[name]), own.hosts), strict=True))


def signed(own: Rig) -> set[str]:
    """The names whose certificates the Puppet master on db1 has signed."""
    return {
        name.removesuffix(".pem")
        for name in own["db1"].said("ls $(puppet config print signeddir --section server)").split()
    }


def frozen(cluster: OwnCluster, own: Rig, bmc: Bmc) -> None:
    """A host that freezes loses its power, its services run elsewhere and never twice, and it comes back."""
    assert cluster.machine(0).said("crm_attribute --query --quiet --name stonith-enabled") == "true"
    cluster.ok("service.add", "seen", witness("seen"), "--on=2")
    eventually(lambda: runs(cluster, "seen"), within=20, what="it has written a line")
    assert Victim(MACHINES, "db3", ()).set("cgroup.freeze", 1)
    # For some seconds the cluster believes that it still runs there.
    active = "systemctl is-active sirikata-service-web"
    eventually(
        lambda: any(cluster.machine(index).sudo(active).exit == 0 for index in (0, 1)),
        within=60,
        what="it runs elsewhere",
    )
    assert "web is running on node" in cluster.ok("service.status", "web", "--wait=300").out
    assert cluster.runs_on("web") in (["node0"], ["node1"])
    eventually(lambda: own["db3"].sudo("systemctl is-active ssh").exit == 0, within=60, what="db3 is up")
    assert bmc.switched() == ["off", "on"]
    own.shut("db3")
    eventually(
        lambda: "node0" in own["db3"].sudo("cat /etc/hosts").out,
        within=20,
        what="it knows the others' names after a boot, too",
    )
    cluster.await_online()
    assert_never_twice(cluster, "seen", at_least=2)
    forget(cluster, "seen")
    cluster.ok("service.remove", "seen")


def replaced(cluster: OwnCluster, own: Rig, definition: str) -> None:
    """The last host is gone for good and replaced; when the old one comes back, it releases itself."""
    assert (
        " responds. To replace it: fab cluster.nodes.replace"
        in cluster.fab("adhoc.replace", "2", "debian@spare:22").err
    )
    assert machine("off", MACHINES, "db3").exit == 0
    assert "node 2 will be debian@spare" in cluster.ok("adhoc.replace", "2", "debian@spare:22").out
    cluster.hosts = ("db1", "gate", "spare")
    assert "3 of 3 hosts have a fence device" in cluster.ok("adhoc.fence", f"--file={definition}").out
    done = cluster.ok("up", timeout=600)
    assert "3 of 3 nodes online" in done.out
    cluster.await_online()
    assert machine("on", MACHINES, "db3").exit == 0
    eventually(lambda: own["db3"].sudo("systemctl is-active ssh").exit == 0, within=60, what="db3 is up")
    own["db3"].said("sh /var/lib/sirikata-cluster/take-off")
    cluster.await_online()


def cut_off(cluster: OwnCluster) -> None:
    """Hosts whose release was killed once it had begun are not a cluster, and are reported."""
    process = cluster.home.start("cluster.nodes.terminate", cluster.name)
    begun = "test -e /var/lib/sirikata-cluster/leaving"
    hosts = [cluster.machine(index) for index in range(len(cluster.hosts))]
    eventually(lambda: all(host.sudo(begun).exit == 0 for host in hosts), within=60, what="each has begun")
    process.kill()
    process.communicate()
    done = cluster.fab("up")
    assert done.exit == 2, done
    remedy = "fab cluster.nodes.terminate own, or on the host: sudo sh"
    assert done.err.count(f"its release was interrupted. Finish it first: {remedy}") == 3


def tour(cluster: OwnCluster, own: Rig, home: Home, tmp_path: Path) -> None:
    """What the tour does, with the switch of the machines in our hands."""
    serve = "/usr/bin/python3 -m http.server 8080"
    assert (
        cluster.ok("service.add", "web", serve, "--on=2", "--ready=tcp:8080").out
        == "web is running on node2\n"
    )
    assert (
        "HTTP/1.0 200 OK"
        in cluster.ok(
            "cluster.nodes.run",
            'python3 -c \'import http.client as h; c=h.HTTPConnection("node2",8080); c.request("GET","/");'
            ' r=c.getresponse(); print("HTTP/1.0", r.status, r.reason)\'',
            "--on=1",
        ).out
    )
    said = cluster.ok("cluster.nodes.run", "whoami; uname -n").out
    assert sorted(said.splitlines()) == [
        "node0: db1",
        "node0: debian",
        "node1: debian",
        "node1: gate",
        "node2: carol",
        "node2: db3",
    ]
    (tmp_path / "greeting").write_text("hello")
    cluster.ok("cluster.nodes.put", str(tmp_path / "greeting"), "/tmp/greeting")
    cluster.ok("cluster.nodes.get", "/tmp/greeting", str(tmp_path / "back"))
    assert {path.read_text() for path in (tmp_path / "back").rglob("greeting")} == {"hello"}


def resumed(cluster: OwnCluster) -> None:
    """The cluster serves as before, with another host in it."""
    assert cluster.ok("service.move", "web", "2").out == "web is running on node2\n"
    assert "is on node0, node1, node2: quorate" in cluster.ok("corosync.distribute", timeout=600).out
    cluster.ok("service.remove", "web")
