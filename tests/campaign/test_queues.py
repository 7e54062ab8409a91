"""Debian's Celery and Sidekiq: jobs flow through a power cut of each node, a roll and a deployment."""

import shutil
import time
from collections import Counter
from pathlib import Path

from ..integration.lab import Home, eventually
from ..integration.stores import FAULTS, Stores, described
from ..measured import Row

SYSTEMS = ("celery", "sidekiq")
THREADS = 2
# A worker waits 2 s for a job, so Redis may send one to a dead worker for that long.
FETCH_SECONDS = 3
SERVICES = {
    "queue": {"redis": {}},
    "celery": {
        "source": "./jobs",
        "command": "/usr/bin/celery -A tasks worker --concurrency=1",
        "user": "shop",
        "env-from": {"LOGS": "node.workdir"},
        "redis": "queue",
        "copies": "all",
    },
    "sidekiq": {
        "extends": "celery",
        "command": f"/usr/bin/sidekiq -r ./jobs.rb -c {THREADS}",
        "copies": "all",
    },
    "celery-client": {"extends": "celery", "command": "/usr/bin/python3 tasks.py", "copies": "all"},
    "sidekiq-client": {"extends": "celery", "command": "/usr/bin/ruby jobs.rb", "copies": "all"},
}


def await_jobs(site: Stores, nodes: list[str]) -> None:
    """Wait until the workers of each of those nodes have done a job that was queued from now on."""
    since = time.time()

    def flows(system: str) -> bool:
        queued = {job for job, moment in site.all_logs(f"{system}-queued") if float(moment) > since}
        return all(queued.intersection(job for job, _ in site.log(node, f"{system}-done")) for node in nodes)

    eventually(lambda: all(map(flows, SYSTEMS)), within=40, what=f"{', '.join(nodes)} do jobs")


def count(site: Stores, since: float, until: float, cuts: list[float]) -> list[str]:
    """For each system, the fate of the jobs that were queued between those times.

    Only a power cut loses jobs: for each thread of that node, the one that it runs or that Redis sends to it.
    """
    results = []
    for system in SYSTEMS:
        moments = {job: float(moment) for job, moment in site.all_logs(f"{system}-queued")}
        queued = [job for job, moment in moments.items() if since <= moment < until]
        runs = Counter(job for job, _ in site.all_logs(f"{system}-done"))
        lost = [job for job in queued if runs[job] == 0]
        twice = sum(runs[job] > 1 for job in queued)
        for cut in cuts:
            dropped = [job for job in lost if abs(moments[job] - cut) < FETCH_SECONDS]
            assert len(dropped) <= THREADS, f"{system} has lost {len(dropped)} jobs in one power cut"
        for job in lost:
            distances = [moments[job] - cut for cut in cuts]
            is_at_cut = any(abs(distance) < FETCH_SECONDS for distance in distances)
            assert is_at_cut, f"{system} has lost a job that was queued {distances} s after the power cuts"
        results.append(f"{system}: of {len(queued)}, {len(lost)} lost and {twice} ran twice")
    return results


def test_jobs_flow_through_power_cuts_a_roll_and_a_deployment(
    home: Home, tmp_path: Path, table: list[Row]
) -> None:
    shutil.copytree(Path(__file__).with_name("jobs"), tmp_path / "jobs")
    site = described(home, tmp_path, packages=["celery", "python3-redis", "ruby-sidekiq"], services=SERVICES)
    site.up()
    await_jobs(site, site.nodes)

    began = time.time()
    primary = site.cluster.status()["redis"][0]["primary"]
    cuts = []
    for node in (primary, *site.others(primary)):
        victim = site.victim(node)
        cuts.append(time.time())
        assert FAULTS["power cut"].make(victim)
        await_jobs(site, site.others(node))
        site.cluster.ok("up")
        await_jobs(site, site.nodes)

    rolled = time.time()
    site.cluster.ok("cluster.roll", "--reboot")
    await_jobs(site, site.nodes)
    deployed = time.time()
    (tmp_path / "jobs/version").write_text("2")
    site.up()
    ended = time.time()

    # Celery delivers a lost worker's jobs again when a worker looks, every 100 s.
    eventually(lambda: time.time() > deployed + 150, within=30, what="the jobs of lost workers are due")
    await_jobs(site, site.nodes)
    for event, since, until in (
        ("3 power cuts", began, rolled),
        ("a roll", rolled, deployed),
        ("a deployment", deployed, ended),
    ):
        results = count(site, since, until, cuts)
        table.append((event, until - since, "; ".join(results)))
    site.cluster.ok("down", "--delete-data")
