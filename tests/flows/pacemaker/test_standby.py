"""Nodes that stay members and run nothing."""

import pytest

from fabfile.core.errors import ClusterError
from fabfile.flows.pacemaker import configuration, standby
from tests.builders import node, service
from tests.flows.simulated import Cluster, actions

WEB, PINNED = service("web"), service("pin", on=0, failover=False)


def test_what_a_node_runs_moves_before_it_is_in_standby() -> None:
    cluster = Cluster().with_services(WEB)
    (view,) = standby.hold(cluster.session, node(0))
    assert (view.id, view.state, view.node) == ("web", "running", "node1")
    assert cluster.standby == {"node0": ""}
    assert standby.hold(cluster.session, node(0)) == [], "it ran nothing any longer"


def test_what_can_run_nowhere_else_stops_and_says_how_to_start_it() -> None:
    cluster = Cluster().with_services(PINNED)
    (view,) = standby.hold(cluster.session, node(0))
    assert view.state == "stopped"
    assert "it can only run on node0" in view.reasons[0]
    assert "fab cluster.nodes.standby demo 0 --off" in view.reasons[0]
    standby.free(cluster.session, node(0))
    assert cluster.places == {"pin": "node0"}


def test_what_cannot_move_keeps_a_node_as_it_is() -> None:
    cluster = Cluster(unmanaged={"web"}).with_services(WEB)
    with pytest.raises(ClusterError, match=r"fab cluster.maintenance demo off --service=web"):
        standby.hold(cluster.session, node(0))
    assert not cluster.ran and not cluster.standby
    cluster.maintenance = True
    with pytest.raises(ClusterError, match=r"demo is in maintenance.*fab cluster.maintenance demo off$"):
        standby.hold(cluster.session, node(0))


def test_a_service_that_does_not_leave_is_named_with_the_next_step(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = Cluster().with_services(WEB)
    monkeypatch.setattr(
        configuration, "settle", lambda *arguments, **rest: cluster.places.update(web="node0")
    )
    with pytest.raises(ClusterError, match=r"node0 still runs web") as raised:
        standby.hold(cluster.session, node(0))
    assert "fab cluster.nodes.standby demo 0 --off" in str(raised.value)


def test_a_node_that_is_not_in_standby_is_left_alone() -> None:
    cluster = Cluster()
    standby.free(cluster.session, node(1))
    assert not actions(cluster)
    standby.switch(cluster.session, 1, on=True)
    standby.switch(cluster.session, 1, on=False)
    assert not cluster.standby
