"""`up` gives a cluster the services of its specification."""

from typing import Any

import pytest

from fabfile.core.errors import ClusterError
from fabfile.flows import loop
from fabfile.flows.phase import steps_of
from fabfile.flows.services.phase import PHASE
from tests.builders import service, spec
from tests.flows.simulated import CONFIGURE, Cluster


def taken(cluster: Cluster) -> list[str]:
    return [f"{step.subject}: {step.action}" for step in loop.take(cluster.session, PHASE)]


def edited() -> Cluster:
    """A cluster in which another tool has changed the command of a service."""
    cluster = Cluster().with_services(service())
    cluster.present["web"] = service(command="/bin/other")
    return cluster


def test_services_that_a_cluster_lost_are_restored_in_one_change() -> None:
    cluster = Cluster(spec=spec(services=(service("late", after=("db",)), service("db"))))
    assert taken(cluster) == ["db: add", "late: add"]
    assert [script for script, _ in cluster.ran] == [CONFIGURE]


@pytest.mark.parametrize(
    "command", ["/bin/echo 'ä \"b\"'", "ocf:heartbeat:Dummy state=/run/a", "systemd:cron"]
)
@pytest.mark.parametrize(
    "options",
    [
        {},
        {"on": 1, "failover": False},
        {"on": "capability:redis"},
        {"address": "198.18.0.50"},
        {"address": "198.18.0.50/24"},
        {"copies": "all"},
        {"monitor": 7, "start_timeout": 99, "stop_timeout": 98},
    ],
)
def test_a_restored_service_leaves_no_step(command: str, options: dict[str, Any]) -> None:
    cluster = Cluster(spec=spec(services=(service(command=command, **options),)))
    assert taken(cluster) == ["web: add"]
    assert steps_of(PHASE.operations(cluster.session)) == []


def test_a_changed_service_gets_its_options_back() -> None:
    cluster = edited()
    assert taken(cluster) == ["web: change and restart"]
    assert cluster.present == {"web": service()}


def test_a_service_that_the_user_has_stopped_stays_stopped() -> None:
    cluster = edited()
    cluster.stopped.add("web")
    loop.take(cluster.session, PHASE)
    assert cluster.present == {"web": service()}
    assert cluster.stopped == {"web"}


def test_a_service_in_maintenance_is_not_changed() -> None:
    cluster = edited()
    cluster.maintenance = True
    with pytest.raises(ClusterError, match="maintenance"):
        loop.take(cluster.session, PHASE)
    assert cluster.ran == []


def test_a_service_that_an_interrupted_command_has_left_stopped_is_started() -> None:
    cluster = Cluster(stopped={"web"}, suspended={"web"}).with_services(service())
    assert taken(cluster) == ["web: start it, since an interrupted command has left it stopped"]
    assert "web" in cluster.places
