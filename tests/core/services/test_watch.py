"""The order of restarts in a deployment, and when the next one may begin."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.pacemaker.status import ClusterStatus, Failure, MemberState
from fabfile.core.services.batches import batches
from fabfile.core.services.rolling import Activity, Start, next_turn
from fabfile.core.services.watch import DidNotStayUp, Watch
from fabfile.core.spec.service import Service
from tests.builders import service

NODES = ("node0", "node1", "node2")
WEB = service("web", copies=2, port=8000)
WORKER = service("worker", copies=4, extends="web")


def running(*starts: str, failed_on: str = "") -> Activity:
    """Starts such as `node0 old`."""
    members = tuple(MemberState(name=name, online=True) for name in NODES)
    status = ClusterStatus(
        quorate=True,
        coordinator="node0",
        fencing=True,
        maintenance=False,
        nodes=members,
        resources=(),
        failures=(),
    )
    failure = Failure(resource="web", node=failed_on, operation="start", reason="no module", when="")
    return Activity(
        status=status,
        starts=frozenset(Start(*start.split()) for start in starts),
        in_progress=frozenset(),
        failures=frozenset([failure] if failed_on else []),
        holder="",
    )


def watching(target: Service, before: Activity, *nodes: str) -> Watch:
    watch = Watch(target, before)
    watch.add(nodes, before)
    return watch


@pytest.mark.parametrize(
    ("target", "before", "after", "goes_on"),
    [
        (WEB, ["node0 a", "node1 b"], ["node0 c", "node1 b"], True),
        (WEB, ["node0 a", "node1 b"], ["node2 c", "node1 b"], True),
        (WEB, ["node0 a", "node1 b"], ["node1 b"], False),
        (WEB, ["node0 a", "node1 b"], ["node0 a", "node1 c"], False),
        (WORKER, ["node0 a", "node0 b"], ["node0 c"], False),
        (WORKER, ["node0 a", "node0 b"], ["node0 c", "node0 d"], True),
    ],
)
def test_the_next_node_waits_until_each_copy_has_a_successor_that_has_stayed_up(
    target: Service, before: list[str], after: list[str], goes_on: bool
) -> None:
    watch = watching(target, running(*before), "node0", "node2")
    verdicts = []
    for seconds in (0, target.min_uptime):
        watch.look(running(*after), seconds)
        verdicts.append(watch.has_restarted(["node0"], running(*before), running(*after)))
    assert verdicts == [False, goes_on]


def test_a_failure_on_the_spare_node_and_the_end_of_one_copy_among_several_are_found() -> None:
    watch = watching(WEB, running("node0 a", "node1 b"), "node0", "node2")
    watch.look(running(failed_on="node1"), 0)
    with pytest.raises(DidNotStayUp, match="no module"):
        watch.look(running("node1 b", failed_on="node2"), 0)

    watch = watching(WORKER, running("node0 a", "node0 b"), "node0")
    watch.look(running("node0 c", "node0 d"), 0)
    with pytest.raises(DidNotStayUp, match="it exited"):
        watch.look(running("node0 c"), 1)


@pytest.mark.parametrize(("target", "later"), [(WEB, ["node1"]), (WORKER, ["node1", "node2"])])
def test_only_workers_restart_on_several_nodes_at_once(target: Service, later: list[str]) -> None:
    assert next_turn(target, NODES, running(), is_first=True) == ["node0"]
    assert next_turn(target, NODES[1:], running(), is_first=False) == later


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({}, ["other", "web job worker"]),
        ({"job": {"run_once": True}}, ["job", "other", "web worker"]),
        ({"worker": {"after": ["web"]}}, ["other", "web", "job", "worker"]),
        ({"web": {"port": 8001}}, ["other", "web", "job worker"]),
        ({"job": {"beside": ["other"]}}, ["job", "other", "web worker"]),
    ],
)
def test_services_of_one_release_switch_together_unless_their_order_matters(
    changes: dict[str, dict[str, Any]], expected: list[str]
) -> None:
    saved = [service("job", extends="web"), service("other"), WEB, WORKER]
    targets = [replace(former, **changes.get(former.id, {})) for former in saved]
    assert [" ".join(target.id for target in batch) for batch in batches(targets, saved)] == expected
