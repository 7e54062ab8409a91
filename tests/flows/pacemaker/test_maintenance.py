"""Maintenance: set, ended, and what commands say that would wait for it to end."""

from collections.abc import Callable

import pytest

from fabfile.core.errors import ClusterError, NotFound, UsageError
from fabfile.flows import status
from fabfile.flows.machines import terminate
from fabfile.flows.membership import remove as membership
from fabfile.flows.pacemaker import maintenance
from fabfile.flows.services import add, apply, move, remove, views
from fabfile.flows.session import Session
from tests.builders import service
from tests.flows.simulated import Cluster

WEB = service("web")


def test_maintenance_is_set_and_ended_once() -> None:
    cluster = Cluster().with_services(WEB)
    for _ in range(2):
        assert maintenance.switch(cluster.session, on=True) == "demo"
        assert cluster.maintenance
    for _ in range(2):
        maintenance.switch(cluster.session, on=False)
        assert not cluster.maintenance
    assert [name for name, _ in cluster.ran].count("pacemaker/configure") == 2


def test_a_service_is_left_alone_by_itself() -> None:
    cluster = Cluster().with_services(WEB)
    assert maintenance.switch(cluster.session, on=True, service="web") == "web"
    assert (cluster.unmanaged, cluster.maintenance) == ({"web"}, False)
    maintenance.switch(cluster.session, on=False, service="web")
    assert not cluster.unmanaged


def test_what_is_unknown_or_ambiguous_is_refused() -> None:
    session = Cluster().with_services(WEB).session
    with pytest.raises(NotFound, match=r"no service 'db' \(known: web\)"):
        maintenance.switch(session, on=True, service="db")
    with pytest.raises(UsageError, match="cannot be combined"):
        maintenance.switch(session, on=True, index=1, service="web")


COMMANDS: list[Callable[[Session], object]] = [
    lambda session: add.add(session, service("db")),
    lambda session: apply.apply(session, [service("db")]),
    lambda session: move.move(session, "web", 1),
    lambda session: move.restart(session, "web"),
    lambda session: move.cleanup(session, "web"),
    lambda session: remove.remove(session, "web"),
    lambda session: remove.remove_all(session),
    lambda session: terminate.terminate_node(session, 0),
    lambda session: membership.remove(session, 0),
]


@pytest.mark.parametrize("command", COMMANDS, ids=lambda command: " ".join(command.__code__.co_names))
def test_a_command_that_would_wait_says_at_once_what_ends_the_maintenance(
    command: Callable[[Session], object],
) -> None:
    cluster = Cluster(maintenance=True).with_services(WEB)
    before = cluster.spec
    with pytest.raises(ClusterError, match=r"demo is in maintenance.*: fab cluster.maintenance demo off$"):
        command(cluster.session)
    assert (cluster.spec, cluster.ran) == (before, [])


def test_a_file_that_changes_nothing_is_applied_in_maintenance() -> None:
    cluster = Cluster(maintenance=True).with_services(WEB)
    assert apply.apply(cluster.session, [WEB]).empty


def test_a_service_moves_neither_to_a_node_in_standby_nor_while_it_is_stopped() -> None:
    cluster = Cluster(standby={"node1": ""}).with_services(WEB)
    with pytest.raises(ClusterError, match=r"fab cluster.nodes.standby demo 1 --off"):
        move.move(cluster.session, "web", 1)
    cluster.stopped = {"web"}
    with pytest.raises(
        ClusterError, match=r"a command has stopped web. To start it: fab service.start demo web"
    ):
        move.move(cluster.session, "web", 2)


def test_who_waits_for_a_service_or_a_cluster_is_told_what_holds_it(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = Cluster(standby={"node0": ""}).with_services(service("pin", on=0, failover=False))
    assert not views.find(cluster.session, "pin", wait=0.01).running
    assert not status.wait_ready(cluster.session, 0.01).services[0].running
    step = "To end it: fab cluster.nodes.standby demo 0 --off"
    assert len([note for note in cluster.report.notes if step in note]) == 2
