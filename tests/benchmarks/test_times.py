"""How long things take on three real machines, next to `pcs` doing the same.

A time never fails the build.
"""

import time
from collections.abc import Callable
from pathlib import Path
from statistics import median

import pytest

from fabfile.flows import session
from fabfile.flows.corosync import form
from fabfile.tasks.show.progress import PlainReport

from ..integration.lab import FAB, Cluster, call, eventually, machine
from ..integration.test_neighbours import SLEEP, SLOW_TO_START, await_state, held, kill
from ..measured import Row
from . import pcs

# A fabfile that has nothing but this takes what Fabric itself takes.
ONE_TASK = "from fabric import task\n\n\n@task\ndef one(c):\n    pass\n"


def best(what: Callable[[], float]) -> float:
    """The shortest of ten times, in seconds: the others were disturbed."""
    return min(what() for _ in range(10))


def all_online(cluster: Cluster) -> bool:
    return cluster.online(0) == {"node0", "node1", "node2"}


def test_tasks_are_listed(bench: Cluster, table: list[Row], tmp_path: Path) -> None:
    (tmp_path / "fabfile.py").write_text(ONE_TASK)
    table.append(("fab --list", best(lambda: bench.home.ok("--list").seconds), ""))
    one = best(lambda: call([str(FAB), "--list"], cwd=tmp_path, env=bench.home.env).seconds)
    table.append(("fab --list of a fabfile with one task", one, ""))


def test_the_status_is_shown(bench: Cluster, table: list[Row]) -> None:
    table.append(("fab cluster.status", best(lambda: bench.ok("cluster.status").seconds), ""))


def outage(cluster: Cluster) -> float:
    """Seconds until a new service runs again after it is killed."""
    cluster.ok("service.add", "victim", SLEEP, "--on=2")
    node, question = cluster.machine(2), "systemctl show -P MainPID sirikata-service-victim"
    pid = node.said(question)
    node.said(f"kill -9 {pid}")
    seconds = eventually(lambda: node.said(question) not in ("0", pid), within=60, what="it is back")
    cluster.ok("service.remove", "victim")
    return seconds


def test_a_killed_service_is_back(bench: Cluster, table: list[Row]) -> None:
    table.append(("a killed service is back", median(outage(bench) for _ in range(3)), ""))


def test_it_is_back_while_another_one_starts(bench: Cluster, table: list[Row]) -> None:
    bench.ok("service.add", "slow", *SLOW_TO_START)
    with held(bench, "start"):
        kill(bench, "slow")
        await_state(bench, "slow", "starting")
        table.append(("the same while another one starts", median(outage(bench) for _ in range(3)), ""))
    bench.ok("service.remove", "slow")


def test_a_service_survives_its_node(bench: Cluster, table: list[Row]) -> None:
    bench.ok("service.add", "web", SLEEP, "--on=2")
    assert machine("off", bench.id, "node2").exit == 0
    taken = eventually(
        lambda: set(bench.runs_on("web")) & {"node0", "node1"}, within=120, what="it runs elsewhere"
    )
    table.append(("the service of a node without power runs elsewhere", taken, "aim 30"))
    assert machine("on", bench.id, "node2").exit == 0
    taken = eventually(lambda: all_online(bench), within=120, what="the node is back")
    table.append(("the node, switched on again, is online", taken, ""))
    bench.ok("service.remove", "web")


def test_a_changed_configuration_is_in_force_everywhere(bench: Cluster, table: list[Row]) -> None:
    done = bench.ok("corosync.distribute")
    table.append(("fab corosync.distribute, Puppet runs included", done.seconds, ""))


def test_nothing_to_do_is_found_out(bench: Cluster, table: list[Row]) -> None:
    done = bench.ok("up")
    table.append(("fab up: nothing to do", done.seconds, ""))


def test_forming(bench: Cluster, table: list[Row], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SIRIKATA_CLUSTER_HOME", str(bench.home.path))
    pcs.unform(bench)
    opened = session.reading("bench", PlainReport())
    nodes = opened.running()
    started = time.monotonic()
    form.form(opened, nodes)
    table.append(("forming: daemons stopped -> coordinator, all online", time.monotonic() - started, "aim 8"))
    assert all_online(bench)


def test_forming_by_pcs(bench: Cluster, table: list[Row]) -> None:
    """Last: it replaces the cluster's keys and configuration by its own."""
    pcs.install(bench)
    pcs.unform(bench)
    node = bench.machine(0)
    pcs.authenticate(bench)
    started = time.monotonic()
    node.said("pcs cluster setup bench node0 node1 node2 --force")
    setup = time.monotonic() - started
    pcs.allow_containers(bench)
    started = time.monotonic()
    node.said("pcs cluster start --all --wait=100")
    start = time.monotonic() - started
    waited = eventually(lambda: all_online(bench), within=120, what="all online")
    table.append(
        ("forming by pcs cluster setup, start --all --wait", setup + start + waited, "host auth not counted")
    )
    status = best(lambda: node.sudo("pcs status").seconds)
    table.append(("pcs status, on a node", status, ""))
