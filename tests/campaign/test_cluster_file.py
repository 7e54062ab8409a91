"""The example of the README as one file, on hosts with fence devices."""

import json
import os
import shutil
from pathlib import Path

import pytest

from fabfile.core.team import lock

from ..core.clusterfile.files import KEY
from ..integration.checkout import NAME, Checkout, checkout, deploy_from_an_empty_home
from ..integration.own_cluster import MACHINES, at
from ..integration.rig import rig
from .bmc import bmcs

pytestmark = [
    pytest.mark.usefixtures("real_machines"),
    pytest.mark.skipif(os.geteuid() != 0, reason="builds images, and sudo would not pass on which to boot"),
    pytest.mark.skipif(not shutil.which("ipmi_sim"), reason="needs the package openipmi"),
]
NAMES = ["db1", "db2", "db3"]
AUTHORIZED = "cat /home/debian/.ssh/authorized_keys"


def test_the_same_file_works_on_own_hosts(tmp_path: Path) -> None:
    with (
        rig(MACHINES, tmp_path / "owner", *({"name": name} for name in NAMES)) as own,
        bmcs(MACHINES, own.gate, NAMES, tmp_path / "controllers") as controllers,
    ):
        own.know(*NAMES)
        network = own.gate.rpartition(".")[0]
        home = own.owner(tmp_path / "home")
        home.environment |= {"DB_ADDRESS": f"{network}.90"}
        hosts = [at(own, name, fence=controllers[name].fence()) for name in NAMES]
        alice = checkout(home, tmp_path, f"hosts: {json.dumps(hosts)}\n")
        alice.up()
        bob = deploy_from_an_empty_home(alice)

        carol = alice.colleague("carol")
        own.know()
        refused = carol.cluster.fab("cluster.adopt", "--host=debian@db2")
        assert (refused.exit, "host key" in refused.err) == (1, True), refused
        own.know("db2")
        carol.cluster.ok("cluster.adopt", "--host=debian@db2")
        assert carol.cluster.status()["quorate"]

        own.know(*NAMES)
        bob.cluster.ok("operators.add", "dave", KEY)
        assert KEY in own["db1"].said(AUTHORIZED)
        assert alice.cluster.ok("cluster.export").out.count("fence_ipmilan") == len(NAMES)
        bob.home.ok("down", NAME, "--delete-data", timeout=3000)
        for name in NAMES:
            assert own[name].sudo(f"test -e {lock.FOLDER}").exit
            assert KEY not in own[name].said(AUTHORIZED)


def test_a_host_takes_the_place_of_another_by_an_edit(tmp_path: Path) -> None:
    with rig(MACHINES, tmp_path / "owner", *({"name": name} for name in NAMES)) as own:
        own.know(*NAMES)
        alice = Checkout(own.owner(tmp_path / "home"), tmp_path)
        first, old, new = (json.dumps(at(own, name)) for name in NAMES)
        services = "services: {job: /usr/bin/sleep infinity}"
        alice.file.write_text(f"name: {NAME}\nhosts: [{first}, {old}]\n{services}\n")
        alice.up()

        alice.edit(old, new)
        refused = alice.fab("up")
        assert (refused.exit, "node1" in refused.err) == (2, True), refused
        alice.up("--yes")
        assert alice.steps() == []
        assert [node["name"] for node in alice.cluster.status()["nodes"]] == ["node0", "node2"]
        assert own["db2"].sudo("pgrep -x corosync").exit == 1
