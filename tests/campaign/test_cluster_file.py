"""The example of the README as one file, on hosts with fence devices."""

import json
import os
import shutil
from pathlib import Path

import pytest

from fabfile.core.team import lock

from ..core.clusterfile.files import KEY
from ..integration.checkout import NAME, checkout, deploy_from_an_empty_home
from ..integration.own_cluster import MACHINES, at
from ..integration.rig import rig
from .bmc import bmcs

pytestmark = [
    pytest.mark.usefixtures("real_machines"),
    pytest.mark.skipif(os.geteuid() != 0, reason="builds images, and sudo would not pass on which to boot"),
    pytest.mark.skipif(not shutil.which("ipmi_sim"), reason="needs the package openipmi"),
]
NAMES = ["db1", "db2", "db3", "db4"]
AUTHORIZED = "cat /home/debian/.ssh/authorized_keys"


def test_the_same_file_works_on_own_hosts(tmp_path: Path) -> None:
    with (
        rig(MACHINES, tmp_path / "owner", *({"name": name} for name in NAMES)) as own,
        bmcs(MACHINES, own.gate, NAMES, tmp_path / "controllers") as controllers,
    ):
        own.know(*NAMES)
        network = own.gate.rpartition(".")[0]
        home = own.owner(tmp_path / "home")
        home.environment |= {"DB_ADDRESS": f"{network}.90", "WEB_ADDRESS": f"{network}.91"}
        hosts = [at(own, name, fence=controllers[name].fence()) for name in NAMES]
        alice = checkout(home, tmp_path, f"hosts: {json.dumps(hosts[:3])}\n")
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
        bob.edit(json.dumps(hosts[2]), json.dumps(hosts[3]))
        refused = bob.fab("up")
        assert (refused.exit, "node2" in refused.err) == (2, True), refused
        bob.up("--yes")
        assert bob.steps() == []
        assert [node["name"] for node in bob.cluster.status()["nodes"]] == ["node0", "node1", "node3"]
        assert bob.page()["greeting"] == "Hello"

        bob.cluster.ok("operators.add", "dave", KEY)
        assert KEY in own["db1"].said(AUTHORIZED)
        assert alice.cluster.ok("cluster.export").out.count("fence_ipmilan") == 3
        bob.home.ok("down", NAME, "--delete-data", timeout=3000)
        for name in NAMES:
            assert own[name].sudo(f"test -e {lock.FOLDER}").exit
            assert KEY not in own[name].said(AUTHORIZED)
