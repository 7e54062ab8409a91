"""Moving, restarting and trying services again."""

from typing import Any

import pytest

from fabfile.core.errors import ClusterError, NotFound, UsageError
from fabfile.core.result import Result
from fabfile.core.spec.node import Node
from fabfile.flows.services import move, running
from tests.builders import service
from tests.flows.simulated import CONFIGURE, Cluster, actions

WEB = service("web")


def test_a_service_moves_to_the_node_of_that_index() -> None:
    cluster = Cluster().with_services(WEB)
    assert move.move(cluster.session, "web", 2).node == "node2"


def test_a_constraint_of_another_tool_is_named_and_stays() -> None:
    ban = '<rsc_location id="{}" rsc="web" node="node2" score="-INFINITY"/>'
    cluster = Cluster(constraints=ban.format("cli-ban-web-on-node2")).with_services(WEB)
    with pytest.raises(ClusterError, match=r"sudo crm_resource --clear --resource web' --on=2$"):
        move.move(cluster.session, "web", 2)
    cluster.constraints = ban.format("location-web")
    with pytest.raises(
        ClusterError, match=r"cannot run on node2 because of location-web.*Remove it with that tool$"
    ):
        move.move(cluster.session, "web", 2)
    assert not cluster.ran
    assert move.move(cluster.session, "web", 1).node == "node1"


def test_an_unknown_service_or_node_is_named_with_the_known_ones() -> None:
    cluster = Cluster().with_services(WEB)
    with pytest.raises(NotFound, match=r"no service 'db' in 'demo' \(known: web\)"):
        move.move(cluster.session, "db", 1)
    with pytest.raises(NotFound, match=r"no node 7 in 'demo'"):
        move.move(cluster.session, "web", 7)


def test_a_service_that_is_kept_elsewhere_is_not_moved() -> None:
    cluster = Cluster().with_services(service("web", on=0, failover=False))
    with pytest.raises(UsageError):
        move.move(cluster.session, "web", 1)
    assert not cluster.ran


def test_a_service_that_runs_restarts_without_ending_starts() -> None:
    cluster = Cluster().with_services(WEB)
    assert move.restart(cluster.session, "web").running
    assert actions(cluster) == ["services/restart"]


def test_a_service_that_does_not_run_is_stopped_before_its_restart() -> None:
    cluster = Cluster(stopped={"web"}).with_services(WEB)
    assert move.restart(cluster.session, "web").running
    assert actions(cluster)[:4] == [CONFIGURE, *["services/abort"] * 3]


def test_a_restart_that_is_interrupted_before_the_start_leaves_a_mark(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def interrupt(*_: object) -> None:
        raise KeyboardInterrupt

    cluster = Cluster(broken={"web"}).with_services(WEB)
    monkeypatch.setattr(running, "abort_starts", interrupt)
    with pytest.raises(KeyboardInterrupt):
        move.restart(cluster.session, "web")
    assert cluster.suspended == {"web"}


def test_a_cleanup_ends_a_start_in_flight_and_waits() -> None:
    cluster = Cluster(broken={"web"}).with_services(WEB)
    assert move.cleanup(cluster.session, "web").running
    assert CONFIGURE not in actions(cluster) and "services/abort" in actions(cluster)


def test_a_cleanup_waits_until_pacemaker_has_found_a_running_service_again() -> None:
    class Forgetful(Cluster):
        """It forgets the service between the script's last look and the status."""

        def sudo(self, node: Node, script: str, **options: Any) -> Result:
            result = super().sudo(node, script, **options)
            if "crm_resource --cleanup" not in script:
                return result
            place = self.places.pop("web")
            result = Result(0, f"reached\n{self._status()}", "")
            self.places["web"] = place
            return result

    assert move.cleanup(Forgetful().with_services(WEB).session, "web").running


def test_a_restart_that_fails_says_what_to_do() -> None:
    cluster = Cluster(broken={"web"}).with_services(WEB)
    with pytest.raises(ClusterError, match=r"To check it: fab service.status demo web"):
        move.restart(cluster.session, "web")


def test_a_restart_that_fails_leaves_a_stopped_service_stopped() -> None:
    cluster = Cluster(refuses="services/restart", stopped={"web"}).with_services(WEB)
    with pytest.raises(ClusterError):
        move.restart(cluster.session, "web")
    assert cluster.stopped == {"web"}
