"""When a command stops waiting for the services that it has started."""

from dataclasses import replace

import pytest

from fabfile.core.pacemaker.status import Failure, ResourceState
from fabfile.core.services.attempts import Attempts, unstoppable_starts
from tests.builders import service
from tests.core.pacemaker.test_reasons import cluster, resource

WEB = service("web", start_timeout=35, copies="all")


def failure(seconds: float, when: str = "12:00:00", operation: str = "start") -> Failure:
    return Failure(resource="web", node="node0", operation=operation, reason="", when=when, seconds=seconds)


@pytest.mark.parametrize(
    ("failed", "is_hopeless"),
    [(failure(35.2), True), (failure(0.4), False), (failure(40, operation="stop"), False)],
)
def test_only_a_start_that_has_used_up_its_time_ends_the_wait(failed: Failure, is_hopeless: bool) -> None:
    assert Attempts([WEB]).are_hopeless(cluster(failures=(failed,))) == is_hopeless


def test_starts_with_the_former_settings_do_not_count() -> None:
    before = cluster(resource("web", "node0", role="Starting"), failures=(failure(36),))
    attempts = Attempts([WEB], before.failures, unstoppable_starts(before))
    times = ["12:00:00", "12:00:36", "12:00:36", "12:01:12"]
    verdicts = [attempts.are_hopeless(cluster(failures=(failure(36, when),))) for when in times]
    assert verdicts == [False, False, False, True]


def test_the_first_overdue_service_ends_the_wait_for_all() -> None:
    attempts = Attempts([WEB, service("cache")])
    status = cluster(resource("cache", "node1", role="Starting"), failures=(failure(36),))
    assert attempts.are_hopeless(status)
    assert attempts.are_complete(status)


def test_an_overdue_copy_of_a_running_service_does_not_end_the_wait_for_others() -> None:
    attempts = Attempts([WEB, service("cache")])
    assert not attempts.are_hopeless(cluster(resource("web", "node1"), failures=(failure(36),)))
    assert attempts.are_hopeless(cluster(resource("web", "node1"), resource("cache", "node1")))


def test_a_service_that_has_failed_on_every_node_ends_the_wait_for_all() -> None:
    attempts = Attempts([service("web"), service("cache")])
    failures = [replace(failure(0.4), node=f"node{index}") for index in range(3)]
    assert [attempts.are_hopeless(cluster(failures=(failed,))) for failed in failures] == [False, False, True]


def test_a_bound_service_has_only_one_node_to_fail_on() -> None:
    attempts = Attempts([service("web", on=0, failover=False), service("cache")])
    assert attempts.are_hopeless(cluster(failures=(failure(0.4),)))


@pytest.mark.parametrize(
    ("third", "is_complete"),
    [
        (resource("web", "node2"), True),
        (resource("web", "node2", role="Starting"), False),
        (resource("web", "node2", failed=True), False),
        (resource("web"), False),
    ],
)
def test_a_service_with_copies_is_complete_when_each_runs(third: ResourceState, is_complete: bool) -> None:
    status = cluster(resource("web", "node0"), resource("web", "node1"), third)
    assert Attempts([WEB]).are_complete(status) == is_complete
