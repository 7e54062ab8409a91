"""What concerns the whole cluster runs on a live member, which has some time for it."""

from collections.abc import Callable

import pytest

from fabfile.core.errors import ClusterError, NodeError
from fabfile.core.pacemaker.formation import TIMEOUT, until_script
from fabfile.flows import node_types as types
from fabfile.flows.facts import pacemaker
from fabfile.flows.pacemaker import member, settling
from fabfile.flows.services import add, apply, move, remove
from fabfile.flows.session import Session
from fabfile.flows.sirikata import presets
from tests.builders import service
from tests.flows.simulated import Cluster


def test_the_first_node_that_can_be_reached_runs_it() -> None:
    cluster = Cluster(unreachable={"node0"})
    member.run(cluster.session, cluster.machines, until_script())
    assert cluster.ran == [("pacemaker/until", "node1")]


def test_no_node_that_can_be_reached_is_an_error_of_the_first_one() -> None:
    cluster = Cluster(unreachable={"node0", "node1", "node2"})
    with pytest.raises(NodeError, match="node0: cannot be reached"):
        member.run(cluster.session, cluster.machines, until_script())


def test_what_fails_on_one_member_is_not_tried_on_the_next() -> None:
    cluster = Cluster(refuses="pacemaker/until")
    with pytest.raises(NodeError, match="refused"):
        member.run(cluster.session, cluster.machines, until_script())
    assert cluster.ran == [("pacemaker/until", "node0")]


def test_without_nodes_nothing_can_run() -> None:
    with pytest.raises(ClusterError, match="no node of 'demo' is running"):
        member.run(Cluster().session, [], until_script())


def test_a_node_where_pacemaker_does_not_run_is_passed_over() -> None:
    cluster = Cluster(idle={"node0"}, unreachable={"node1"})
    member.run(cluster.session, cluster.machines, until_script())
    assert cluster.ran == [("pacemaker/until", "node2")]


@pytest.mark.parametrize(
    "command",
    [
        lambda session: add.add(session, service("db")),
        lambda session: apply.apply(session, [service("db")]),
        lambda session: apply.export(session),
        lambda session: move.move(session, "web", 1),
        lambda session: move.restart(session, "web"),
        lambda session: move.cleanup(session, "web"),
        lambda session: remove.remove(session, "web"),
        lambda session: remove.remove_all(session),
        lambda session: types.set_type(session, 0, "redis"),
        lambda session: presets.start(session, presets.planned(session, "redis", {})),
    ],
    ids=lambda command: " ".join(command.__code__.co_names),
)
def test_every_command_says_of_a_cluster_that_is_not_formed_how_to_form_it(
    command: Callable[[Session], object],
) -> None:
    cluster = Cluster(unreachable={"node2"}).with_services(service())
    cluster.idle = {"node0", "node1"}
    before = cluster.spec
    with pytest.raises(ClusterError, match=r"Pacemaker does not run.*fab up demo"):
        command(cluster.session)
    assert (cluster.spec, cluster.ran) == (before, [])


def test_services_are_those_of_the_configuration() -> None:
    web = service("web", on=1)
    cluster = Cluster().with_services(web)
    assert pacemaker.services(cluster.session, cluster.machines) == {"web": web}


def test_services_may_stop_and_start_one_after_the_other() -> None:
    slow = service("slow", start_timeout=300, stop_timeout=200)
    assert settling.seconds_for([slow, slow]) == 1000 + settling.SLACK


def test_quick_services_get_the_shortest_time() -> None:
    assert settling.seconds_for([]) == TIMEOUT
