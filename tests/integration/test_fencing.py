"""Fencing on a cluster that runs: whose power is cut, and what happens when it cannot be."""

import json
import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta

import pytest

from .lab import Cluster, eventually
from .test_faults import others, seen

KEY = "/etc/sirikata-cluster/fencing.key"
AGENT = "/usr/lib/ocf/resource.d/sirikata/service"
CARRY_ON = 90  # seconds; Pacemaker looks anew each minute after ten attempts


@pytest.fixture
def web(trixie: Cluster) -> Iterator[str]:
    """A service on node 2."""
    trixie.ok("service.add", "fenced", "/usr/bin/sleep 100000", "--on=2")
    yield "fenced"
    trixie.ok("service.remove", "fenced")


def restore(cluster: Cluster) -> None:
    """Give the nodes that run their secret back."""
    for index in range(3):
        cluster.machine(index).sudo(f"test ! -e {KEY}.kept || mv {KEY}.kept {KEY}")


@contextmanager
def broken_device(cluster: Cluster) -> Iterator[None]:
    """A cluster whose nodes have another secret than the listener: it refuses all that they request."""
    for index in range(3):
        cluster.machine(index).said(f"cp -p {KEY} {KEY}.kept && echo {'0' * 64} >{KEY}")
    try:
        yield
    finally:
        restore(cluster)


@contextmanager
def unstoppable(cluster: Cluster, service: str, index: int) -> Iterator[None]:
    """A node on which each stop of that service fails, until the node reboots.

    Another agent is mounted over that of the node: a power cut removes it.
    """
    fail = f'2i [ "$1,$OCF_RESOURCE_INSTANCE" != stop,{service} ] || exit 1'
    node, other = cluster.machine(index), "/root/agent"
    node.said(f"sed {shlex.quote(fail)} {AGENT} >{other} && chmod 755 {other}")
    node.said(f"mount --bind {other} {AGENT}")
    try:
        yield
    finally:
        node.sudo(f"umount {AGENT}; rm {other}")


def fenced(cluster: Cluster, name: str) -> int:
    """How often the members remember that the power of that node was cut."""
    events = json.loads(cluster.ok("fencing.history", "--json").out)
    return sum(event["target"] == name and event["status"] == "success" for event in events)


def enabled(cluster: Cluster) -> str:
    """Whether Pacemaker fences, asked of a node."""
    return cluster.machine(0).said("crm_attribute --type crm_config --name stonith-enabled --query --quiet")


def test_the_history_is_in_utc_whatever_the_time_zone_of_a_node(trixie: Cluster) -> None:
    move = "ln -sf /usr/share/zoneinfo/{} /etc/localtime"
    for index in range(3):
        trixie.machine(index).said(move.format("Asia/Kolkata"))
    try:
        trixie.ok("fencing.test", "2")
        last = json.loads(trixie.ok("fencing.history", "--json").out)[0]["when"]
        assert datetime.now(UTC) - datetime.fromisoformat(f"{last}+00:00") < timedelta(minutes=5)
    finally:
        for index in range(3):
            trixie.machine(index).said(move.format("Etc/UTC"))
        trixie.await_online()


def test_a_node_that_cannot_be_fenced_is_not_recovered_from_until_it_can(trixie: Cluster, web: str) -> None:
    with broken_device(trixie):
        assert "has another secret" in trixie.ok("fencing.status").out
        trixie.ok("cluster.nodes.power-off", "2")
        eventually(lambda: seen(trixie, "node2")[1] == "unclean", within=30, what="it is lost")
        done = trixie.ok("cluster.status")
        assert "node2 is lost and must be fenced before its services may start elsewhere" in done.out
        assert others(trixie, web, 2) == []
        waiting = trixie.fab("service.status", web)
        assert waiting.exit == 1
    eventually(lambda: others(trixie, web, 2), within=CARRY_ON, what="it runs elsewhere")
    eventually(lambda: seen(trixie, "node2")[1] == "offline", within=30, what="it was fenced")
    trixie.ok("up")
    restore(trixie)
    trixie.await_online()


def test_a_user_vouches_for_a_node_that_no_device_can_fence(trixie: Cluster, web: str) -> None:
    online = trixie.fab("fencing.confirm", "2")
    assert online.exit == 2
    assert "node2 is online" in online.err
    with broken_device(trixie):
        trixie.ok("cluster.nodes.power-off", "2")
        eventually(lambda: seen(trixie, "node2")[1] == "unclean", within=30, what="it is lost")
        trixie.ok("fencing.confirm", "2")
        eventually(lambda: others(trixie, web, 2), within=30, what="it runs elsewhere")
    trixie.ok("cluster.nodes.power-on", "2")
    trixie.await_online()
    restore(trixie)


def test_a_service_that_does_not_stop_costs_its_node(trixie: Cluster, web: str) -> None:
    before = fenced(trixie, "node2")
    with unstoppable(trixie, web, 2):
        moved = trixie.fab("service.move", web, "0")
        eventually(lambda: others(trixie, web, 2), within=60, what=f"it runs elsewhere: {moved}")
        eventually(lambda: fenced(trixie, "node2") > before, within=30, what="the members remember it")
        trixie.await_online()

    assert len(trixie.runs_on(web)) == 1


def test_a_node_that_hears_after_its_boot_that_it_was_fenced_joins_anew(trixie: Cluster) -> None:
    """As one does that boots before the others have noticed that it left."""
    trixie.ok("cluster.nodes.reboot", "2")
    trixie.await_online()
    trixie.machine(0).said("stonith_admin --confirm node2")
    ended = "journalctl --boot --unit=pacemaker --grep='staying down after fatal error'"
    eventually(lambda: trixie.machine(2).sudo(ended).exit == 0, within=20, what="its Pacemaker ended")
    trixie.await_online()


def test_fencing_is_off_until_it_is_switched_on(trixie: Cluster) -> None:
    trixie.ok("fencing.off")
    try:
        assert enabled(trixie) == "false"
        assert "FENCING OFF" in trixie.ok("cluster.status").out
        refused = trixie.fab("fencing.test", "1")
        assert refused.exit == 2
        assert "fencing is off in" in refused.err
    finally:
        trixie.ok("fencing.on")
    assert enabled(trixie) == "true"
