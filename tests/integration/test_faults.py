"""Failures of machines and links, made for real; each test leaves every node online."""

from collections.abc import Iterator

import pytest

from .lab import Cluster, eventually, machine, next_step
from .overlap import assert_never_twice, forget, witness

EVERYONE = {"node0", "node1", "node2"}
# Changes with each start of the cluster's daemons.
STARTED = "systemctl show -P InvocationID corosync pacemaker"


@pytest.fixture
def web(trixie: Cluster) -> Iterator[str]:
    """A service that never runs twice at once, whatever a test does to its nodes."""
    trixie.ok("service.add", "web", witness("web"), "--on=2")
    yield "web"
    assert_never_twice(trixie, "web")
    trixie.ok("service.remove", "web")
    forget(trixie, "web")


def others(cluster: Cluster, service: str, index: int) -> list[str]:
    return [node for node in cluster.runs_on(service) if node != f"node{index}"]


def seen(cluster: Cluster, name: str) -> tuple[str, str]:
    """The state of a node's machine, and how the cluster sees the node."""
    return next(
        (node["machine"], node["member"]) for node in cluster.status()["nodes"] if node["name"] == name
    )


def test_a_service_survives_the_death_of_its_node_which_rejoins(trixie: Cluster, web: str) -> None:
    assert trixie.runs_on(web) == ["node2"]
    trixie.ok("cluster.nodes.power-off", "2")
    eventually(lambda: others(trixie, web, 2), within=30, what="it runs on another node")
    eventually(lambda: seen(trixie, "node2") == ("stopped", "offline"), within=30, what="it is known as off")
    ran = trixie.ok("cluster.nodes.run", "hostname")
    assert sorted(ran.out.splitlines()) == ["node0: node0", "node1: node1"]
    assert ran.err == "warning: node2 is skipped: it is switched off\n"
    (survivor,) = others(trixie, web, 2)
    trixie.ok("cluster.nodes.power-on", "2")
    trixie.await_online()
    assert trixie.runs_on(web) == [survivor], "it does not move back"


def test_a_node_without_its_link_is_fenced_and_gets_back_in(trixie: Cluster, web: str) -> None:
    assert trixie.runs_on(web) == ["node2"]
    assert machine("link", trixie.id, "node2", "down").exit == 0
    eventually(lambda: others(trixie, web, 2), within=30, what="it runs on the majority's side")
    assert "node2" not in trixie.runs_on(web)
    trixie.await_online()
    assert len(trixie.runs_on(web)) == 1


def test_a_pinned_service_waits_for_its_node(trixie: Cluster) -> None:
    trixie.ok("service.add", "pinned", "/usr/bin/sleep 100000", "--on=1", "--no-failover")
    try:
        trixie.ok("cluster.nodes.power-off", "1")
        reason = "it is bound to node1, which is not online"
        eventually(
            lambda: reason in trixie.fab("service.status", "pinned").out,
            within=30,
            what="the reason is known",
        )
        assert trixie.fab("service.status", "pinned").exit == 1
        assert others(trixie, "pinned", 1) == []

        trixie.ok("cluster.nodes.power-on", "1")
        eventually(lambda: trixie.runs_on("pinned") == ["node1"], within=60, what="it runs on its node again")
    finally:
        trixie.fab("cluster.nodes.power-on", "1")
        trixie.await_online()
        trixie.ok("service.remove", "pinned")


def test_a_reboot_cuts_the_power_once(trixie: Cluster) -> None:
    boots = "journalctl --sync; journalctl --list-boots --no-pager | wc -l"
    before = int(trixie.machine(2).said(boots))
    trixie.ok("cluster.nodes.reboot", "2")
    trixie.machine(2).said("journalctl --sync")  # a second cut would erase this boot from the journal
    trixie.await_online()
    assert int(trixie.machine(2).said(boots)) == before + 1, "the cluster did not do it once more"


def test_a_reboot_from_inside_comes_back_into_the_cluster(trixie: Cluster) -> None:
    node = trixie.machine(1)
    before = node.said(STARTED)
    node.sudo("systemctl reboot")
    # A look now and then may miss that it was away.
    eventually(lambda: node.sudo(STARTED).out.strip() not in ("", before), within=90, what="it started anew")
    trixie.await_online()


def test_without_quorum_nothing_runs_until_up_switches_the_nodes_on(trixie: Cluster, web: str) -> None:
    for index in ("1", "2"):
        trixie.ok("cluster.nodes.power-off", index)
    eventually(lambda: not trixie.status()["quorate"], within=30, what="quorum is lost")
    eventually(lambda: not trixie.runs_on(web), within=30, what="nothing runs")
    assert trixie.fab("service.status", web).exit == 1
    for task in (
        ["service.add", "new", "/usr/bin/sleep 1"],
        ["service.move", web, "0"],
        ["corosync.distribute"],
    ):
        done = trixie.fab(*task)
        assert done.exit == 1
        assert "no quorum" in done.err
        assert "fab up trixie" in done.err
    done = trixie.ok("up")
    assert "node1: start" in done.err and "node2: start" in done.err
    trixie.await_online()
    eventually(lambda: len(trixie.runs_on(web)) == 1, within=30, what="it runs again")


def test_up_replaces_a_machine_that_is_gone(trixie: Cluster) -> None:
    assert machine("remove", trixie.id, "node1").exit == 0
    ran = trixie.fab("cluster.nodes.run", "hostname")
    assert (ran.exit, sorted(ran.out.splitlines())) == (3, ["node0: node0", "node2: node2"]), ran
    done = trixie.home.ok(*next_step(ran.err))
    assert "node1: boot a machine" in done.err
    trixie.await_online()


def test_a_node_that_is_terminated_hands_its_service_over_first(trixie: Cluster, web: str) -> None:
    assert trixie.runs_on(web) == ["node2"]
    assert trixie.ok("cluster.nodes.terminate", "--index=2").out == "node2 is terminated\n"
    eventually(lambda: len(trixie.runs_on(web)) == 1, within=30, what="it runs on another node")
    (survivor,) = trixie.runs_on(web)
    trixie.await_online("node0", "node1")
    refused = trixie.fab("cluster.nodes.terminate", "--index=1")
    assert refused.exit == 2
    assert "without node1, 'trixie' would have no quorum" in refused.err
    assert "node2: boot a machine" in trixie.ok("up").err
    trixie.await_online()
    assert trixie.runs_on(web) == [survivor]
