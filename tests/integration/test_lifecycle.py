"""From nothing to a cluster and back: interrupted, resized, and beside another one."""

import json
import signal
import time
from collections.abc import Iterator, Sequence

import pytest

from tests.pages import DOCS, shape, typed

from .lab import Cluster, Home, machine, type_in

# Also for tests that do not look at it: all of them are then one group, which keeps `shop`.
pytestmark = pytest.mark.usefixtures("trixie")

EVERYONE = {"node0", "node1", "node2"}


# What is seen on stderr when the next interruption comes: each a different half of a cluster.  A campaign has
# more of them.
POINTS = [
    ("boot the machines ...", signal.SIGKILL),
    ("node1: ", signal.SIGINT),
    ("form the cluster ...", signal.SIGKILL),
]


def interrupt(home: Home, words: Sequence[str], points: Sequence[tuple[str, signal.Signals]]) -> None:
    """Run the command again and again, and interrupt it at each of these points."""
    for seen, how in points:
        process = home.start(*words)
        assert process.stderr
        lines = []
        for line in process.stderr:
            lines.append(line)
            if seen in line:
                process.send_signal(how)
                break
        rest = process.communicate(timeout=600)[1]
        assert process.returncode != 0, f"{seen!r} was not seen in time: {''.join(lines)}{rest}"
        assert "Traceback" not in rest


def up_interrupted(home: Home, name: str, points: Sequence[tuple[str, signal.Signals]]) -> None:
    """Interrupt `up` at each of these points, have the next one finish, and look at what there is then."""
    cluster = Cluster(home, name)
    interrupt(home, ["up", name], points)
    home.ok("up", name)
    assert_complete(cluster)


def assert_complete(cluster: Cluster) -> None:
    """Three members with one configuration and fencing, and no other machine but the Puppet master."""
    cluster.await_online()
    listed = machine("list", cluster.id).out.splitlines()
    assert sorted(line.split("\t")[0] for line in listed) == [*sorted(EVERYONE), "puppet"]
    versions = {cluster.machine(i).said("corosync-cmapctl -g totem.config_version") for i in range(3)}
    assert len(versions) == 1
    assert cluster.machine(0).said("crm_attribute --name stonith-enabled --query --quiet") == "true"
    cluster.machine(0).said("cibadmin --query --xpath \"//primitive[@id='_fencing']\"")


@pytest.fixture(scope="module")
def shop(home: Home) -> Iterator[Cluster]:
    """Three nodes, whose first `up` was interrupted at each of the POINTS."""
    interrupt(home, ["up", "shop"], POINTS)
    home.ok("up", "shop")
    cluster = Cluster(home, "shop")
    cluster_id = cluster.id
    yield cluster
    machine("purge", cluster_id)


def test_up_interrupted_anywhere_is_finished_by_the_next_one(shop: Cluster) -> None:
    assert_complete(shop)


def test_two_clusters_do_not_see_each_other(home: Home, trixie: Cluster, shop: Cluster) -> None:
    theirs = json.loads(home.ok("cluster.show", "shop", "--json").out)["machines"]
    for node in theirs:
        assert trixie.machine(0).ask(f"ping -c 1 -W 1 {node['address']}").exit != 0
    shop.await_online()
    assert shop.machine(0).said("sha256sum </etc/corosync/authkey") != trixie.machine(0).said(
        "sha256sum </etc/corosync/authkey"
    )
    home.ok("service.add", "shop", "lonely", "/usr/bin/sleep 100004")
    assert trixie.runs_on("lonely") == []
    assert len(shop.runs_on("lonely")) == 1
    home.ok("service.remove", "shop", "lonely")


@pytest.mark.last
def test_a_cluster_changes_its_size_as_the_page_shows(home: Home, shop: Cluster) -> None:
    """No daemon and no service restarts for it, but where the machine itself goes."""

    def state() -> str:
        return shop.machine(2).said("systemctl show -P InvocationID corosync pacemaker sirikata-service-web")

    examples = [
        example for example in typed((DOCS / "operations/nodes.md").read_text()) if " shop " in example[0]
    ]
    (make, made), *changes, (replace, replaced) = examples
    assert shape(type_in(home, make).out) == shape(made)
    before = state()
    for command, shown in changes:
        assert shape(type_in(home, command).out) == shape(shown), command
        assert state() == before, command
    assert shape(type_in(home, replace).out) == shape(replaced)
    assert state() != before
    before = state()
    assert "link 1 connects all" in shop.ok("up", "--link=own").out
    assert state() == before
    machine("link", shop.id, "node2", "down")
    time.sleep(5)  # more than the token takes to miss a member
    assert "Online: [ node0 node2 node3 ]" in shop.machine(0).said("crm_mon -1")
    machine("link", shop.id, "node2", "up")
    for index in (0, 2, 3):
        known = shop.machine(index).said("crm_node --list; corosync-cmapctl -g nodelist.node.1.name")
        assert "node1" not in known
    assert "node1" not in shop.machine(0).said("cibadmin --query")


@pytest.mark.last
def test_destroy_refuses_while_machines_live_and_leaves_nothing_after(
    home: Home, trixie: Cluster, shop: Cluster
) -> None:
    refused = home.fab("cluster.destroy", "shop")
    assert refused.exit == 1
    names = [line.partition("\t")[0] for line in machine("list", shop.id).out.splitlines()]
    assert len(names) == 4
    assert all(f"{name} (running)" in refused.err for name in names)
    cluster_id = shop.id
    home.ok("cluster.nodes.terminate", "shop")
    trixie.await_online()  # the other cluster is untouched
    home.ok("cluster.destroy", "shop")
    assert not (home.path / "clusters" / "shop").exists()
    assert cluster_id not in machine("clusters").out
    assert "shop" not in json.dumps(json.loads(home.ok("cluster.list", "--json").out))
