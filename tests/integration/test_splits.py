"""Without fencing, nothing runs twice in a split, and one broken link stops no visitor of the majority."""

import json
import os
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from fabfile.node.shared.contract import HEALTH_PATH

from ..campaign.faults import Victim
from .lab import Cluster, Home, eventually
from .splits import (
    FAULTS,
    RUNS,
    SINGLE,
    Watched,
    deaf_to,
    describe,
    require_no_repeated_run,
    status_of,
    watching,
)
from .stores import Stores
from .website import await_service, sites, sql


@pytest.fixture(scope="module")
def shop(home: Home, suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stores]:
    made = describe(home, tmp_path_factory.mktemp("splits"), suite)
    made.up()
    yield made
    made.cluster.ok("down", "--delete-data")


@pytest.fixture
def watched(shop: Stores) -> Iterator[Watched]:
    """After the test, no acknowledged write is lost, and no minute had two runs of the job."""
    await_service(shop)
    with watching(shop.cluster, shop.nodes) as made:
        yield made
    await_service(shop)
    shop.require_all_keys()
    shop.require_all_files()
    require_no_repeated_run(shop)


def takes_writes(shop: Stores) -> bool:
    return sql(shop, f"create table written_{time.time_ns()} ()") == "CREATE TABLE"


def timeline(cluster: Cluster) -> str:
    return " ".join(cluster.ok("cluster.timeline").out.split())


@pytest.mark.parametrize(
    "fault", ["cable pulled", "corosync stopped", "corosync killed", "pacemaker-controld killed"]
)
def test_a_single_instance_that_ignores_its_signal_never_runs_twice(watched: Watched, fault: str) -> None:
    began = time.monotonic()
    former = watched.place()
    [process] = watched.victim(former).find("service")
    assert FAULTS[fault].make(watched.victim(former))
    try:
        eventually(lambda: process not in watched.victim(former).find("service"), within=20, what="it ends")
        eventually(lambda: (former, process) not in watched.running(), within=5, what="the witness sees that")
        watched.place()
    finally:
        FAULTS[fault].lift(watched.victim(former))
    watched.cluster.await_online()
    watched.place()
    assert watched.twice(began) == []


def test_a_unit_and_a_run_that_the_user_has_started_end_before_their_takeover(shop: Stores) -> None:
    cluster = shop.cluster
    of_unit, of_job = ("sleep", "424245"), ("sleep", "424246")
    # SIGCONT does not end it, so that only a kill does.
    unit = f"[Service]\nExecStart={' '.join(of_unit)}\nUser=nobody\nKillSignal=CONT\nTimeoutStopSec=20\n"
    for node in shop.nodes:
        assert shop.machine(node).sudo("cat >/run/systemd/system/stubborn.service", unit.encode()).exit == 0
    cluster.ok("resource.add", "unit", "systemd:stubborn", "--on=1")
    script = f"/bin/sh -c 'exec {' '.join(of_job)}'"
    cluster.ok("service.add", "yearly", script, "--schedule=0 0 1 1 *", "--on=1")
    job = Victim(cluster.id, "node1", of_job)

    with (
        watching(cluster, shop.nodes, of_unit) as watched,
        cluster.home.start("service.run", cluster.name, "yearly") as run,
    ):
        assert watched.place() == "node1"
        eventually(lambda: job.find("service"), within=20, what="the job runs")
        assert job.link("down")
        try:
            watched.await_successor("node1")
            assert not job.find("service")
        finally:
            job.link("up")
            run.kill()
        cluster.await_online()
        assert watched.twice(0) == []

    for service in ("unit", "yearly"):
        cluster.ok("service.remove", service)


def test_a_node_that_wakes_ends_its_instance_and_repeats_no_run(shop: Stores, watched: Watched) -> None:
    former = watched.place()
    shop.cluster.ok("service.move", "job", former[4:])
    earlier = sum(len(shop.machine(node).sudo(f"cat {RUNS}").out) for node in shop.others(former))
    began = time.monotonic()
    assert FAULTS["machine frozen"].make(watched.victim(former))
    try:
        watched.await_successor(former)
        healthy = watched.running()
        eventually(
            lambda: (
                sum(len(shop.machine(node).sudo(f"cat {RUNS}").out) for node in shop.others(former)) > earlier
            ),
            within=90,
            what="another node runs the job",
        )
    finally:
        FAULTS["machine frozen"].lift(watched.victim(former))

    await_service(shop)
    assert all(overlap.seconds < 2 for overlap in watched.twice(began)), watched.twice(began)
    assert watched.running() == healthy


