"""What a cluster needs to form, and what one of several releases cannot do."""

from dataclasses import replace

import pytest

from fabfile.core.errors import NodeError
from fabfile.core.pacemaker.formation import NodeReport
from fabfile.flows.corosync.form import mistaken, version_problem, wait_for_members
from tests.flows.simulated import Cluster


def report(version: str, feature_set: tuple[int, ...]) -> NodeReport:
    return NodeReport(
        formed=True, corosync=True, pacemaker=True, resources=0, version=version, feature_set=feature_set
    )


OLD, NEW, NEWER = report("2.1.5", (3, 16, 1)), report("3.0.0", (3, 20, 0)), report("3.0.1", (3, 20, 1))


def test_incompatible_versions_of_pacemaker_are_not_started_together() -> None:
    said = version_problem("own", {"node0": NEW, "node1": OLD}, ["node1"])
    assert "(node0 3.0.0, node1 2.1.5): install the same Debian release" in said and said.endswith(
        "fab up own"
    )
    assert version_problem("own", {"node0": NEW, "node1": OLD}, ["node0", "node1"])


def test_those_that_run_together_already_are_left_alone() -> None:
    assert version_problem("own", {"node0": NEW, "node1": OLD}, []) == ""


def test_patch_releases_of_one_version_start_together() -> None:
    assert version_problem("own", {"node0": NEW, "node1": NEWER}, ["node1"]) == ""


def test_only_a_node_whose_corosync_runs_as_another_member_is_mistaken() -> None:
    reports = {f"node{index}": replace(NEW, node_id=node_id) for index, node_id in enumerate((2, 0, 3))}
    assert [node.name for node in mistaken(Cluster().machines, reports)] == ["node0"]


def test_a_whole_cluster_is_waited_for_no_longer_also_with_a_node_in_standby() -> None:
    cluster = Cluster(standby={"node1": ""})
    wait_for_members(cluster.session, cluster.machines, seconds=0)


def test_what_a_cluster_lacks_is_named() -> None:
    cluster = Cluster(quorate=False, unreachable={"node2"})
    with pytest.raises(NodeError, match="the cluster did not form in 0 s: no quorum\nnode2 is not online\n"):
        wait_for_members(cluster.session, cluster.machines, seconds=0)
    cluster.idle = {"node0"}
    with pytest.raises(NodeError, match="Pacemaker does not run"):
        wait_for_members(cluster.session, cluster.machines, seconds=0)
