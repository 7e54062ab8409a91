"""The nodes keep a timeline and report incidents to real receivers, whichever of them dies."""

import json
import re
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.campaign.faults import Victim
from tests.receivers import mail_server

from .alerted import PATH, Alerted, alerted
from .database import added
from .lab import Cluster, eventually

SLEEP = ("/usr/bin/sleep", "616161")
WORKDIR = "/var/lib/sirikata-cluster/work"
NO_REPLICATION = "ipproto tcp dport 5432 prohibit"
DISCONNECT = """runuser -u postgres -- psql -p 5432 -h /run/postgresql -c \
"select pg_terminate_backend(pid) from pg_stat_replication where application_name = '{}'" """


@pytest.fixture
def watched(trixie: Cluster) -> Iterator[Alerted]:
    with alerted(trixie) as found:
        yield found
    trixie.ok("service.remove-all")


def problems(cluster: Cluster) -> str:
    done = cluster.fab("cluster.status", "--check")
    assert done.exit == (1 if done.err else 0), done
    return done.err


def kinds(watched: Alerted) -> list[str]:
    return [event["kind"] for event in watched.timeline("--since=2m")]


def test_every_kind_of_receiver_gets_a_test_and_no_url_is_shown(watched: Alerted) -> None:
    cluster = watched.cluster
    with mail_server(watched.address) as mailbox:
        cluster.ok("alerts.add", "--mail=ops@example.org", f"--smtp=smtp://localhost:{mailbox.port}")
        cluster.ok("alerts.add", '--command=echo "$ALERT_STATUS $ALERT_TEXT" >/run/alert-test')
        cluster.ok("alerts.add", f"--heartbeat={watched.url('/beat')}")
        eventually(lambda: watched.receiver.at("/beat"), within=5, what="a heartbeat")
        assert len(cluster.ok("alerts.test").out.splitlines()) == 4
    sender = watched.sender
    text = f"this is a test, sent by node{sender}"
    assert watched.texts() == [text]
    assert mailbox.subjects == [f"[info] {cluster.name}: {text}"]
    assert cluster.machine(sender).said("cat /run/alert-test; rm /run/alert-test") == f"firing {text}"

    failed = cluster.fab("alerts.test", "--id=mail")
    assert failed.exit == 1
    assert failed.err.count("Connection refused") == 3

    assert "no changes" in cluster.ok("up").err
    node = cluster.machine(sender)
    assert node.said("stat -c '%a %U' /etc/sirikata-cluster/alerts") == "600 root"
    public = [
        cluster.ok("alerts.list", "--json").out,
        cluster.ok("cluster.show", "--json").out,
        cluster.ok("cluster.timeline", "--json").out,
        node.said("cibadmin --query; journalctl --no-pager; cat /var/lib/sirikata-cluster/events/*"),
    ]
    assert not any(PATH in output for output in public)
    assert cluster.machine("puppet").sudo(f"grep -rF {PATH} /etc/puppet").exit == 1
    for receiver in ("mail", "command", "heartbeat"):
        cluster.ok("alerts.remove", receiver)


def test_the_loss_of_the_sender_is_one_message_and_its_return_another(watched: Alerted) -> None:
    cluster = watched.cluster
    lost = watched.sender
    cluster.ok("service.add", "web", " ".join(SLEEP), f"--on={lost}")
    cluster.ok("cluster.nodes.power-off", str(lost))
    message = watched.await_message(status="firing")
    assert re.fullmatch(
        rf"node{lost} was lost and fenced; web runs on node\d after \d+\.\d s", message.body["text"]
    )
    assert f"node{lost} is" in problems(cluster)

    events = watched.timeline("--since=5m")
    assert [event["time"] for event in events] == sorted(event["time"] for event in events)
    assert kinds(watched)[-5:] == ["command", "node-lost", "node-fenced", "service-moved", "alert"]
    assert events[-5]["text"].endswith(f" ran cluster.nodes.power-off: node{lost}: cut the power")

    # The node that is off misses this change.
    cluster.ok("alerts.add", f"--webhook={watched.url('/slack')}", "--format=slack", "--id=chat")
    cluster.ok("cluster.nodes.power-on", str(lost))
    resolution = watched.await_message(60, status="resolved")
    assert resolution.body["id"] == message.body["id"]
    assert len(watched.messages()) == 2
    eventually(lambda: len(watched.receiver.at("/slack")) == 2, within=5, what="the new receiver knows, too")
    returned = cluster.machine(lost)
    assert "/slack" in returned.said("cat /etc/sirikata-cluster/alerts")
    kept = returned.said("cat /var/lib/sirikata-cluster/events/timeline.jsonl")
    assert [event["id"] for event in events if event["id"] not in kept] == []
    cluster.ok("alerts.remove", "chat")
    assert problems(cluster) == ""


