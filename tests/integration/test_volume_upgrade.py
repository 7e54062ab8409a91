"""`up` repairs a volume of the release whose replicas could forget, while its services write."""

import time
from itertools import pairwise
from pathlib import Path

import pytest
import yaml

from tests.releases.record import is_in_history, unpack

from .damage import REPLICA, damage, require_everywhere, require_losing_versions
from .lab import FAB, Home, call, eventually
from .stores import Stores, described

RELEASE = "ab75f813"


def has_ban(site: Stores) -> bool:
    return "sirikata.remount." in site.machine("node0").said("cibadmin --query --scope constraints")


def test_up_repairs_the_files_and_remounts_one_node_at_a_time(home: Home, suite: str, tmp_path: Path) -> None:
    if not is_in_history(RELEASE):
        pytest.skip(f"the history of this clone does not have {RELEASE}")
    sources = tmp_path / "release"
    sources.mkdir()
    unpack(RELEASE, sources)
    site = described(home, tmp_path, volume=True, redis=True, suite=suite)
    site.document["services"]["single"] = {"command": "/bin/sleep infinity", "volumes": ["media:/srv/in:ro"]}
    file = tmp_path / "cluster.yaml"
    file.write_text(yaml.safe_dump(site.document))
    done = call([str(FAB), "up", f"--file={file}"], cwd=sources, env=home.env, timeout=1800)
    assert done.exit == 0, done
    wanted = damage(site, "old")
    assert "a power cut can damage the volumes" in str(site.cluster.status()["warnings"])
    assert "compare the replicas" in str(site.steps())

    direct = {"command": "/bin/sleep infinity", "volumes": ["media:/srv/in:ro:direct"]}
    refused = site.cluster.fab("service.add", "direct", direct["command"], "--volumes=media:/srv/in:direct")
    assert (refused.exit, "cannot get a direct mount" in refused.err) == (2, True), refused
    assert "direct" not in [service["id"] for service in site.cluster.spec()["services"]]

    began = time.time()
    with home.start("up", f"--file={file}") as command:
        eventually(lambda: has_ban(site), within=120, what="up takes the services off a node")
        command.kill()
    assert "interrupted remount" in str(site.steps())
    site.document["services"]["direct"] = direct
    site.up()
    assert site.machine(site.cluster.runs_on("direct")[0]).said("findmnt /var/lib/sirikata-volumes/direct")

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
