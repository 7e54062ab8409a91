"""A one-line change of a large application beside rsync and a restart; and what clients notice of copies."""

import os
import shlex
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import median

from tests.paths import ROOT

from ..integration.guestbook import ask, traffic
from ..integration.lab import FAB, Cluster, call
from ..measured import Row

FILES = 5000
FILE_BYTES = 20_000
TIMES = 3
COMMAND = "/usr/bin/python3 -m http.server 8080"


def write_application(folder: Path) -> None:
    for number in range(FILES):
        path = folder / f"part{number % 100}" / f"file{number}"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(os.urandom(FILE_BYTES))
    change(folder)


def change(folder: Path) -> None:
    (folder / "health").write_text(f'{{"release": "{time.time()}"}}')


def run_measured(cluster: Cluster, task: str, *arguments: str) -> tuple[float, int]:
    """The seconds and the MB of memory that `fab` takes."""
    started = time.monotonic()
    words = [FAB, task, cluster.name, *arguments]
    with subprocess.Popen(words, cwd=ROOT, env=cluster.home.env, stdout=subprocess.DEVNULL) as process:
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = status
    assert status == 0
    return time.monotonic() - started, usage.ru_maxrss // 1000


def rsync(cluster: Cluster, folder: Path) -> float:
    """The seconds to copy the changes to all nodes at once."""
    files = cluster.home.path / "clusters" / cluster.name
    ssh = shlex.join(
        ["ssh", "-i", f"{files}/secrets/ssh_key", "-o", f"UserKnownHostsFile={files}/known_hosts"]
    )
    addresses = [node["address"] for node in cluster.status()["nodes"]]

    def copy(address: str) -> None:
        done = call(["rsync", "-a", "--delete", "-e", ssh, f"{folder}/", f"admin@{address}:/tmp/copied/"])
        assert done.exit == 0, done

    started = time.monotonic()
    with ThreadPoolExecutor() as pool:
        list(pool.map(copy, addresses))
    return time.monotonic() - started


def test_a_small_change_of_a_large_application(bench: Cluster, table: list[Row], tmp_path: Path) -> None:
    write_application(tmp_path)
    bench.ok("packages.add", "rsync")
    options = (f"--source={tmp_path}", "--ready=tcp:8080", "--min-uptime=1")
    seconds, memory = run_measured(bench, "service.add", "large", COMMAND, *options)
    table.append(("first release of 100 MB in 5,000 files", seconds, f"{memory} MB of memory"))
    table.append(("the same by rsync, without a start", rsync(bench, tmp_path), ""))

    ours = []
    theirs = []
    for _ in range(TIMES):
        change(tmp_path)
        ours.append(run_measured(bench, "service.deploy", "large", str(tmp_path)))
        theirs.append(rsync(bench, tmp_path) + run_measured(bench, "service.restart", "large")[0])
    memory = max(memory for _, memory in ours)
    table.append(
        ("a one-line change, --min-uptime=1", median(seconds for seconds, _ in ours), f"{memory} MB")
    )
    table.append(("the same by rsync and service.restart", median(theirs), "aim: twice this"))
    bench.ok("service.remove", "large")


def test_clients_of_copies(bench: Cluster, table: list[Row], tmp_path: Path) -> None:
    change(tmp_path)
    options = (f"--source={tmp_path}", "--ready=tcp:8080", "--copies=all", "--address=auto")
    bench.ok("service.add", "site", COMMAND, *options)
    url = bench.ok("service.open", "site", "--print").out.strip().rstrip("/")
    assert ask(f"{url}/health")

    silences = []
    for _ in range(TIMES):
        change(tmp_path)
        with traffic(url) as clients:
            seconds = bench.ok("service.deploy", "site", str(tmp_path)).seconds
        silences.append(clients.silence())
    table.append(("a deployment to three copies", seconds, ""))
    table.append(("no answer during it", median(silences), f"at most {max(silences):.2f}; aim 0.5"))

    with traffic(url) as clients:
        assert bench.fab("service.deploy", "site", str(tmp_path), "--command=/bin/false").exit == 1
    table.append(
        ("no answer during a broken one", clients.silence(), f"{len(clients.failed)} requests failed")
    )
    bench.ok("service.remove", "site")
