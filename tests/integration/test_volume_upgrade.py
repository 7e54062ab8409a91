"""`up` repairs the volumes of earlier releases, while their services write."""

import shlex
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
LAST_WITH_CACHE = "f752bcfd"
GRAPH = "/var/lib/sirikata-volumes/mount/.meta/graphs/active"
SLEEP = "/bin/sleep infinity"
MAP = "python3 -c 'import mmap; mmap.mmap(0, 0, prot=mmap.PROT_READ)'"
MAPPER = (
    "import mmap, time; file = open('/srv/index/pages', 'a+b'); file.truncate(4096);"
    " pages = mmap.mmap(file.fileno(), 0); time.sleep(1e6)"
)
SELECT = """
import sqlite3
for row in sqlite3.connect("/srv/rows/notes.db").execute("select name from rows"):
    print(*row)
"""


def create_with(release: str, site: Stores) -> Path:
    """Returns the cluster file."""
    if not is_in_history(release):
        pytest.skip(f"the history of this clone does not have {release}")
    sources = site.folder / "release"
    sources.mkdir()
    unpack(release, sources)
    file = site.folder / "cluster.yaml"
    file.write_text(yaml.safe_dump(site.document))
    done = call([str(FAB), "up", f"--file={file}"], cwd=sources, env=site.cluster.home.env, timeout=1800)
    assert done.exit == 0, done
    return file


def has_ban(site: Stores) -> bool:
    return "sirikata.remount." in site.machine("node0").said("cibadmin --query --scope constraints")


def test_up_repairs_the_files_and_remounts_one_node_at_a_time(home: Home, suite: str, tmp_path: Path) -> None:
    site = described(home, tmp_path, volume=True, redis=True, suite=suite)
    site.document["services"]["single"] = {"command": SLEEP, "volumes": ["media:/srv/in:ro"]}
    file = create_with(RELEASE, site)
    wanted = damage(site, "old")
    assert "a power cut can damage the volumes" in str(site.cluster.status()["warnings"])
    assert "compare the replicas" in str(site.steps())

    began = time.time()
    with home.start("up", f"--file={file}") as command:
        eventually(lambda: has_ban(site), within=120, what="up takes the services off a node")
        command.kill()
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


def mounts(site: Stores) -> list[str]:
    """The programs of each node's mounts, with their process ids."""
    return [
        site.machine(node).said("pgrep --list-full --full 'sbin/glusterfs .*mount[.]vol'")
        for node in site.nodes
    ]


def test_sqlite_moves_to_a_disk_with_all_its_rows_before_the_mounts_lose_their_cache(
    home: Home, suite: str, tmp_path: Path
) -> None:
    site = described(home, tmp_path, volume=True, suite=suite, fencing=False)
    services = site.document["services"]
    volumes = site.document["volumes"]
    volumes |= {"rows": {}, "index": {}}
    of_rows = {"user": "shop", "volumes": ["rows:/srv/rows"]}
    writer = "/usr/bin/python3 commits.py NODE /srv/rows/notes.db WORKDIR"
    services["notes"] = of_rows | {"source": "./ledgers", "command": writer}
    services["worker"] = of_rows | {"command": SLEEP, "copies": "all"}
    services["search"] = {
        "command": shlex.join(["/usr/bin/python3", "-c", MAPPER]),
        "volumes": ["index:/srv/index"],
    }
    services["direct"] = {"command": SLEEP, "copies": "all", "volumes": ["media:/srv/in:ro:direct"]}
    create_with(LAST_WITH_CACHE, site)
    eventually(lambda: site.all_logs("rows"), within=20, what="SQLite commits")
    before = mounts(site)

    for refused in (site.fab("up", "--yes"), site.cluster.fab("up")):
        assert refused.exit == 2, refused
        assert (
            "'notes.db' is an SQLite database, which needs a replicated disk. Add 'disk: 1G'" in refused.err
        )
        assert "a program has 'pages' as shared memory" in refused.err
    assert "volumes/client.py" not in site.machine("node0").said("find /usr/lib/sirikata-cluster/python")

    # This brings the nodes' programs to the present version, and leaves both mounts as they are.
    site.cluster.ok("service.restart", "direct")
    assert "No such device" in site.run("direct", f"{MAP} </srv/in/first.txt").err
    assert site.run("files", f"{MAP} <media/first.txt").exit == 0
    assert mounts(site) == before

    volumes |= {"rows": {"disk": "200M"}, "index": {"disk": "100M"}}
    services["worker"] = of_rows | {"command": SLEEP, "with": "notes"}
    site.up("--yes")

    committed = {name for name, _ in site.all_logs("rows")}
    assert committed <= set(site.run("notes", shlex.join(["python3", "-c", SELECT])).out.split())
    assert "No such device" in site.run("files", f"{MAP} <media/first.txt").err
    for node in map(site.machine, site.nodes):
        assert node.said("findmnt --noheadings --types=fuse.glusterfs | wc -l") == "1"
        assert node.said(f"cat {GRAPH}/replica-2/options/strict-locks") == "on"
    assert site.cluster.status()["failures"] == []
    site.require_all_files()
    assert site.steps() == []

    volumes["rows"] = {}
    refused = site.fab("up", "--yes")
    assert (refused.exit, "'notes.db' is an SQLite database" in refused.err) == (2, True), refused
    site.cluster.ok("down", "--delete-data")
