"""`up` repairs the volume of an earlier release, while its services write."""

import time
from itertools import pairwise
from pathlib import Path

from . import earlier
from .damage import REPLICA, damage, require_everywhere, require_losing_versions
from .lab import Home, eventually
from .stores import Stores, described

RELEASE = "ab75f813"
SLEEP = "/bin/sleep infinity"


def has_ban(site: Stores) -> bool:
    return "sirikata.remount." in site.machine("node0").said("cibadmin --query --scope constraints")


def test_up_repairs_the_files_and_remounts_one_node_at_a_time(home: Home, suite: str, tmp_path: Path) -> None:
    site = described(home, tmp_path, volume=True, redis=True, suite=suite)
    site.document["services"]["single"] = {"command": SLEEP, "volumes": ["media:/srv/in:ro"]}
    file = earlier.unpacked(RELEASE, tmp_path / "release").up(site)
    wanted = damage(site, "old")
    assert "a power cut can damage the volumes" in str(site.cluster.status()["warnings"])
    assert "compare the replicas" in str(site.steps())

    began = time.time()
    with home.start("up", f"--file={file}") as command:
        try:
            eventually(lambda: command.poll() is not None or has_ban(site), within=120, what="a remount")
        finally:
            command.kill()
            print(*command.communicate())
    assert has_ban(site), "up takes the services off a node"
    assert "interrupted remount" in str(site.steps())
    site.up()

    status = site.cluster.status()
    assert (status["volumes"][0]["state"], status["failures"]) == ("protected", [])
    assert "service-failed" not in site.cluster.ok("cluster.timeline", "--json").out
    require_everywhere(site, "old", wanted)
    require_losing_versions(site, "old")
    for node in site.nodes:
        assert "S" in site.machine(node).said(f"lsattr {REPLICA}/first.txt").split()[0]
    writes = sorted(float(moment) for _, moment in site.all_logs("counts"))
    print(f"no node wrote for {max(late - early for early, late in pairwise(writes) if early > began):.1f} s")
    site.require_corrected_servers()
    site.require_all_files()
    site.require_no_stale_read()
    assert site.lost_keys(began) == []
    assert site.steps() == []
    assert site.cluster.runs_on("files") == site.nodes
    site.cluster.ok("down", "--delete-data")
