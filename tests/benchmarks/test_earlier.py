"""This checkout beside an earlier commit, one after the other.  BENCHMARK_COMMIT names another commit."""

import os
import time
from pathlib import Path
from statistics import median

from .. import lanes
from ..campaign.faults import KINDS
from ..campaign.rounds import COMMAND, PATIENCE, Field, field_of
from ..integration.lab import Cluster, Home, eventually, machine
from ..measured import Row
from ..releases.checkout import Checkout, check_out

COMMIT = os.environ.get("BENCHMARK_COMMIT", "ee0970c")
PLAN = "plan: no changes, beside that `up`"
TIMES = 5  # for short commands, of which the median counts
(POWER_CUT,) = [kind for kind in KINDS if kind.name == "power cut"]


def measure_failover(field: Field, node: str) -> float:
    eventually(lambda: field.watched.looks() and field.home() == node, within=30, what=f"it runs on {node}")
    started = time.monotonic()
    assert POWER_CUT.make(field.victim(node))
    eventually(lambda: field.home() not in (None, node), within=120, what="it runs on another node")
    return time.monotonic() - started


def measure(checkout: Checkout, name: str, *, has_plan: bool = False) -> dict[str, float]:
    """Seconds for each command, on a new cluster of three nodes."""
    checkout.ok("local.image")
    cluster = Cluster(checkout, name)
    seconds = {"up: a new cluster": cluster.ok("up").seconds}

    additions = [cluster.ok("service.add", f"s{number}", "/bin/sleep 9999") for number in range(TIMES)]
    seconds["service.add"] = median(done.seconds for done in additions)
    seconds["cluster.status"] = median(cluster.ok("cluster.status").seconds for _ in range(TIMES))
    seconds["up: no changes"] = median(cluster.ok("up").seconds for _ in range(TIMES))
    if has_plan:
        file = checkout.path / "cluster.yaml"
        file.write_text(cluster.ok("cluster.export").out)
        seconds[PLAN] = median(checkout.ok("plan", f"--file={file}", "--check").seconds for _ in range(TIMES))
    cluster.ok("service.remove-all")

    # Never the coordinator, whose loss would add an election to one of the two times.
    coordinator = cluster.machine(0).said("crmadmin --dc_lookup --quiet 2>&1")
    index = 2 if coordinator == "node1" else 1
    with field_of(cluster, 3, PATIENCE, COMMAND, f"--on={index}") as field:
        seconds["failover after a power cut"] = measure_failover(field, f"node{index}")

    machine("purge", cluster.id)
    return seconds


def test_commands_and_a_failover_beside_an_earlier_commit(
    home: Home, table: list[Row], tmp_path: Path
) -> None:
    lanes.alone()
    earlier = measure(check_out(COMMIT, home, tmp_path / "earlier"), "before")
    present = measure(Checkout(home.path), "after", has_plan=True)
    earlier[PLAN] = earlier["up: no changes"]
    for name, seconds in present.items():
        table.append((name, seconds, f"{COMMIT}: {earlier[name]:.2f}, ratio {seconds / earlier[name]:.2f}"))
