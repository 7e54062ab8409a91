"""From nothing to a cluster and back: interrupted, repeated, revived, and two side by side."""

import json
import signal
import time
from collections.abc import Sequence

import pytest

from tests.pages import DOCS, shape, typed

from .lab import Cluster, Home, Machine, eventually, machine, next_step, type_in

pytestmark = pytest.mark.xdist_group("faults")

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
        assert "restored the options of the service edited" in trixie.ok("up").err
        assert trixie.machine(0).said(parameter.format("get")) == "/usr/bin/sleep 100000"
    finally:
        trixie.ok("service.remove", "edited")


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
    cluster.await_online()
    listed = machine("list", cluster.id).out.splitlines()
    assert sorted(line.split("\t")[0] for line in listed) == [*sorted(EVERYONE), "puppet"]
    versions = {cluster.machine(i).said("corosync-cmapctl -g totem.config_version") for i in range(3)}
    assert len(versions) == 1
    assert cluster.machine(0).said("crm_attribute --name stonith-enabled --query --quiet") == "true"
    cluster.machine(0).said("cibadmin --query --xpath \"//primitive[@id='_fencing']\"")


def test_up_interrupted_anywhere_is_finished_by_the_next_one(home: Home, trixie: Cluster) -> None:
    up_interrupted(home, "shop", POINTS)


def test_two_clusters_do_not_see_each_other(home: Home, trixie: Cluster) -> None:
    other = Cluster(home, "shop")
    if not (home.path / "clusters" / "shop").exists():
        home.ok("up", "shop")
    theirs = json.loads(home.ok("cluster.show", "shop", "--json").out)["machines"]
    for node in theirs:
        assert trixie.machine(0).sudo(f"ping -c 1 -W 1 {node['address']}").exit != 0
    other.await_online()
    assert other.machine(0).said("sha256sum </etc/corosync/authkey") != trixie.machine(0).said(
        "sha256sum </etc/corosync/authkey"
    )
    home.ok("service.add", "shop", "lonely", "/usr/bin/sleep 100004")
    assert trixie.runs_on("lonely") == []
    assert len(other.runs_on("lonely")) == 1
    home.ok("service.remove", "shop", "lonely")


def test_a_cluster_changes_its_size_as_the_page_shows(home: Home, trixie: Cluster) -> None:
    """No daemon and no service restarts for it, but where the machine itself goes."""
    shop = Cluster(home, "shop")

    def state() -> str:
        return shop.machine(2).said("systemctl show -P InvocationID corosync pacemaker sirikata-service-web")

    (make, made), *changes, (replace, replaced) = typed((DOCS / "scaling.md").read_text())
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


def test_destroy_refuses_while_machines_live_and_leaves_nothing_after(home: Home, trixie: Cluster) -> None:
    other = Cluster(home, "shop")
    refused = home.fab("cluster.destroy", "shop")
    assert refused.exit == 1
    names = [line.partition("\t")[0] for line in machine("list", other.id).out.splitlines()]
    assert len(names) == 4
    assert all(f"{name} (running)" in refused.err for name in names)
    cluster_id = other.id
    home.ok("cluster.nodes.terminate", "shop")
    trixie.await_online()  # the other cluster is untouched
    home.ok("cluster.destroy", "shop")
    assert not (home.path / "clusters" / "shop").exists()
    assert cluster_id not in machine("clusters").out
    assert "shop" not in json.dumps(json.loads(home.ok("cluster.list", "--json").out))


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
