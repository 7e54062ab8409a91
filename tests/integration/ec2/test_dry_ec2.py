"""`fab --dry` with every task against an account on EC2: it makes only calls that look."""

import shutil
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from fabfile.effects.providers.ec2.api import Api
from fabfile.effects.store.store import Store
from tests import dry
from tests.ec2lab.laboratory import Laboratory
from tests.integration.ec2.tools import Cluster, a_spec, launch_other, refuse_ssh
from tests.paths import ROOT
from tests.tasks.previews import ON_EC2

LOOKS = ("Describe", "Get", "List", "DecodeAuthorizationMessage")
# The exit code and a part of the output of the tasks that need EC2.  The instances here refuse SSH, so
# three of them end before their steps.
RESULTS = {
    "cluster.adopt": (3, "refused the connection"),
    "cluster.create": (0, "other: save the specification: 2 nodes on ec2"),
    "cluster.nodes.import": (2, "the host key of i-"),
    "cluster.nodes.release": (2, "was launched by this tool, not imported"),
    "ec2.audit": (3, "fab ec2.security-delete spare"),
    "ec2.check": (0, "t3.small"),
    "ec2.profile-create": (0, "web-nodes: create a role"),
    "ec2.profile-delete": (0, "spare-nodes: delete"),
    "ec2.puppet-master-boot": (0, "puppet: finish its setup"),
    "ec2.remove": (0, "delete the disk"),
    "ec2.security-create": (0, "other: create the security group"),
    "ec2.security-delete": (0, "spare: delete"),
}


@pytest.fixture
def lab(ec2_lab: Laboratory, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Laboratory:
    """The laboratory, whose instances refuse SSH."""
    refuse_ssh(monkeypatch)
    monkeypatch.setenv("SIRIKATA_CLUSTER_HOME", str(tmp_path / "home"))
    monkeypatch.chdir(ROOT)
    ec2_lab.reset()
    return ec2_lab


def state(lab: Laboratory) -> list[object]:
    """The instances, the security groups with their rules, the spot requests."""
    ec2 = lab.account.ec2
    groups = [(g.id, g.name, len(g.ingress_rules)) for each in ec2.groups.values() for g in each.values()]
    return [(each.id, each.state, each.tags) for each in lab.instances()] + groups + lab.leaks()


def orphaned_disk() -> str:
    """The id of a new disk of a cluster that has no instances."""
    tags: Any = [{"ResourceType": "volume", "Tags": [{"Key": "sirikata-cluster:id", "Value": "gone-0000"}]}]
    return Api().ec2.create_volume(Size=8, AvailabilityZone="eu-central-1a", TagSpecifications=tags)[
        "VolumeId"
    ]


def test_no_task_changes_an_account(lab: Laboratory, tmp_path: Path) -> None:
    lost, cluster = Cluster(lab, replace(a_spec(1, uid="1057"), name="other")), Cluster(lab, a_spec(3))
    for each in (lost, cluster):
        each.store.save_spec(each.spec)
        each.boot()
    shutil.rmtree(lost.store.folder)
    cluster.store.save_secret("authkey", b"k" * 256)
    outside = launch_other(cluster)
    cluster.provider.terminate([node for node in cluster.nodes() if node.index == 2], cluster.report)
    spare = ("ec2.security-create", "spare", "--ssh-from=192.0.2.0/24", "ec2.profile-create", "spare")
    assert dry.fab(*spare).returncode == 0
    orphan = orphaned_disk()
    dry.prepare(tmp_path)
    lab.pass_time()
    lab.timing.tags = 3600.0  # longer than all tasks take on a busy host
    before, files = state(lab), dry.files(tmp_path)
    for task in dry.ROWS:
        lab.forget_calls()
        instance = orphan if task == "ec2.remove" else outside
        done = dry.fab("--dry", *dry.typed(task, tmp_path, "web", instance=instance))
        assert "failed unexpectedly" not in done.stderr, done
        if task in ON_EC2:
            code, said = RESULTS[task]
            assert (done.returncode, said in done.stdout + done.stderr) == (code, True), done
        changes = [
            call.action
            for call in lab.calls
            if not call.action.startswith(LOOKS) and call.parameters.get("DryRun") != "true"
        ]
        assert (task, changes) == (task, [])
    assert dry.files(tmp_path) == files
    assert state(lab) == before


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        (["down", "web"], "node0: terminate (i-"),
        (["up", "web"], "node2: launch a t3.small from ami-"),
        (["cluster.nodes.power-off", "web", "1"], "node1: cut the power"),
        (["cluster.nodes.reboot", "web", "0"], "node0: cut the power and restore it"),
        (
            ["ec2.security-create", "other", "--ssh-from=192.0.2.0/24"],
            "other: allow TCP 22 from 192.0.2.0/24",
        ),
        (["ec2.security-delete", "other"], "no security group 'other'"),
        (["cluster.adopt", "nope"], "no machines of a cluster 'nope' on EC2"),
    ],
)
def test_what_would_be_done_on_ec2_is_shown(lab: Laboratory, arguments: list[str], said: str) -> None:
    cluster = Cluster(lab, a_spec(2))
    cluster.store.save_spec(cluster.spec)
    cluster.boot()
    lab.pass_time()
    Store("web").save_secret("authkey", b"k" * 256)
    if arguments[0] == "up":
        cluster.store.save_spec(replace(cluster.spec, size=3))
    done = dry.fab("--dry", *arguments)
    assert said in done.stdout + done.stderr, done
