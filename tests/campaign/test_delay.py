"""Rented hosts that are apart from each other, and far from their operator.

`CAMPAIGN_MINUTES` (15) is the time for which each network is kept busy.  The times are printed at the end.
"""

import json
import os
import re
import time
from collections.abc import Iterator
from contextlib import nullcontext, suppress
from functools import partial

import pytest

from fabfile.effects.host import reaches

from ..integration.lab import eventually
from ..integration.rig import Rig, rig
from ..integration.stores import described
from ..integration.test_rented import HOSTS, documented_ports
from ..measured import Row
from . import wires
from .customers import NotSent, Unanswered
from .test_power import Workshop, application, furnished

pytestmark = pytest.mark.usefixtures("real_machines")

MINUTES = float(os.environ.get("CAMPAIGN_MINUTES", "15"))
CLUSTER = f"delay-{os.getpid()}"
OPERATOR = 100  # milliseconds
# Runs as the application.  Prints the median seconds of a commit, and of an upload of 100 kB.
TIMES = """python3 -c '
import os, pathlib, psycopg2, statistics, timeit
connection = psycopg2.connect(os.environ["DATABASE_URL"])
connection.autocommit = True
commit = lambda: connection.cursor().execute("insert into ledger values (%s)", [os.urandom(8).hex()])
upload = lambda: pathlib.Path("media", os.urandom(8).hex()).write_bytes(bytes(100_000))
for work in commit, upload:
    print(statistics.median(timeit.repeat(work, number=1, repeat=15)))'"""


@pytest.fixture(scope="module")
def hosts(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Rig]:
    wanted = [{"name": host, "rented": True, "packages": True} for host in HOSTS]
    with rig(CLUSTER, tmp_path_factory.mktemp("delay") / "person", *wanted) as made:
        made.route(*(f"{protocol} dport {port}" for protocol, port in documented_ports()))
        made.know(*HOSTS)
        yield made


@pytest.fixture(scope="module")
def workshop(hosts: Rig, table: list[Row]) -> Workshop:
    """The cluster is created over the worst of the networks."""
    folder = hosts.home.parent
    logins = [f"debian@{host}" for host in HOSTS]
    site = described(hosts.owner(folder / "home"), folder, volume=True, hosts=logins, **application(folder))
    # The customers choose the copy that they ask, so they connect to its port and not to the proxy.
    site.document["close-ports"] = False
    site.machines = {f"node{index}": hosts[host] for index, host in enumerate(HOSTS)}

    with wires.between_hosts(CLUSTER, 60):
        plan = site.fab("plan")
    assert re.search("a round trip from .* takes [56][0-9] ms", plan.err), plan

    with wires.between_hosts(CLUSTER, 25, loss=1), wires.from_operator(CLUSTER, OPERATOR):
        done = site.up()
    assert "round trip" not in done.err
    table.append(("up, new cluster", done.seconds, f"operator {OPERATOR} ms; hosts 25 ms, 1% loss"))
    return furnished(site)


def primary(workshop: Workshop) -> str:
    """Wait until the cluster is whole.  Returns the node of PostgreSQL's primary."""
    site = workshop.site
    is_well = partial(site.cluster.fab, "cluster.status", "--check")
    eventually(lambda: is_well().exit == 0, within=120, what="the status has no problem")
    [node] = [node for node in site.nodes if site.machine(node).sudo("pgrep --full '[w]alwriter'").exit == 0]
    return node


def test_a_distant_operator_deploys(workshop: Workshop, table: list[Row]) -> None:
    site = workshop.site
    for distance in (0, OPERATOR):
        with wires.from_operator(CLUSTER, distance) if distance else nullcontext():
            (site.folder / "workshop/version").write_text(f"version {distance}")
            table.append(("a deployment", site.up().seconds, f"operator {distance} ms"))
            seconds = min(site.up().seconds for _ in range(3))
            table.append(("up, no changes", seconds, f"operator {distance} ms"))
        assert site.run("web", "cat version").out == f"version {distance}"


def takes_a_row(workshop: Workshop, node: str) -> bool:
    with suppress(NotSent, Unanswered):
        workshop.customers.add_row(node)
        return True
    return False


@pytest.mark.parametrize(("round_trip", "loss"), [(2, 0), (25, 0), (25, 1)])
def test_a_commit_an_upload_and_a_failover_work(
    workshop: Workshop, table: list[Row], round_trip: int, loss: int
) -> None:
    site = workshop.site
    network = f"hosts {round_trip} ms, {loss}% loss"
    with wires.between_hosts(CLUSTER, round_trip, loss):
        lost = primary(workshop)
        client = site.others(lost)[0]
        times = site.cluster.ok("service.run", "web", TIMES, f"--on={client.removeprefix('node')}")
        commit, upload = map(float, times.out.split())
        table.append(("1,000 commits from a standby's node", 1000 * commit, network))
        table.append(("an upload of 100 kB", upload, network))

        assert site.victim(lost).cut_power()
        pause = eventually(partial(takes_a_row, workshop, client), within=40, what="a new primary")
        table.append(("a failover of PostgreSQL", pause, network))
        assert site.victim(lost).switch_on()
        assert primary(workshop) != lost
        workshop.require_rows()
    assert not reaches(workshop.customers.addresses[lost], 12379), "the firewall is back after the boot"


@pytest.mark.parametrize("round_trip", [25, 2])
def test_busy_minutes_with_loss_cause_no_failover_and_no_alert(workshop: Workshop, round_trip: int) -> None:
    customers = workshop.customers
    before = primary(workshop)
    since = time.time()
    customers.errors.clear()
    with wires.between_hosts(CLUSTER, round_trip, loss=1), customers.working():
        time.sleep(MINUTES * 60)
        workshop.await_operations(workshop.site.nodes, 3)
    print(f"so far: {sum(customers.counts.values())} operations on files, {len(customers.rows)} rows")

    lines = workshop.site.machine("node0").said("cat /var/lib/sirikata-cluster/events/timeline.jsonl")
    events = [event for event in map(json.loads, lines.splitlines()) if event["time"] > since]
    assert [event for event in events if event["kind"] != "resolved"] == []
    log = workshop.site.machine("node0").said(f"journalctl --quiet --unit=corosync --since=@{since:.0f}")
    assert log.count("link: 0 is down") <= 1, "a single lost ping takes no link down"
    # The clients move folders on all nodes at once: docs/reference/volume-consistency.md names this error.
    assert [text for _, text in customers.errors if "Stale file handle" not in text] == []
    workshop.await_git()
    assert primary(workshop) == before
    workshop.site.await_whole()
    workshop.require_files()
    workshop.require_commits()
    workshop.require_rows()
