"""Every fault raises one alert, soon; an idle cluster and planned work raise none, and cost little.

`CAMPAIGN_ROUNDS` (20) and `CAMPAIGN_SEED` (a new one each time, printed) choose the faults;
`CAMPAIGN_MINUTES` (30) is the idle time.
"""

import os
import random
import time
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from statistics import median

import pytest

from fabfile.core.pacemaker.status import parse_status
from tests.receivers import Request

from ..integration.alerted import PATH, Alerted, alerted
from ..integration.lab import Cluster, eventually
from .faults import KINDS, SERVICE, Kind, Victim

ROUNDS = int(os.environ.get("CAMPAIGN_ROUNDS", "20"))
SEED = int(os.environ.get("CAMPAIGN_SEED", str(time.time_ns() % 1_000_000)))
MINUTES = float(os.environ.get("CAMPAIGN_MINUTES", "30"))
NODES = ("node0", "node1", "node2")
# Pacemaker restarts most of its own daemons without any effect, which is no incident.
FAULTS = [kind for kind in KINDS if kind.out or kind.name in (SERVICE, "corosync killed")]
ROLES = ("coordinator", "sender", "any node")
# Of the monitor with all of its children: nanoseconds of processor time, and bytes.
_USAGE = """systemctl show --value -p CPUUsageNSec sirikata-events
awk '/^VmRSS/ { print $2 * 1024 }' /proc/$(systemctl show --value -p MainPID sirikata-events)/status"""


@dataclass(frozen=True)
class Round:
    """A fault; `delay` is the seconds from the end of the cluster's reaction to the message."""

    name: str
    incident: str
    killed_sender: bool
    delay: float


def command(number: int) -> tuple[str, ...]:
    return ("/usr/bin/sleep", str(515100 + number))


@pytest.fixture
def watched(cluster: Cluster) -> Iterator[Alerted]:
    with alerted(cluster) as found:
        yield found
    cluster.ok("service.remove-all")


def processes(cluster_id: str, services: int) -> list[dict[str, list[int]]]:
    """For each service, its processes by node, as the host sees them."""
    places = []
    for number in range(services):
        found = {node: Victim(cluster_id, node, command(number)).find("service") for node in NODES}
        places.append({node: ids for node, ids in found.items() if ids})
    return places


def fenced_at(cluster: Cluster, node: str) -> float:
    """When the fencing of a node ended, by the history of another one, rounded down to a second."""
    witness = cluster.machine(next(other for other in NODES if other != node))
    status = parse_status(witness.said("TZ=UTC0 crm_mon --output-as=xml --fence-history=3"))
    ends = [event.when for event in status.fence_events if event.target == node and event.status == "success"]
    return max((datetime.fromisoformat(f"{end}Z").timestamp() for end in ends), default=0)


def play(watched: Alerted, kind: Kind, node: str, service: int, services: int) -> Round:
    """Make a fault, of a node or of that service, and wait for its message."""
    cluster = watched.cluster
    before = processes(cluster.id, services)
    if kind.name == SERVICE:
        [node] = before[service]
        hit = [service]
    else:
        hit = [number for number in range(services) if node in before[number]]
    killed_sender = kind.name != SERVICE and node == f"node{watched.sender}"
    victim = Victim(cluster.id, node, command(service))
    began = time.time()
    eventually(partial(kind.make, victim), within=10, what=f"{kind.name} on {node}")

    def have_recovered() -> bool:
        now = processes(cluster.id, services)
        return all(now[number] and now[number] != before[number] for number in hit)

    def messages(status: str) -> list[Request]:
        subject = f"s{service}" if kind.name == SERVICE else node
        return [found for found in watched.messages(subject=subject, status=status) if found.time > began]

    eventually(have_recovered, within=30, what="the services run again")
    reacted = time.time()
    eventually(lambda: messages("firing"), within=20, what=f"a message about {kind.name} on {node}")
    message = messages("firing")[0]
    if kind.name != SERVICE:
        reacted = max(reacted, fenced_at(cluster, node))
        kind.lift(victim)
        eventually(lambda: messages("resolved"), within=60, what=f"{node} is back")
    name = f"{kind.name} on {node}: {message.body['text']}"
    return Round(name, message.body["id"], killed_sender, message.time - reacted)


def test_every_fault_is_reported_once_within_ten_seconds(
    watched: Alerted, capsys: pytest.CaptureFixture[str]
) -> None:
    cluster = watched.cluster
    generator = random.Random(SEED)
    kinds = generator.choices(FAULTS, k=ROUNDS)
    # Further failures of one service would be a crash loop, which is one incident.
    services = max(2, sum(kind.name == SERVICE for kind in kinds))
    for number in range(services):
        cluster.ok("service.add", f"s{number}", " ".join(command(number)))

    rounds = []
    killed = 0
    faults_of_nodes = 0
    for number, kind in enumerate(kinds, 1):
        role = ROLES[faults_of_nodes % len(ROLES)]
        nodes = {"coordinator": cluster.status()["coordinator"], "sender": f"node{watched.sender}"}
        rounds.append(play(watched, kind, nodes.get(role, generator.choice(NODES)), killed, services))
        if kind.name == SERVICE:
            role = "service"
            killed += 1
        else:
            faults_of_nodes += 1
        with capsys.disabled():
            print(
                f"\nseed {SEED}, {number} ({role}): {rounds[-1].delay:.1f} s: {rounds[-1].name}",
                end="",
                flush=True,
            )

    since = watched.since
    watched.await_calm()
    watched.since = since
    delays = [played.delay for played in rounds]
    with capsys.disabled():
        print(f"\n{len(watched.messages())} messages; seconds after the reaction:", end=" ")
        print(f"median {median(delays):.1f}, most {max(delays):.1f}")
    assert {message.body["id"] for message in watched.messages()} == {played.incident for played in rounds}
    for played in rounds:
        allowed = (1, 2) if played.killed_sender else (1,)
        assert len(watched.messages(id=played.incident, status="firing")) in allowed, played
        assert watched.messages(id=played.incident, status="resolved"), played
    assert max(delays) <= 10


def test_an_idle_cluster_and_a_roll_raise_nothing(
    watched: Alerted, capsys: pytest.CaptureFixture[str]
) -> None:
    cluster = watched.cluster
    cluster.ok("service.add", "s0", " ".join(command(0)))
    cluster.ok("alerts.add", f"--heartbeat={watched.url('/beat')}")

    def usage() -> dict[str, list[int]]:
        return {node: list(map(int, cluster.machine(node).said(_USAGE).split())) for node in NODES}

    before = usage()
    time.sleep(60 * MINUTES)
    after = usage()
    shares = {node: (after[node][0] - before[node][0]) / 1e9 / (60 * MINUTES) for node in NODES}
    beats = len(watched.receiver.at("/beat"))
    with capsys.disabled():
        print(f"\n{MINUTES:g} idle minutes, {beats} heartbeats; the sender is node{watched.sender}")
        for node in NODES:
            print(f"{node}: {shares[node]:.2%} of a core, {after[node][1] / 1e6:.1f} MB", flush=True)

    cluster.ok("cluster.roll", "--reboot")
    cluster.ok("alerts.remove", "heartbeat")
    since = watched.since
    watched.await_calm()
    assert watched.receiver.at(PATH, since) == []
    assert abs(beats - MINUTES) <= 2
    assert max(shares.values()) < 0.01
    assert max(memory for _, memory in after.values()) < 30e6
