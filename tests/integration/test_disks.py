"""The disks of the tests' machines forget, as real ones do.  Every promise about data rests on that."""

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.node import launch

from .lab import SUDO, Machine, call, machine

pytestmark = pytest.mark.usefixtures("real_machines")


@pytest.fixture(params=["ext4", "xfs"])
def booted(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Iterator[Machine]:
    monkeypatch.setenv("SIRIKATA_LOCAL_DISK", request.param)
    node = Machine(f"disks-{os.getpid()}", "node0")
    assert machine("image", "trixie", timeout=1800).exit == 0
    prefix = machine("network", node.cluster_id).out.split()[1].rpartition(".")[0]
    try:
        done = machine("boot", node.cluster_id, node.name, f"{prefix}.10", "trixie", stdin=b"#cloud-config\n")
        assert done.exit == 0, done
        yield node
    finally:
        assert machine("purge", node.cluster_id).exit == 0
    assert node.cluster_id not in call(["findmnt", "--raw"]).out


def test_a_power_cut_and_fencing_lose_what_was_not_synced(booted: Machine) -> None:
    names = (booted.cluster_id, booted.name)
    cuts = {"power": ("reboot", *names), "fence": ("fence", *names, "reboot")}
    for name, cut in cuts.items():
        booted.sudo("until systemctl is-active multi-user.target; do sleep 0.2; done")
        booted.said(f"cd /srv; echo kept >{name}-synced; sync {name}-synced .; echo lost >{name}-unsynced")
        done = machine(*cut)
        assert done.exit == 0, done
        assert booted.said(f"cat /srv/{name}-*") == "kept"

    # The second cut follows a commit of the journal, which has the name without the content.
    assert booted.said("stat --format=%s /srv/fence-unsynced") == "0"


@pytest.mark.parametrize(
    ("kind", "options", "weakness"),
    [
        ("ext4", "loop", ""),
        ("xfs", "loop,wsync", ""),
        ("xfs", "loop", "its XFS lacks the mount option wsync"),
    ],
)
def test_a_disk_on_which_a_replica_can_forget_is_named(
    tmp_path: Path, kind: str, options: str, weakness: str
) -> None:
    program = (
        "from sirikata_node.volumes import disk; disk.make_synchronous('/mnt'); print(disk.weakness('/mnt'))"
    )
    script = f'truncate -s 400M "$0"; mkfs.{kind} -q "$0"; mount -o {options} "$0" /mnt; "$@"'
    command = ["sh", "-ec", script, str(tmp_path / "image"), launch.PYTHON, "-Bc", program]
    done = call([*SUDO, "unshare", "--mount", *command], cwd=launch.FOLDER)
    assert (done.exit, done.out.strip().partition(".")[0]) == (0, weakness), done