@pytest.mark.parametrize("ways", [2, 1], ids=["both ways", "one way"])
def test_with_a_broken_link_two_nodes_serve_and_the_third_refuses(
    shop: Stores, watched: Watched, ways: int
) -> None:
    cluster = shop.cluster
    ends = [watched.place(), shop.primary()]
    if ends[0] == ends[1]:
        ends[1] = shop.others(ends[0])[0]
    websites = dict(zip(shop.nodes, sites(shop), strict=True))
    earlier = timeline(cluster)
    began = time.monotonic()

    def refusing() -> list[str]:
        return [node for node in ends if status_of(websites[node], HEALTH_PATH) == 503]

    with deaf_to(shop, *[(ends[0], ends[1]), (ends[1], ends[0])][:ways]):
        eventually(lambda: len(refusing()) == 1, within=45, what="one node fails its health path")
        [outside] = refusing()
        majority = shop.others(outside)
        shop.await_writes(majority)
        eventually(lambda: takes_writes(shop), within=45, what="the database takes writes")
        print(f"{outside} is outside, and all stores take writes after {time.monotonic() - began:.0f} s")

        assert {status_of(websites[node]) for node in majority for _ in range(10)} == {200}
        asked = time.monotonic()
        assert status_of(websites[outside]) == 503
        assert time.monotonic() - asked < 5
        assert watched.place() in majority
        [other] = set(ends) - {outside}
        cause = f"the link between {outside} and {other} has failed"
        assert cause in str(cluster.status()["problems"])
        alert = f"alert: {cause}"
        eventually(lambda: timeline(cluster).count(alert) > earlier.count(alert), within=60, what="an alert")

    # A link that returns only for a moment changes nothing.
    healthy = watched.running()
    with deaf_to(shop, (ends[0], ends[1])):
        shop.await_writes(majority)
    while status_of(websites[outside], HEALTH_PATH) != 200:
        assert {status_of(websites[node]) for node in majority} == {200}
        assert time.monotonic() - began < 600, f"{outside} does not return"
    assert watched.twice(began) == []
    assert watched.running() == healthy


def test_the_primary_leaves_with_its_node_which_returns_when_the_quorum_needs_it(
    shop: Stores, watched: Watched
) -> None:
    cluster = shop.cluster
    cluster.ok("postgresql.switch", "db", "--index=1")
    cluster.ok("service.move", "single", "1")
    websites = dict(zip(shop.nodes, sites(shop), strict=True))
    began = time.monotonic()

    def all_serve(*nodes: str) -> bool:
        return all(status_of(websites[node]) == 200 for node in nodes) and takes_writes(shop)

    # Corosync drops node1, which learns of that only much later.
    with deaf_to(shop, ("node1", "node2"), ("node2", "node1")):
        eventually(lambda: status_of(websites["node1"], HEALTH_PATH) == 503, within=45, what="node1 leaves")
        eventually(lambda: all_serve("node0", "node2"), within=45, what="the others serve")
        print(f"the database has failed over after {time.monotonic() - began:.0f} s")
        assert watched.place() != "node1"
        assert watched.twice(began) == []

        assert watched.victim("node2").set("cgroup.freeze", 1)
        try:
            eventually(lambda: all_serve("node0", "node1"), within=60, what="node1 is back")
            assert watched.place() != "node2"
        finally:
            watched.victim("node2").set("cgroup.freeze", 0)
    assert all(overlap.seconds < 2 for overlap in watched.twice(began)), watched.twice(began)


def test_the_timeline_has_each_event_once_and_resolves_the_loss_of_the_quorum(
    shop: Stores, watched: Watched
) -> None:
    cluster = shop.cluster

    def events() -> list[dict[str, Any]]:
        return json.loads(cluster.ok("cluster.timeline", "--json").out)

    def count(kind: str) -> int:
        return sum(event["kind"] == kind for event in events())

    losses = count("quorum-lost")
    node = watched.place()
    assert watched.victim(node).link("down")
    try:
        watched.await_successor(node)
        alert = "grep -c quorum-lost /var/lib/sirikata-cluster/events/timeline.jsonl || :"
        eventually(lambda: int(shop.machine(node).said(alert)) > losses, within=90, what="it has no quorum")
    finally:
        watched.victim(node).link("up")
    cluster.await_online()
    try:
        eventually(
            lambda: count("quorum-regained") == count("quorum-lost") > losses, within=60, what="it ends"
        )
    finally:
        print(cluster.ok("cluster.timeline").out)

    # A node cannot be lost, and a service cannot move the same way, twice in a row.
    latest = {}
    for event in events():
        if event["kind"] in ("node-lost", "node-joined", "service-moved", "database-failover"):
            change = (event["kind"], event["node"], event["former"])
            assert latest.get(event["subject"]) != change, event
            latest[event["subject"]] = change


def test_of_two_nodes_the_second_runs_it_only_if_the_first_is_known_to_be_off(
    home: Home, suite: str, tmp_path: Path
) -> None:
    name = f"pair-{os.getpid()}"
    document = {"name": name, "size": 2, "suite": suite, "fencing": False}
    pair = Stores(Cluster(home, name), tmp_path, document | {"services": {"single": SINGLE | {"on": 1}}})
    pair.up()
    cluster = pair.cluster
    with watching(cluster, pair.nodes) as watched:
        assert watched.place() == "node1"
        with deaf_to(pair, ("node0", "node1")):
            watched.await_successor("node1")
        cluster.await_online("node0", "node1")
        watched.place()

        assert watched.victim("node0").cut_power()
        advice = f"fab fencing.confirm {name} 0"
        eventually(lambda: advice in cluster.fab("cluster.status").out, within=40, what="the status says why")
        assert watched.places() == []
        cluster.ok("fencing.confirm", "0")
        eventually(lambda: watched.places() == ["node1"], within=90, what="the second node runs it")
        assert watched.twice(0) == []
    cluster.ok("down")
