"""Instances as EC2 shows them, in the laboratory."""

from dataclasses import replace

import pytest

from fabfile.effects.providers.ec2 import instances
from fabfile.effects.providers.ec2.errors import ApiError
from tests.ec2lab.laboratory import Laboratory

from .tools import MASTERLESS, Cluster, a_spec


def test_a_reclaimed_spot_node_has_a_reason_and_is_replaced(lab: Laboratory) -> None:
    cluster = Cluster(
        lab, replace(a_spec(2, spot=True, max_price="0.01"), puppet_master="puppet.example.edu")
    )
    first = cluster.boot()
    assert all(each.spot for each in lab.living())
    notice = next(iter(lab.account.ec2.spot_instance_requests.values()))
    notice._status_code = "marked-for-termination"
    assert [bool(node.reason) for node in cluster.nodes()].count(True) == 1
    lab.reclaim(first[0].id)
    lost = cluster.nodes()[0]
    assert lost.state == "terminated"
    assert lost.reason.startswith("reclaimed by EC2: Server.SpotInstanceTermination")
    cluster.boot()
    assert cluster.is_whole()
    cluster.terminate()
    assert cluster.is_gone()


@pytest.fixture
def seen(lab: Laboratory) -> Cluster:
    """A cluster whose machines were listed."""
    cluster = Cluster(lab, MASTERLESS)
    cluster.store.save_spec(cluster.spec)
    cluster.boot()
    assert [node.state for node in cluster.nodes()] == ["running", "running"]
    return cluster


def test_a_terminated_node_is_shown_with_its_reason_after_ec2_has_taken_its_tags(
    lab: Laboratory, seen: Cluster
) -> None:
    lab.timing.tags = 0.0
    lab.kill(seen.nodes()[1].id)
    for _ in range(2):
        node = seen.nodes()[1]
        assert (node.name, node.state, node.reason[:21]) == ("node1", "terminated", "an error inside EC2: ")
    lab.forget_terminated()
    assert [node.name for node in seen.nodes()] == ["node0"]
    lab.forget_calls()
    seen.nodes()
    assert lab.counts() == {"DescribeInstances": 1}, "what is gone is not asked for again"


def test_while_a_zone_is_disrupted_the_nodes_elsewhere_are_shown_and_can_be_switched(
    lab: Laboratory, seen: Cluster
) -> None:
    zone = seen.nodes()[0].zone
    lab.disrupt_zone(zone)
    lost, other = seen.nodes()
    assert (lost.name, lost.state) == ("node0", "unknown")
    assert lost.reason == f"EC2 does not respond for {zone} (Unavailable)"
    assert other.state == "running"
    prices = seen.provider.prices([lost, other])
    assert prices[lost.id] == prices[other.id], "it may run, and cost as much"
    seen.provider.power_off(other)
    assert [node.state for node in seen.nodes()] == ["unknown", "stopped"]
    with pytest.raises(ApiError, match="Unavailable"):
        seen.boot()
    assert lab.counts()["RunInstances"] == 2, "nothing is launched while machines may exist unseen"
    lab.restore_zone(zone)
    assert [node.state for node in seen.nodes()] == ["running", "stopped"]


def test_what_was_seen_is_not_needed(lab: Laboratory, seen: Cluster) -> None:
    for text in ("", "[", "[1]", "{}"):
        seen.store.save_text("instances.json", text)
        assert len(seen.nodes()) == 2


def test_clusters_are_found_by_tags_with_their_specifications(lab: Laboratory) -> None:
    cluster = Cluster(lab, a_spec(2))
    cluster.boot()
    api = cluster.provider.api
    lab.forget_calls()
    (found,) = instances.found_clusters(api)
    assert (found.name, found.id, found.nodes, found.spec) == ("web", "web-3f2a", 2, cluster.spec)
    assert lab.counts() == {"DescribeInstances": 1}
