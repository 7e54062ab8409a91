"""`fab --dry` with every task against a cluster that runs: nothing changes."""

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests import dry
from tests.paths import ROOT
from tests.tasks.previews import ON_EC2

from .lab import Cluster, machine

# Tasks that need something that this cluster lacks.  tests/tasks/test_dry.py checks what they print.
REFUSED = {task for task in dry.ROWS if task.startswith(("adhoc.", "postgresql.", "sirikata.", "volume."))}
REFUSED |= {"fencing.confirm", "quorum.device", "service.rollback"}
# Of a node: its configuration of the cluster with the number of its changes, but not that of Pacemaker's own
# notes; and every file that this tool puts there, with times.  Events and logs are written at any time.
STATE = (
    "cibadmin --query --scope configuration;"
    """ cibadmin --query | head -n 1 | sed 's/ cib-last-written.*//; s/ num_updates="[0-9]*"//';"""
    "find /etc /opt /usr/lib/ocf /usr/lib/sirikata-cluster /var/lib/sirikata-cluster -xdev"
    " -path /var/lib/sirikata-cluster/events -prune -o -path /var/lib/sirikata-cluster/logs -prune"
    " -o -printf '%p %T@ %s\\n' | sort; ls /root /home/*"
)


def machines(cluster: Cluster) -> list[str]:
    """Every machine with its state and its first process, and what is on it; and the recorded commands."""
    known = [line for line in machine("clusters").out.splitlines() if cluster.id in line]
    looks = [cluster.machine(index).said(STATE) for index in range(3)]
    events = json.loads(cluster.ok("cluster.timeline", "--json").out)
    commands = [event["id"] for event in events if event["kind"] == "command"]
    return "\n".join([machine("list", cluster.id).out, *known, *looks, *commands]).splitlines()


@pytest.fixture(scope="module", autouse=True)
def _close() -> Iterator[None]:
    yield
    dry.close()


@pytest.fixture
def job(trixie: Cluster) -> Iterator[None]:
    trixie.ok("service.add", "job", "/usr/bin/python3 -m http.server 8080", "--ready=tcp:8080")
    yield
    trixie.ok("service.remove", "job")


@pytest.mark.usefixtures("job")
def test_no_task_changes_a_cluster_that_runs(
    trixie: Cluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("SIRIKATA_CLUSTER_HOME", str(trixie.home.path))
    monkeypatch.chdir(ROOT)
    uid = trixie.id.removeprefix(f"{trixie.name}-")
    dry.prepare(tmp_path)
    # An earlier test may have rebooted a node.  A member that joins changes the configuration.
    trixie.ok("up")
    before, files = machines(trixie), [dry.files(trixie.home.path), dry.files(tmp_path)]
    said = {}
    for task in dry.ROWS:
        if task not in ON_EC2:
            said[task] = dry.fab("--dry", *dry.typed(task, tmp_path, trixie.name, uid))
    assert [dry.files(trixie.home.path), dry.files(tmp_path)] == files
    assert machines(trixie) == before
    refused = {task: done.stderr for task, done in said.items() if done.returncode}
    assert set(refused) <= REFUSED, refused
    for task in set(said) - REFUSED:
        assert said[task].stdout, task
    assert said["up"].stdout == "dry run of up: nothing to do\n"
