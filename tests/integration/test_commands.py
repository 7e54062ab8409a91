"""Everyday commands on a cluster that runs."""

import json

import pytest

from .lab import Cluster, Home, Machine, eventually, next_step

EVERYONE = {"node0", "node1", "node2"}


def test_a_new_cluster_is_quorate_with_a_coordinator_and_converged(trixie: Cluster) -> None:
    status = trixie.status()
    assert status["quorate"]
    assert status["coordinator"] in EVERYONE
    assert {node["member"] for node in status["nodes"]} == {"online"}
    trixie.await_online()
    for index in range(3):
        trixie.machine(index).said("test -s /etc/corosync/authkey")
        trixie.machine(index).said(f"puppet config print certname | grep -x node{index}.trixie")

    def daemons() -> set[str]:
        asked = "systemctl is-active puppet corosync pacemaker"
        return {state for index in range(3) for state in trixie.machine(index).sudo(asked).out.split()}

    # A run of Puppet starts its daemon again at its end, and does not wait for it.
    eventually(lambda: daemons() == {"active"}, within=10, what="the daemons of every node run")


def test_up_again_changes_nothing_and_says_so(trixie: Cluster) -> None:
    def state() -> list[str]:
        question = (
            "systemctl show -P MainPID corosync pacemaker; cibadmin --query --scope configuration;"
            " sha256sum /etc/corosync/*k*"
        )
        return [trixie.machine(i).said(question) for i in range(3)]

    before = state()
    done = trixie.ok("up")
    assert "no changes" in done.err
    assert state() == before
    assert "nothing to do" in trixie.home.ok("--dry", "up", trixie.name).out


def test_up_restores_a_service_that_another_tool_has_changed(trixie: Cluster) -> None:
    parameter = "crm_resource --resource edited --{}-parameter command"
    trixie.ok("service.add", "edited", "/usr/bin/sleep 100000")
    try:
        trixie.machine(0).said(parameter.format("set") + " --parameter-value '/usr/bin/sleep 5555'")
        assert "edited: change and restart" in trixie.ok("up").err
        assert trixie.machine(0).said(parameter.format("get")) == "/usr/bin/sleep 100000"
    finally:
        trixie.ok("service.remove", "edited")


@pytest.mark.parametrize(
    "task",
    ["cluster.list", "cluster.show trixie", "cluster.nodes.list trixie", "cluster.members.info trixie"],
)
def test_what_a_person_reads_a_program_can_read_too(home: Home, trixie: Cluster, task: str) -> None:
    words = task.split()
    assert "trixie" in home.ok(*words).out or "node0" in home.ok(*words).out
    json.loads(home.ok(*words, "--json").out)


def test_a_command_runs_on_every_node_and_its_worst_code_is_the_exit_code(trixie: Cluster) -> None:
    done = trixie.fab("cluster.nodes.run", "hostname; [ $(hostname) != node1 ] || exit 4")
    assert done.exit == 4
    # What takes long is shown as it comes.
    assert sorted(done.out.splitlines()) == [
        "node0: node0",
        "node1: exited with 4",
        "node1: node1",
        "node2: node2",
    ]
    assert trixie.ok("cluster.nodes.run", "hostname", "--on=2").out == "node2: node2\n"
    assert trixie.fab("cluster.nodes.run", "").exit == 2


def test_host_keys_that_are_lost_here_are_learnt_again_by_the_step_that_is_named(trixie: Cluster) -> None:
    known_hosts = trixie.home.path / "clusters/trixie/known_hosts"
    keep = known_hosts.read_text()
    known_hosts.unlink()
    try:
        done = trixie.fab("cluster.nodes.run", "hostname")
        assert (done.exit, done.seconds < 100) == (1, True)

        assert str(known_hosts) in done.err
        trixie.home.ok(*next_step(done.err))
        assert sorted(known_hosts.read_text().splitlines()) == sorted(keep.splitlines())
        assert trixie.ok("cluster.nodes.run", "hostname", "--on=1").out == "node1: node1\n"
    finally:
        known_hosts.write_text(keep)


def test_ssh_opens_a_shell_with_the_clusters_own_keys(trixie: Cluster) -> None:
    assert trixie.ok("cluster.nodes.ssh", "1", "--command=hostname; sudo id -u").out == "node1\n0\n"


def test_a_machine_with_another_host_key_is_not_talked_to(trixie: Cluster) -> None:
    node: Machine = trixie.machine(2)
    renew = "cd /etc/ssh && {} && systemctl restart ssh"
    node.said(
        renew.format(
            "mkdir keep && mv ssh_host_* keep && ssh-keygen -q -t ed25519 -N '' -f ssh_host_ed25519_key"
        )
    )
    try:
        done = trixie.fab("cluster.nodes.run", "hostname", "--on=2")
        assert done.exit == 1
        assert "another host key" in done.err
        assert "ssh-keygen -f" in done.err
    finally:
        node.said(renew.format("rm -f ssh_host_* && mv keep/* . && rmdir keep"))
    assert trixie.ok("cluster.nodes.run", "hostname", "--on=2").out == "node2: node2\n"