def test_a_message_waits_for_its_receiver_and_outlives_its_sender(watched: Alerted) -> None:
    cluster = watched.cluster
    sender = watched.sender
    home = (sender + 1) % 3
    cluster.ok("service.add", "web", " ".join(SLEEP), f"--on={home}")
    watched.receiver.status = 503
    assert Victim(cluster.id, f"node{home}", SLEEP).signal("KILL", "service")

    def is_waiting() -> bool:
        [view] = json.loads(cluster.ok("alerts.list", "--json").out)
        return bool(view["waiting"] == 1 and "HTTP 503" in view["error"])

    eventually(is_waiting, within=15, what="the message waits")
    assert "hook does not get all messages" in problems(cluster)
    assert Victim(cluster.id, f"node{sender}", SLEEP).cut_power()
    watched.receiver.status = 200
    watched.await_message(subject=f"node{sender}")
    assert [message.body["subject"] for message in watched.messages()][:2] == ["web", f"node{sender}"]
    assert watched.texts()[0].startswith(f"web failed on node{home} (its process ended); it runs on")
    cluster.await_online()


def test_a_crash_loop_raises_one_alert(watched: Alerted) -> None:
    cluster = watched.cluster
    cluster.ok("service.add", "loop", "/bin/sh -c 'sleep 4; exit 1'")

    def has_looped() -> bool:
        return bool(watched.state()["places"]["loop"]["failures"] >= 5)

    eventually(has_looped, within=40, what="five failures")
    assert "loop" in problems(cluster)
    assert len(watched.messages()) == 1
    cluster.ok("service.remove", "loop")
    watched.await_message(status="resolved")
    assert len(watched.messages()) == 2


def test_a_nearly_full_disk_is_reported_until_it_has_room(watched: Alerted) -> None:
    node = watched.cluster.machine(1)
    node.said(f"mount -t tmpfs -o size=1m small {WORKDIR}")
    try:
        node.said(f"head -c 1000000 /dev/zero >{WORKDIR}/big")
        text = f"a disk of node1 is nearly full: {WORKDIR} is 96% full"
        assert text in problems(watched.cluster)
        assert watched.await_message(30, status="firing").body["text"] == text
    finally:
        node.said(f"umount {WORKDIR}")
    assert problems(watched.cluster) == ""
    watched.await_message(70, status="resolved")


def test_planned_work_raises_nothing(watched: Alerted) -> None:
    cluster = watched.cluster
    cluster.ok("service.add", "web", " ".join(SLEEP), "--on=0")
    cluster.ok("service.move", "web", "1")
    cluster.ok("service.restart", "web")
    cluster.ok("cluster.nodes.standby", "1")
    assert problems(cluster) == ""
    cluster.ok("cluster.nodes.standby", "1", "--off")
    cluster.ok("fencing.test", "2")
    cluster.ok("cluster.roll", "--restart", f"--on={watched.sender}")
    began = watched.since
    watched.await_calm()
    assert watched.receiver.at(PATH, began) == []
    texts = [event["text"] for event in watched.timeline(f"--since={time.time() - began:.0f}s")]
    assert {"web moved from node0 to node1", "node2 was fenced: on request"} <= set(texts)


def test_follow_prints_a_deployment_when_it_happens(trixie: Cluster, tmp_path: Path) -> None:
    (tmp_path / "index.html").write_text("hello")
    with trixie.home.start("cluster.timeline", trixie.name, "--follow", "--json", "--since=1s") as follower:
        try:
            trixie.ok("service.add", "site", " ".join(SLEEP), f"--source={tmp_path}")
            assert follower.stdout
            events = map(json.loads, follower.stdout)
            deployment = next(event for event in events if event["kind"] == "deployment")
        finally:
            follower.terminate()
    assert deployment["text"] == "deployment of site: release 1 is current"
    trixie.ok("service.remove", "site")


def test_the_dangers_of_a_database_are_reported_and_a_switchover_is_not(watched: Alerted) -> None:
    cluster = watched.cluster
    with added(cluster) as db:
        cluster.ok("postgresql.switch", "db")
        primary = db.primary
        eventually(
            lambda: "database-switchover" in kinds(watched), within=10, what="the switchover is listed"
        )
        assert watched.texts() == []

        standby = cluster.machine(next(node for node in ("node0", "node1") if node != primary))
        standby.said(f"ip rule add {NO_REPLICATION}")
        try:
            cluster.machine(primary).said(DISCONNECT.format(standby.name))
            text = f"db has no standby on {standby.name}"
            assert text in problems(cluster)
            assert watched.await_message(160, status="firing").body["text"] == text
        finally:
            standby.said(f"ip rule del {NO_REPLICATION}")
        db.await_whole()
        assert problems(cluster) == ""

        cluster.ok("cluster.nodes.power-off", primary.removeprefix("node"))
        loss = watched.await_message(40, subject=primary).body["text"]
        assert re.fullmatch(
            rf"{primary} was lost and fenced; db has its primary on node\d after [\d.]+ s", loss
        )
        assert "database-failover" in kinds(watched)
        cluster.ok("up")


# Its incident stays open for five minutes.
@pytest.mark.last
def test_a_failing_fence_device_is_reported(watched: Alerted) -> None:
    machines = [watched.cluster.machine(index) for index in range(3)]
    key = "/etc/sirikata-cluster/fencing.key"
    for machine in machines:
        machine.said(f"mv {key} {key}.away")
    try:
        message = watched.await_message(70, status="firing")
        assert message.body["text"].startswith("the fence device fencing failed")
        assert "fenc" in problems(watched.cluster)
    finally:
        for machine in machines:
            machine.said(f"mv {key}.away {key}")
        watched.cluster.ok("up")
