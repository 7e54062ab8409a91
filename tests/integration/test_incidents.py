"""Faults that stop no process are reported, and a difficult receiver gets what it can take."""

import json
from collections.abc import Iterator

import pytest

from .alerted import Alerted, alerted
from .lab import Cluster, eventually

SERVER = "/usr/bin/python3 -m http.server --directory /srv 8000"
SLEEP = "/usr/bin/sleep 626262"
MAIN_PID = "systemctl show --property=MainPID --value sirikata-service-web"
DATA = "/mnt/data"


@pytest.fixture
def watched(trixie: Cluster) -> Iterator[Alerted]:
    with alerted(trixie) as found:
        yield found
    trixie.ok("service.remove-all")


def problems(cluster: Cluster) -> str:
    return cluster.fab("cluster.status", "--check").err


def test_copies_that_fail_their_ready_probe_are_reported_and_not_restarted(watched: Alerted) -> None:
    cluster = watched.cluster
    nodes = [cluster.machine(index) for index in range(3)]
    for node in nodes:
        node.said("touch /srv/ok")
    cluster.ok(
        "service.add", "web", SERVER, "--copies=all", "--ready=http://localhost:8000/ok", "--monitor=2"
    )
    eventually(lambda: len(cluster.status()["services"][0]["serving"]) == 3, within=60, what="three copies")
    processes = [node.said(MAIN_PID) for node in nodes]

    for node in nodes:
        node.said("rm /srv/ok")
    alert = watched.await_message(90, status="firing", subject="web").body
    assert (alert["kind"], alert["severity"]) == ("unready", "critical")
    assert "404 File not found" in alert["text"]
    assert "web is not ready on node0, node1, node2" in problems(cluster)

    for node in nodes:
        node.said("touch /srv/ok")
    watched.await_message(60, status="resolved", subject="web")
    assert [node.said(MAIN_PID) for node in nodes] == processes


def test_a_dead_master_a_full_mount_and_an_outage_beside_a_standby_are_reported(watched: Alerted) -> None:
    """All at once, since each takes minutes."""
    cluster = watched.cluster
    node = cluster.machine(1)
    cluster.ok("service.add", "bound", SLEEP, "--on=0", "--no-failover")
    cluster.ok("service.add", "dependent", SLEEP, "--after=bound")
    cluster.ok("service.add", "banned", SLEEP, "--on=1", "--no-failover")
    try:
        node.said("crm_standby --node=node0 --update=on")
        cluster.machine("puppet").said("systemctl kill --signal=STOP puppetserver")
        node.said("crm_resource --ban --resource=banned --node=node1")
        node.said(
            f"mkdir -p {DATA} && mount -t tmpfs -o nr_inodes=10 small {DATA} && cd {DATA} && touch $(seq 9)"
        )

        watched.await_message(300, kind="master")
        texts = {message.body["kind"]: message.body["text"] for message in watched.messages()}
        assert len(watched.messages()) == 3, watched.texts()
        assert texts["outage"] == "banned has not run for 90 s"
        assert texts["disk"] == f"a disk of node1 is nearly full: {DATA} uses 100% of its inodes"
        assert "cannot reach the Puppet master" in problems(cluster)
    finally:
        node.sudo(f"umount {DATA}; crm_resource --clear --resource=banned")
        cluster.machine("puppet").said("systemctl kill --signal=CONT puppetserver")
        cluster.ok("cluster.nodes.standby", "0", "--off")
    eventually(lambda: len(watched.texts(status="resolved")) == 3, within=180, what="three resolutions")


def test_a_slow_receiver_gets_one_copy_and_a_rejected_message_blocks_nothing(watched: Alerted) -> None:
    cluster = watched.cluster
    node = cluster.machine(1)
    watched.receiver.delay = 12
    watched.receiver.poison = '"resolved"'
    watched.receiver.body = "no resolutions, please"
    cluster.ok("service.add", "web", SLEEP, "--on=1")
    node.said(f"kill -KILL $({MAIN_PID})")
    watched.await_message(60, status="firing")
    cluster.ok("service.remove", "web")

    def receiver() -> dict[str, object]:
        [view] = json.loads(cluster.ok("alerts.list", "--json").out)
        return dict(view)

    eventually(lambda: receiver()["error"], within=90, what="the resolution is rejected")
    assert str(receiver()["error"]).endswith("HTTP 400 Bad Request: no resolutions, please")
    assert receiver()["waiting"] == 0
    [text] = watched.texts()
    assert text.startswith("web failed on node1")
    assert "undelivered" in [event["kind"] for event in watched.timeline("--since=5m")]

    watched.receiver.delay = 0
    cluster.ok("alerts.test")
    eventually(lambda: not receiver()["error"], within=30, what="the test ends the error")
