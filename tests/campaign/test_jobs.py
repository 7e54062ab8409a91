"""A job each minute, through deployments, a roll and power cuts of its node, counted from outside."""

import itertools
import json
import os
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path

from ..integration.lab import Cluster, Home, eventually, machine
from ..receivers import webhook

MINUTES = int(os.environ.get("CAMPAIGN_MINUTES", "30"))
JOB = """#!/usr/bin/python3
import time, urllib.request
for path in ("began", "ended"):
    urllib.request.urlopen("{url}/" + path, b"{{}}")
    time.sleep(2)
# version {version}
"""


def wait_for_second(second: int) -> None:
    """Faults are aimed at the clock, like the job."""
    time.sleep((second - time.time()) % 60)


def test_each_minute_has_one_run(real_machines: None, tmp_path: Path) -> None:
    cluster = Cluster(Home(tmp_path / "home"), f"jobs-{os.getpid()}")
    cluster.ok("up")
    host = cluster.status()["nodes"][0]["address"].rpartition(".")[0] + ".1"
    source = tmp_path / "app"
    source.mkdir()
    versions = itertools.count()

    def holder() -> str:
        return json.loads(cluster.ok("service.status", "tick", "--wait=120", "--json").out)["node"]

    def edit() -> None:
        (source / "job").write_text(JOB.format(url=f"http://{host}:{receiver.port}", version=next(versions)))
        (source / "job").chmod(0o755)

    def deploy() -> None:
        edit()
        wait_for_second(54)
        cluster.ok("service.deploy", "tick", str(source))

    def wait_for_run() -> None:
        """Not for a time: a node that is lost between its claim and the start of the command runs nothing."""
        before = len(receiver.at("/began"))
        eventually(lambda: len(receiver.at("/began")) > before, within=70, what="a run begins")

    def cut_power(wait: Callable[[], None]) -> None:
        node = holder()
        wait()
        assert machine("off", cluster.id, node).exit == 0
        eventually(
            lambda: node not in cluster.online((int(node[-1]) + 1) % 3), within=30, what="it is missed"
        )
        cluster.ok("up")

    faults = [
        lambda: cut_power(lambda: wait_for_second(58)),  # the time passes during the failover
        deploy,
        lambda: cut_power(wait_for_run),
        lambda: cluster.ok("cluster.roll", "--restart"),
    ]
    try:
        with webhook(host) as receiver:
            edit()
            cluster.ok("service.add", "tick", "./job", f"--source={source}", "--schedule=* * * * *")
            first = int(time.time() // 60) + 1
            for fault in itertools.cycle(faults):
                if time.time() // 60 >= first + MINUTES:
                    break
                fault()
            last = int(time.time() // 60)
            wait_for_second(59)
            runs = Counter(int(request.time // 60) for request in receiver.at("/began"))
    finally:
        machine("purge", cluster.id)
    assert {minute - first: runs[minute] for minute in range(first, last + 1) if runs[minute] != 1} == {}
