"""A cluster that exists is to have another number of nodes."""

from collections.abc import Sequence

import pytest

from fabfile.core.errors import NotFound, UsageError
from fabfile.core.report import Silent
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.host import AdhocOptions, Host
from fabfile.core.spec.request import new_request
from fabfile.effects.store.store import Store
from fabfile.flows import session, settings
from fabfile.flows.membership import add, remove, replace
from tests.builders import nodes, service, spec
from tests.flows.fakes import FakeProvider, opened
from tests.flows.simulated import Cluster


def added(cluster: session.Session, count: int, hosts: Sequence[str] = ()) -> ClusterSpec:
    return add.nodes(cluster, count, hosts).settings or cluster.spec


def test_new_nodes_get_the_names_after_the_last() -> None:
    store = Store("demo")
    store.save_spec(spec(size=2, removed=(1,)))
    assert [*added(session.reading("demo", Silent()), 2).node_names] == ["node0", "node2", "node3", "node4"]


def test_what_was_requested_before_and_does_not_exist_yet_counts() -> None:
    lacking = opened(spec(size=3), nodes(2))
    assert added(lacking, 1).size == 3, "the same command again"
    assert added(lacking, 2).size == 4
    assert added(opened(spec(size=3), []), 1).size == 4, "all are down"


def test_a_host_that_joined_before_counts() -> None:
    own = spec("own", size=1, provider="adhoc", adhoc=AdhocOptions(hosts=(Host(host="db1"),)))
    session = opened(own, nodes(1), FakeProvider)
    assert added(session, 1, ["db1"]) == own


def test_a_smaller_size_names_who_would_go_and_removes_none() -> None:
    cluster = Cluster(spec=spec(size=4), machines=nodes(4))
    with pytest.raises(
        UsageError, match=r"node2, node3 would be removed.*fab cluster\.nodes\.remove demo INDEX"
    ):
        settings.requested(cluster.session, new_request("demo", {"size": 2}))
    assert (cluster.spec.size, cluster.ran) == (4, [])


def test_what_is_wrong_with_new_nodes_is_said_at_once() -> None:
    cluster = Cluster(spec=spec(size=2), machines=nodes(2))
    with pytest.raises(UsageError) as error:
        add.enlarge(cluster.session, 0, ["db4"])
    assert [problem.field for problem in error.value.problems] == ["host", "count"]
    assert cluster.spec.size == 2


@pytest.mark.parametrize("change", [remove.remove, replace.clear])
def test_a_node_that_the_quorum_needs_stays(change: object) -> None:
    assert callable(change)
    cluster = Cluster(spec=spec(size=3), machines=nodes(3), unreachable={"node2"})
    with pytest.raises(UsageError, match="fab up demo"):
        change(cluster.session, 1)
    assert (cluster.spec.size, cluster.ran) == (3, [])


def test_every_reason_against_a_removal_is_given() -> None:
    kept = (service("a", on=1, failover=False), service("b", on=1, failover=False))
    cluster = Cluster(spec=spec(size=3, services=kept), machines=nodes(3), unreachable={"node2"})
    with pytest.raises(UsageError) as error:
        remove.remove(cluster.session, 1)
    assert len(error.value.problems) == 3


def test_a_node_that_the_cluster_never_had_is_not_removed() -> None:
    with pytest.raises(NotFound, match="no node 7 in 'demo'"):
        remove.remove(Cluster().session, 7)


def test_a_size_is_not_saved_if_another_option_is_refused() -> None:
    cluster = Cluster(spec=spec(link="own"))
    request = new_request("demo", {"size": 4, "link": "10.1.0.0/24"})
    with pytest.raises(UsageError, match="has a second link"):
        settings.requested(cluster.session, request, force=True)
    assert cluster.spec.size == 3
