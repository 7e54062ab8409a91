"""Random faults under a volume and a Redis, without fencing; and SQLite in a volume, with fencing.

`CAMPAIGN_ROUNDS` (30) and `CAMPAIGN_SEED` (a new one each time, printed) choose the rounds of each release.
"""

import os
import random
import time
from pathlib import Path

import pytest

from ..integration.lab import Home, eventually
from ..integration.stores import FAULTS, MEDIA, Stores, stores
from .faults import Kind, Victim

ROUNDS = int(os.environ.get("CAMPAIGN_ROUNDS", "30"))
SEED = int(os.environ.get("CAMPAIGN_SEED", str(time.time_ns() % 1_000_000)))
FAILOVERS = 10
# Seconds from the others' first writes to the return, and from that to a second fault.
LATEST = 4
CHECK_ROWS = """
import sqlite3, sys
for query in ("pragma integrity_check", "select entry from ledger"):
    print(*(row[0] for row in sqlite3.connect(sys.argv[1]).execute(query)))
"""


def kill_servers(victim: Victim) -> bool:
    """Redis names its port in its command line."""
    programs = ("glusterfsd", "redis-server *:12450")
    return all([victim.signal("KILL", program) for program in programs])  # noqa: C419  # both are killed


KINDS = [*FAULTS.values(), Kind("servers killed", kill_servers)]


def play(site: Stores, primary: str, generator: random.Random) -> str:
    """Play and check a round, of which each third has a second fault during the recovery."""
    first = primary if generator.random() < 0.7 else generator.choice(site.others(primary))
    victims = [first, generator.choice(site.others(first))] if generator.random() < 1 / 3 else [first]
    began = time.time()
    story = []
    for node in victims:
        kind = generator.choice(KINDS)
        assert kind.make(site.victim(node))
        story.append(f"{kind.name} on {node}{' (primary)' if node == primary else ''}")
        if node == first:
            site.await_writes(site.others(node))
            pauses = [f"{name} {site.pause(name, site.others(node), began):.1f} s" for name in site.log_names]
        time.sleep(generator.uniform(0, LATEST) if node == first else generator.uniform(LATEST, 3 * LATEST))
        kind.lift(site.victim(node))
        time.sleep(generator.uniform(0, LATEST) if len(victims) > 1 else 0)

    files = site.require_all_files()
    reads = site.require_no_stale_read()
    keys = site.require_all_keys()
    return (
        f"{', then '.join(story)}; pauses: {', '.join(pauses)}; all {files} files on every node, none of"
        f" {reads} reads stale; all {keys} writes to Redis"
    )


@pytest.mark.parametrize("suite", ["bookworm", "trixie"])
def test_no_fault_loses_a_synced_file_or_an_acknowledged_write_to_redis(
    home: Home, suite: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    with (
        stores(home, tmp_path, volume=True, redis=True, rounds=2, suite=suite, fencing=False) as site,
        capsys.disabled(),
    ):
        for number in range(1, ROUNDS + 1):
            result = play(site, site.primary(), random.Random(f"{SEED} {number}"))
            print(f"\n{suite}, seed {SEED}, {number}: {result}", end="", flush=True)


def test_sqlite_keeps_every_committed_row_through_failovers(home: Home, tmp_path: Path) -> None:
    service = {"source": "./ledgers", "command": "/usr/bin/python3 rows.py media/rows.db WORKDIR"}
    services = {"rows": {**service, "user": "shop", "volumes": ["media:./media"]}}
    with stores(home, tmp_path, volume=True, services=services) as site:

        def writers(since: float) -> list[str]:
            return [
                node for node in site.nodes if any(float(row[1]) > since for row in site.log(node, "rows"))
            ]

        for number in range(FAILOVERS):
            since = time.time()
            eventually(lambda since=since: writers(since + 1), within=30, what="rows are committed")
            [node] = writers(since + 1)
            fault = list(FAULTS.values())[number % len(FAULTS)]
            assert fault.make(site.victim(node))
            since = time.time()
            eventually(
                lambda since=since, node=node: set(writers(since)) - {node}, within=40, what="it moves"
            )
            fault.lift(site.victim(node))
            site.cluster.ok("up")

        site.cluster.ok("service.remove", "rows")
        answers = site.machine("node0").sudo(f"python3 - {MEDIA}/rows.db", CHECK_ROWS.encode())
        integrity, *entries = answers.out.split()
        committed = {entry for entry, _ in site.all_logs("rows")}
        assert (integrity, committed - set(entries)) == ("ok", set())
        print(f"all {len(committed)} rows after {FAILOVERS} failovers")
