"""What status says of fencing."""

from collections.abc import Sequence
from dataclasses import replace

import pytest

from fabfile.core.fencing.configuration import fencing_problems, in_force
from fabfile.core.pacemaker.status import ClusterStatus, Failure, FenceEvent, parse_status
from tests.builders import spec
from tests.paths import ROOT

GOLDEN = ROOT / "tests/core/pacemaker/golden"
# node2 is lost, and fencing it fails.
LOST = parse_status((GOLDEN / "pacemaker-3.0-fencing.xml").read_text())
WHOLE = replace(
    LOST, nodes=tuple(replace(node, unclean=False, online=True) for node in LOST.nodes), fence_events=()
)


def event(status: str, when: str = "2026-11-30 17:30:00") -> FenceEvent:
    return FenceEvent(action="reboot", target="node2", status=status, when=when)


def said(found: ClusterStatus, **changes: bool) -> str:
    return "; ".join(fencing_problems(spec(**changes), found))


def test_a_cluster_that_fences_and_lost_nobody_has_no_problem() -> None:
    assert WHOLE.fenced
    assert said(WHOLE) == ""


def test_without_a_device_nothing_is_fenced_whatever_the_option_says() -> None:
    found = replace(WHOLE, resources=())
    assert found.fencing and not found.fenced
    assert "fencing is off" in said(found)


def test_no_fencing_is_no_problem_if_the_user_has_asked_for_it() -> None:
    assert said(replace(WHOLE, resources=(), fencing=False), fencing=False) == ""


def test_a_device_that_runs_nowhere_is_a_problem() -> None:
    found = replace(WHOLE, resources=tuple(replace(each, active=False) for each in WHOLE.resources))
    assert "no fence device works now" in said(found)
    assert "fab up demo" in said(found)


def with_own_devices(*broken: str, offline: Sequence[str] = ()) -> ClusterStatus:
    """A cluster in which each node has a device of its own; those of `broken` do not work."""
    device = WHOLE.resources[0]
    return replace(
        WHOLE,
        nodes=tuple(replace(node, online=node.name not in offline) for node in WHOLE.nodes),
        resources=tuple(
            replace(device, id=f"_fencing.{node.name}", active=node.name not in broken)
            for node in WHOLE.nodes
        ),
    )


def test_the_device_of_one_host_that_does_not_work_is_named() -> None:
    assert said(with_own_devices()) == ""
    found = fencing_problems(spec(), with_own_devices("node0", "node2"))
    assert [text.partition(". ")[0] for text in found] == [
        f"the fence device fencing.{name} does not work now, so no services are recovered if {name} fails"
        for name in ("node0", "node2")
    ]
    assert "fab fencing.status demo" in found[0]
    first, *others = with_own_devices().resources
    failed = replace(WHOLE, resources=(replace(first, failed=True), *others))
    assert "fencing.node0 does not work" in said(failed)


def test_a_device_that_may_run_nowhere_is_not_missed() -> None:
    assert said(with_own_devices("node0", offline=["node1", "node2"])) == ""
    assert "fencing.node1" in said(with_own_devices("node1", offline=["node1", "node2"]))


@pytest.mark.parametrize(
    ("events", "words"),
    [
        ((event("pending"),), "This is in progress"),
        ((event("pending"), event("failed")), "The last attempt, at 2026-11-30 17:30:00 UTC, failed"),
        ((event("pending"), event("success"), event("failed")), "This is in progress"),
    ],
    ids=["first", "again", "failed before it was fenced"],
)
def test_a_lost_node_is_shown_with_its_last_attempt(events: tuple[FenceEvent, ...], words: str) -> None:
    assert words in said(replace(LOST, fence_events=events))


def test_without_quorum_nobody_is_fenced_and_the_next_step_is_up() -> None:
    assert "without quorum no services are started: fab up demo" in said(replace(LOST, quorate=False))


def test_what_was_switched_off_and_is_in_force_contradicts() -> None:
    assert "fab fencing.off demo" in said(WHOLE, fencing=False)


def test_a_device_that_is_starting_does_not_count_as_working() -> None:
    starting = replace(WHOLE, resources=tuple(replace(each, role="Starting") for each in WHOLE.resources))
    assert in_force(starting) is None
    assert said(starting).startswith("the fence device fencing is starting, and has not answered yet")

    timeout = Failure(
        resource=WHOLE.devices[0].id, node="node0", operation="start", reason="Timed Out", when=""
    )
    retrying = replace(starting, failures=(timeout,))
    assert in_force(retrying) is False
    assert said(retrying).startswith("no fence device works now")
