"""Debian's Celery and Sidekiq: jobs flow through a power cut of each node, a roll and a deployment."""

import shutil
import time
from collections import Counter
from pathlib import Path

from ..integration.lab import Home, eventually
from ..integration.stores import FAULTS, Stores, described
from ..measured import Row

SYSTEMS = ("celery", "sidekiq")
SERVICES = {
    "queue": {"redis": {}},
    "celery": {
        "source": "./jobs",
        "command": "/usr/bin/celery -A tasks worker --concurrency=1",
        "kill-mode": "mixed",
        "stop-timeout": 60,
        "user": "shop",
        "env": {"LOGS": "WORKDIR"},
        "redis": "queue",
        "copies": "all",
    },
    "sidekiq": {"extends": "celery", "command": "/usr/bin/sidekiq -r ./jobs.rb -c 2", "copies": "all"},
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


def count(site: Stores, since: float, until: float, *, is_planned: bool) -> list[str]:
    """For each system, the fate of the jobs that were queued between those times.

    A planned change loses none.  A worker that loses power drops its jobs, so one in a hundred may be lost.
    """
    results = []
    for system in SYSTEMS:
        queued = [job for job, moment in site.all_logs(f"{system}-queued") if since <= float(moment) < until]
        runs = Counter(job for job, _ in site.all_logs(f"{system}-done"))
        lost = sum(runs[job] == 0 for job in queued)
        twice = sum(runs[job] > 1 for job in queued)
        allowed = 0 if is_planned else len(queued) / 100
        assert lost <= allowed, f"{system} has lost {lost} of {len(queued)} jobs"
        results.append(f"{system}: of {len(queued)}, {lost} lost and {twice} ran twice")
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
    for node in (primary, *site.others(primary)):
        assert FAULTS["power cut"].make(site.victim(node))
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
        results = count(site, since, until, is_planned=since >= rolled)
        table.append((event, until - since, "; ".join(results)))
    site.cluster.ok("down", "--delete-data")
