"""The command lines of the first sirikata-cluster, which still make a cluster."""

import shlex

from .lab import Cluster, Home


def test_the_first_sirikata_clusters_commands_make_one_of_debian_12(home: Home) -> None:
    """In one pipeline; a service runs on what it makes."""
    pipeline = (
        "cluster.create old 2 own no-key --provider=local --suite=bookworm cluster.nodes.boot old"
        " cluster.members.address-list old corosync.distribute old"
        " cluster.nodes.ssh old 1 --command=hostname"
    )
    done = home.ok(*shlex.split(pipeline), timeout=1800)
    assert "two_node: 1" in done.out
    assert done.out.rstrip().endswith("node1")
    old = Cluster(home, "old")
    releases = {old.machine(index).said(". /etc/os-release; echo $VERSION_CODENAME") for index in (0, 1)}
    assert releases == {"bookworm"}
    old.ok("service.add", "sleeper", "/usr/bin/sleep 100000", "--on=1")
    assert old.runs_on("sleeper") == ["node1"]
    refused = home.fab("cluster.destroy", "old")
    assert refused.exit == 1
    assert "node0 (running), node1 (running)" in refused.err
    home.ok("cluster.nodes.terminate", "old", "cluster.destroy", "old")
