"""What a watched cluster tells, and what of it is replaced."""

import itertools
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.errors import ClusterError, NotFound
from fabfile.core.spec.node import Node
from fabfile.effects import changes
from fabfile.flows import watch
from fabfile.flows.session import Session
from fabfile.flows.watch import Event, events
from fabfile.library import previews
from tests.builders import node, nodes, service

from .simulated import Cluster


class Watched:
    """A cluster that is watched: before each look but the first, the next of `happens` happens to it."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, *happens: Callable[[Cluster], object]) -> None:
        self.cluster = Cluster().with_services(service("web"))
        self.cluster.spec = replace(self.cluster.spec, puppet_master="puppet.example.edu")
        self.waited: list[float] = []
        self._happens = iter(happens)
        monkeypatch.setattr(watch.time, "sleep", self._wait)
        monkeypatch.setattr(watch.time, "monotonic", lambda: sum(self.waited))

    def _wait(self, seconds: float) -> None:
        self.waited.append(seconds)
        next(self._happens, stop)(self.cluster)

    def look(self) -> Session:
        return self.cluster.session

    def events(self, repair: Callable[[], Sequence[str]] | None = None) -> list[str]:
        """All events until nothing happens."""
        found = []
        try:
            for event in events(self.look, repair, 10):
                found.append(f"{event.subject}: {event.text}")
        except Over:
            return found
        raise AssertionError


UNFENCED = "problem: fencing is off, so failovers are slower. To see why: fab fencing.status demo"


class Over(Exception):
    """Nothing happens after this."""


def stop(_: Cluster) -> None:
    raise Over


def lose(index: int, **fields: Any) -> Callable[[Cluster], None]:
    def act(cluster: Cluster) -> None:
        cluster.machines = [
            replace(each, state="terminated", **fields) if each.index == index else each
            for each in cluster.machines
        ]

    return act


def test_what_is_there_is_told_once_and_then_each_change(monkeypatch: pytest.MonkeyPatch) -> None:
    def move(cluster: Cluster) -> None:
        cluster.places["web"] = "node2"

    watched = Watched(monkeypatch, lambda _: None, move)
    assert watched.events() == [
        "demo: quorate, coordinator node0",
        *(f"node{index}: online" for index in range(3)),
        "web: running on node0",
        UNFENCED,
        "web: running on node2",
    ]
    assert watched.waited == [10, 10, 10]


def test_a_machine_that_disappears_is_a_problem_until_it_is_back(monkeypatch: pytest.MonkeyPatch) -> None:
    def back(cluster: Cluster) -> None:
        cluster.machines = nodes()

    told = Watched(monkeypatch, lose(1, reason="reclaimed"), back).events()[6:]
    assert "node1: offline, its machine is terminated (reclaimed)" in told
    problem = "node1 is terminated (reclaimed). To launch a new one: fab up demo"
    assert told.index(f"problem: {problem}") < told.index(f"solved: {problem}")
    assert "node1: online" in told


def test_a_lost_machine_is_replaced_and_one_that_is_switched_off_is_not(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    repairs = []

    def switch_off(cluster: Cluster) -> None:
        *others, last = cluster.machines
        cluster.machines = [*others, replace(last, state="stopped")]

    watched = Watched(monkeypatch, switch_off, lose(1))

    def repair() -> list[str]:
        repairs.append(len(watched.waited))
        watched.cluster.machines = nodes()
        return ["booted node1"]

    told = watched.events(repair)
    assert repairs == [2], "after the second wait, at once"
    assert told.index("demo: replacing node1") + 1 == told.index("demo: repaired: booted node1")


def test_a_repair_that_fails_is_tried_again_after_a_while(monkeypatch: pytest.MonkeyPatch) -> None:
    watched = Watched(monkeypatch, lose(1), *[lambda _: None] * 7)
    tried: list[float] = []

    def repair() -> list[str]:
        tried.append(sum(watched.waited))
        raise ClusterError("EC2 has no capacity")

    told = watched.events(repair)
    assert tried == [10, 70]
    assert told.count("demo: repair failed, trying again in 60 s: EC2 has no capacity") == 2


def test_what_was_added_to_the_failure_of_a_repair_is_told_with_it(monkeypatch: pytest.MonkeyPatch) -> None:
    watched = Watched(monkeypatch, lose(1))

    def repair() -> list[str]:
        error = ClusterError("EC2 has no capacity")
        error.add_note("node1 (i-1) costs money")
        raise error

    said = "demo: repair failed, trying again in 60 s: EC2 has no capacity; node1 (i-1) costs money"
    assert said in watched.events(repair)


def test_a_cluster_that_does_not_answer_is_told_and_asked_again(monkeypatch: pytest.MonkeyPatch) -> None:
    watched = Watched(monkeypatch, lambda _: None)
    answers: Iterator[Sequence[Node] | Exception] = iter(
        [ClusterError("EC2 does not respond"), nodes(), nodes()]
    )

    def found() -> Sequence[Node]:
        answer = next(answers)
        if isinstance(answer, Exception):
            raise answer
        return answer

    monkeypatch.setattr(watched.cluster, "nodes", found)
    assert watched.events()[:2] == [
        "demo: cannot be checked: EC2 does not respond",
        "demo: quorate, coordinator node0",
    ]


@pytest.mark.parametrize(
    ("silent", "line"), [("provider", "cannot be checked: no response"), ("nodes", "no node responds")]
)
def test_a_failed_poll_is_one_line_and_then_only_real_changes_follow(
    monkeypatch: pytest.MonkeyPatch, silent: str, line: str
) -> None:
    def no_response() -> Sequence[Node]:
        raise ClusterError("no response")

    def fall_silent(cluster: Cluster) -> None:
        if silent == "provider":
            monkeypatch.setattr(cluster, "nodes", no_response)
        cluster.unreachable = {each.name for each in cluster.machines}

    def answer(cluster: Cluster) -> None:
        monkeypatch.setattr(cluster, "nodes", nodes)
        cluster.unreachable = set()
        cluster.places["web"] = "node2"

    told = Watched(monkeypatch, fall_silent, fall_silent, answer).events()[6:]
    assert told == [f"demo: {line}", "demo: quorate, coordinator node0", "web: running on node2"]


def test_no_problem_is_solved_by_stopping_pacemaker(monkeypatch: pytest.MonkeyPatch) -> None:
    def stop_pacemaker(cluster: Cluster) -> None:
        cluster.idle = {each.name for each in cluster.machines}

    told = Watched(monkeypatch, stop_pacemaker).events()[6:]
    assert "web: unknown" in told
    assert not [line for line in told if line.startswith("solved")]


def test_a_cluster_of_which_nothing_is_left_is_not_booted_again(monkeypatch: pytest.MonkeyPatch) -> None:
    def end(cluster: Cluster) -> None:
        cluster.machines = []

    watched = Watched(monkeypatch, end)
    with pytest.raises(ClusterError, match=r"on purpose.*fab up demo"):
        watched.events(lambda: pytest.fail("it was ended on purpose, for all that is known"))


def test_a_destroyed_cluster_is_not_watched() -> None:
    def look() -> Session:
        raise NotFound("no cluster 'demo'")

    with pytest.raises(NotFound):
        next(events(look, None, 10))


def test_a_puppet_master_that_is_lost_is_replaced_too() -> None:
    spec = Cluster().spec
    assert watch.lost(spec, nodes()) == ["puppet"]
    assert watch.lost(replace(spec, puppet_master="puppet.example.edu"), [node(0), node(2)]) == ["node1"]


def test_a_dry_run_plans_the_repair_of_what_is_lost_now(monkeypatch: pytest.MonkeyPatch) -> None:
    watched = Watched(monkeypatch)
    lose(1)(watched.cluster)

    def repair() -> list[str]:
        assert changes.active()
        changes.begin(changes.Step("node1", "launch"))
        return []

    told: list[Event] = []
    planned = previews.preview(lambda: told.extend(itertools.islice(events(watched.look, repair, 10), 100)))
    assert [step.subject for step in planned.steps] == ["node1"]
    assert not watched.waited
