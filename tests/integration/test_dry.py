"""`fab --dry` with every task against a cluster that runs, and against an account on EC2: nothing changes."""

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests import dry
from tests.paths import ROOT

from .lab import Cluster, machine

# Of a node: its configuration of the cluster with the number of its changes, but not that of Pacemaker's own
# notes; and every file that this tool puts there, with times.  The monitor writes its events at any time.
STATE = (
    "cibadmin --query --scope configuration;"
    """ cibadmin --query | head -n 1 | sed 's/ cib-last-written.*//; s/ num_updates="[0-9]*"//';"""
    "find /etc /opt /usr/lib/ocf /usr/lib/sirikata-cluster /var/lib/sirikata-cluster -xdev"
    " -path /var/lib/sirikata-cluster/events -prune -o -printf '%p %T@ %s\\n' | sort; ls /root /home/*"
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


def test_no_task_changes_a_cluster_that_runs(
    trixie: Cluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("SIRIKATA_CLUSTER_HOME", str(trixie.home.path))
    monkeypatch.chdir(ROOT)
    uid = trixie.id.removeprefix(f"{trixie.name}-")
    dry.prepare(tmp_path)
    trixie.await_online()  # a member that joins changes the configuration
    before, files = machines(trixie), [dry.files(trixie.home.path), dry.files(tmp_path)]
    said = {}
    for task in dry.ROWS:
        if task not in AWS:
            said[task] = dry.fab("--dry", *dry.typed(task, tmp_path, trixie.name, uid))
    assert [dry.files(trixie.home.path), dry.files(tmp_path)] == files
    assert machines(trixie) == before
    previewed = {task: done.stdout for task, done in said.items() if "dry run of" in done.stdout}
    refused = {task: done.stderr for task, done in said.items() if done.returncode}
    assert set(refused) <= REFUSED, refused
    assert set(previewed) >= PREVIEWED


# What needs an account on AWS; what may be refused, on a cluster of this kind or without Sirikata.
AWS = {"cluster.adopt", "ec2.audit", "ec2.remove", "ec2.security-create", "ec2.security-delete"}
AWS |= {"ec2.profile-create", "ec2.profile-delete"}
REFUSED = {
    "adhoc.fence",
    "adhoc.forget",
    "adhoc.replace",
    "cluster.nodes.import",
    "cluster.nodes.release",
    "ec2.check",
    "fencing.confirm",
}
REFUSED |= {"ec2.puppet-master-boot", "quorum.device"}
REFUSED |= {"postgresql.backup", "postgresql.check-backup", "postgresql.restore"}
REFUSED |= {"postgresql.convert", "postgresql.restart", "postgresql.rotate-password"}
REFUSED |= {"postgresql.promote", "postgresql.remove", "postgresql.status", "postgresql.switch"}
REFUSED |= {
    "service.open",
    "service.status",
    "sirikata.cdn",
    "sirikata.cseg",
    "sirikata.oh",
    "sirikata.pinto",
}
REFUSED |= {"sirikata.rollback", "sirikata.servermap", "sirikata.space", "sirikata.sync", "sirikata.world"}
PREVIEWED = {"adhoc.create", "cluster.destroy", "cluster.nodes.power-on", "corosync.distribute", "down"}
PREVIEWED |= {"puppet.update", "service.add", "service.apply", "service.move", "local.purge", "up"}
