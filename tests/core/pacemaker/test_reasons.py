"""Why a service does not run, as the user reads it."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.pacemaker.reasons import completed, reasons, sentences
from fabfile.core.pacemaker.status import Ban, ClusterStatus, FailCount, Failure, MemberState, ResourceState
from fabfile.core.pacemaker.views import services
from fabfile.core.spec.service import Service
from tests.builders import node, spec

NAMES = ("node0", "node1", "node2")


def member(name: str, online: bool = True) -> MemberState:
    return MemberState(name=name, online=online)


def resource(resource_id: str, *nodes: str, **changes: Any) -> ResourceState:
    state = ResourceState(
        id=resource_id,
        agent="a",
        role="Started" if nodes else "Stopped",
        target="",
        active=bool(nodes),
        failed=False,
        managed=True,
        blocked=False,
        nodes=nodes,
    )
    return replace(state, **changes)


def cluster(*resources: ResourceState, **changes: Any) -> ClusterStatus:
    status = ClusterStatus(
        quorate=True,
        coordinator="node0",
        fencing=False,
        maintenance=False,
        nodes=tuple(member(name) for name in NAMES),
        resources=resources,
        failures=(),
    )
    return replace(status, **changes)


def failure(node: str, reason: str = "exit status 3") -> Failure:
    return Failure(resource="web", node=node, operation="start", reason=reason, when="07:00")


WEB = Service(id="web", command="/bin/true")
DB = Service(id="db", command="/bin/true")


@pytest.mark.parametrize(
    ("service", "found", "said"),
    [
        (WEB, cluster(), ["fab up demo"]),
        (
            WEB,
            cluster(resource("web", target="Stopped")),
            ["a command has stopped it. To start it: fab service.start demo web"],
        ),
        (WEB, cluster(resource("web"), quorate=False), ["no quorum"]),
        (WEB, cluster(resource("web"), maintenance=True), ["maintenance"]),
        (WEB, cluster(resource("web", blocked=True)), ["could not be stopped"]),
        (
            WEB,
            cluster(resource("web"), failures=(failure("node0"), failure("node1"), failure("node2", "odd"))),
            ["web: start on node0, node1 failed: exit status 3", "web: start on node2 failed: odd"],
        ),
        (
            replace(WEB, after=("db",)),
            cluster(resource("web"), resource("db")),
            ["it runs after db, which does not run"],
        ),
        (
            replace(WEB, beside=("db",)),
            cluster(resource("web"), resource("db")),
            ["the node of db, which does not run"],
        ),
        (replace(WEB, after=("db",)), cluster(resource("web"), resource("db", "node1")), []),
        (
            replace(WEB, on=1, failover=False),
            cluster(resource("web"), nodes=(member("node0"), member("node1", online=False))),
            ["it is bound to node1, which is not online"],
        ),
        (
            WEB,
            cluster(
                resource("web"),
                bans=tuple(Ban(constraint="mine", resource="web", node=name) for name in NAMES),
            ),
            ["not on node0, node1, node2: the constraint mine excludes it"],
        ),
        # There is a node left, so this is not why.
        (WEB, cluster(resource("web"), bans=(Ban(constraint="mine", resource="web", node="node0"),)), []),
        (
            replace(WEB, apart_from=("db",)),
            cluster(
                resource("web"),
                resource("db", "node1"),
                bans=(Ban(constraint="mine", resource="web", node="node0"),),
                fail_counts=(
                    FailCount(resource="web", node="node2", count=3, threshold=3),
                    FailCount(resource="db", node="node2", count=3, threshold=3),
                ),
            ),
            [
                "not on node0: the constraint mine",
                "not on node1: it must not share a node with db, which runs there",
                "not on node2: it failed 3 times there; to try again at once: fab service.cleanup demo web",
            ],
        ),
        (WEB, cluster(resource("web"), nodes=()), ["no node is online"]),
    ],
)
def test_why_a_service_does_not_run_is_said(
    service: Service, found: ClusterStatus | None, said: list[str]
) -> None:
    sentences = reasons(spec(services=(service, DB)), service, found)
    assert len(sentences) == len(said), sentences
    for sentence, part in zip(sentences, said, strict=True):
        assert part in sentence


REDIS = Service(id="web", command="/bin/true", on="capability:redis")


@pytest.mark.parametrize(
    ("found", "types", "said"),
    [
        (
            cluster(resource("web"), nodes=(member("node0"), member("node1", online=False))),
            ("default", "redis"),
            ["no online node has the capability redis (nodes that have it: node1)"],
        ),
        (
            cluster(resource("web")),
            (),
            ["no online node has the capability redis (nodes that have it: none)"],
        ),
        (cluster(resource("web")), ("default", "redis"), []),
        (
            cluster(
                resource("web"),
                bans=tuple(
                    Ban(constraint="web.capability.rule", resource="web", node=name)
                    for name in ("node0", "node2")
                ),
                fail_counts=(FailCount(resource="web", node="node1", count=3, threshold=3),),
            ),
            ("default", "redis"),
            ["not on node0, node2: it lacks the capability redis", "not on node1: it failed 3 times there"],
        ),
    ],
)
def test_a_service_without_a_node_that_has_its_capability_says_so(
    found: ClusterStatus, types: tuple[str, ...], said: list[str]
) -> None:
    sentences = reasons(spec(services=(REDIS,), types=types), REDIS, found)
    assert len(sentences) == len(said), sentences
    for sentence, part in zip(sentences, said, strict=True):
        assert part in sentence


def test_apart_from_holds_whichever_service_says_so() -> None:
    found = cluster(resource("web"), resource("db", "node0"), nodes=(member("node0"),))
    (sentence,) = reasons(spec(services=(WEB, replace(DB, apart_from=("web",)))), WEB, found)
    assert "it must not share a node with db" in sentence


@pytest.mark.parametrize(
    ("role", "said"),
    [
        ("Starting", "web waits for the start of db on node0 to finish (at most 60 s)"),
        ("Stopping", "web waits for the stop of db on node0 to finish (at most 30 s)"),
    ],
)
def test_what_waits_for_the_start_or_stop_of_another_says_so(role: str, said: str) -> None:
    slow = replace(DB, start_timeout=60, stop_timeout=30)
    found = cluster(resource("web"), resource("db", "node0", role=role))
    assert reasons(spec(services=(WEB, slow)), WEB, found) == (said,)
    unknown = reasons(spec(services=(WEB,)), WEB, found)
    assert unknown == (said.partition(" (")[0],)
    halted = cluster(resource("web", target="Stopped"), resource("db", "node0", role=role))
    assert not any("waits" in each for each in reasons(spec(services=(WEB, slow)), WEB, halted))


def test_a_service_on_a_machine_without_power_keeps_its_address_and_its_place() -> None:
    web = replace(WEB, on=0, failover=False, address="198.18.0.100")
    [shown] = services(spec(services=(web,)), [node(0, state="stopped")], cluster(resource("web", "node0")))
    assert (shown.state, shown.address, shown.failover) == ("lost", "198.18.0.100", False)


@pytest.mark.parametrize("role", ["Starting", "Stopping"])
@pytest.mark.parametrize("running", ["node0", "node1", "node2"])
def test_a_service_with_copies_runs_as_soon_as_any_of_them_does(role: str, running: str) -> None:
    names = ("node0", "node1", "node2")
    copies = [resource("web", name, role="Started" if name == running else role) for name in names]
    [shown] = services(spec(services=(replace(WEB, copies="all"),)), [node(0)], cluster(*copies))
    assert (shown.state, shown.reasons) == ("running", ())


def test_a_reason_that_pacemaker_has_cut_off_is_completed_from_the_log_of_its_node() -> None:
    reason = (
        f'it did not become ready in 35 s: http://localhost/?a=1&b="{"x" * 100}": 400. It wrote: bad host'
    )
    kept = reason.replace("&", "+").replace('"', "'")[:128]
    failure = Failure(resource="web", node="node0", operation="start", reason=kept, when="")
    assert completed(failure, [f"web {reason}", "web it exited", f"db {reason}!"]).reason == reason
    assert completed(failure, ["web it exited"]) == failure


def test_failures_with_one_cause_are_one_sentence_whatever_the_service_wrote() -> None:
    failures = [
        Failure(
            resource="web", node=name, operation="start", reason=f"no port. It wrote: {name}", when="noon"
        )
        for name in NAMES
    ]
    assert sentences(failures) == [
        "web: start on node0, node1, node2 failed: no port. It wrote: node0 (noon)"
    ]


@pytest.mark.parametrize(("others_failed", "condition"), [(False, "2 of 3 ready"), (True, "failed")])
def test_a_service_runs_as_long_as_one_of_its_copies_does(others_failed: bool, condition: str) -> None:
    copies = [resource("web", name, failed=others_failed or name == "node1") for name in NAMES]
    defined = spec(services=(Service("web", "/bin/true", copies="all"),))
    [view] = services(defined, [node(index) for index in range(3)], cluster(*copies))
    assert view.condition == condition
