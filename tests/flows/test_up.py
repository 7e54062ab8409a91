"""Bringing a cluster up: what must agree, and the order of the steps."""

import threading
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from fabfile.core.errors import ClusterError, UsageError
from fabfile.core.preview import Step
from fabfile.core.spec.cluster import new_spec, require_valid
from fabfile.effects import changes
from fabfile.flows import up
from fabfile.flows.session import Session
from tests.builders import nodes, spec

from .fakes import opened


def test_every_problem_of_a_specification_is_found_before_anything_is_done() -> None:
    with pytest.raises(UsageError) as caught:
        require_valid(new_spec("Demo", size=99, suite="potato"))
    assert len(caught.value.problems) == 3


def test_an_existing_cluster_must_agree_in_the_options_that_were_given() -> None:
    up.check_same(spec(size=2), spec(size=3), {"size": "", "suite": "trixie"})
    with pytest.raises(UsageError, match="size 2, not 3"):
        up.check_same(spec(size=2), spec(size=3), {"size": "3", "suite": "trixie"})


@pytest.mark.parametrize(
    ("has", "given", "way"),
    [
        ("bookworm", "trixie", r"To change it, run: fab cluster\.roll demo --release=trixie$"),
        ("trixie", "bookworm", r"To change it, keep its services .* fab down demo cluster\.destroy demo"),
    ],
)
def test_another_release_is_a_roll_away_if_it_is_a_newer_one(has: str, given: str, way: str) -> None:
    with pytest.raises(UsageError, match=way):
        up.check_same(spec(suite=has), spec(suite=given), {"suite": given})


def test_it_repairs_the_first_difference_and_looks_again_until_none_is_left(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    missing = ["web", "db"]

    def start(session: Session) -> list[str]:
        return [f"started {missing.pop()}"]

    def fail(session: Session) -> list[str]:
        session.report.warn("no device answers")
        return []

    def plan(session: Session) -> Iterator[tuple[up.Repair, Step]]:
        yield fail, Step("demo", "enable fencing")
        yield from ((start, Step(each, "add")) for each in missing[:1])

    monkeypatch.setattr(up, "plan", plan)
    session = opened(spec())
    assert up.bring_up(session) == ["started db"], "each repair is tried once, also one that fails"
    assert session.report.notes == ["demo is up: started db"]  # type: ignore[attr-defined]
    assert changes.DryRun().preview(lambda: up.bring_up(session)).steps == (
        Step("demo", "enable fencing"),
        Step("web", "add"),
    )


def test_each_repair_finds_what_the_one_before_has_saved(monkeypatch: pytest.MonkeyPatch) -> None:
    """The addresses of services and databases follow a local cluster into another network, for example."""
    seen: list[int] = []

    def save(session: Session) -> list[str]:
        session.save_spec(spec(size=5))
        return []

    def see(session: Session) -> list[str]:
        seen.append(session.spec.size)
        return []

    steps = [(save, Step("demo", "restore")), (see, Step("db", "start it"))]
    monkeypatch.setattr(up, "plan", lambda session: iter(steps))
    up.bring_up(opened(spec(size=3)))
    assert seen == [5]


def test_machines_that_tell_no_differences_are_repaired_first(monkeypatch: pytest.MonkeyPatch) -> None:
    def plan(session: Session) -> Iterator[tuple[up.Repair, Step]]:
        if not formed:
            raise ClusterError("node1 does not respond")
        yield from ()

    formed: list[object] = []
    monkeypatch.setattr(up, "plan", plan)
    monkeypatch.setattr(up, "make_members", lambda session, **options: formed.append(1) or ["booted node1"])
    assert up.bring_up(opened(spec())) == ["booted node1"]


@pytest.fixture
def steps(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The steps that form a cluster, by name, as they are taken; none does anything."""
    steps: list[str] = []

    def step(name: str, result: Any) -> Callable[..., Any]:
        return lambda *arguments, **options: steps.append(name) or result

    monkeypatch.setattr(up.boot, "boot", step("boot", (nodes(), ["booted node0"])))
    monkeypatch.setattr(up.corosync, "addresses", lambda session, nodes: {})
    monkeypatch.setattr(up.distribute, "make_way", step("make way", []))
    monkeypatch.setattr(up.distribute, "save", step("corosync.conf", ""))
    monkeypatch.setattr(up.provision, "all_fresh", lambda session, nodes: False)
    monkeypatch.setattr(up.provision, "place", step("place", None))
    monkeypatch.setattr(up.provision, "configure", step("master", []))
    monkeypatch.setattr(up.provision, "apply", step("agents", []))
    monkeypatch.setattr(up.form, "form", step("form", []))
    monkeypatch.setattr(up.setup, "reconcile_fencing", step("fencing", []))
    monkeypatch.setattr(up.capabilities, "reconcile_capabilities", step("capabilities", []))
    monkeypatch.setattr(up.services, "restore", step("services", []))
    return steps


BEFORE, SERVED = ["boot", "make way", "corosync.conf"], ["capabilities", "services"]


def test_nodes_are_provisioned_before_they_form_the_cluster(steps: list[str]) -> None:
    assert up.make_members(opened(spec())) == ["booted node0"]
    assert steps == [*BEFORE, "master", "agents", "form", "fencing"]


def test_nodes_that_have_what_they_need_form_the_cluster_while_the_master_starts(
    monkeypatch: pytest.MonkeyPatch, steps: list[str]
) -> None:
    monkeypatch.setattr(up.provision, "all_fresh", lambda session, nodes: True)
    formed = threading.Event()
    monkeypatch.setattr(up.setup, "reconcile_fencing", lambda session: formed.set() or [])
    # The server responds only once the cluster has formed: in one thread this would never end.
    monkeypatch.setattr(up.provision, "configure", lambda session: [] if formed.wait(10) else ["too late"])
    assert up.make_members(opened(spec())) == ["booted node0"]
    assert steps == [*BEFORE, "place", "form", *SERVED, "agents"], "its services wait for nobody"


def test_a_service_that_does_not_start_early_keeps_no_node_from_its_run_of_puppet(
    monkeypatch: pytest.MonkeyPatch, steps: list[str]
) -> None:
    def fail(session: Session) -> list[str]:
        raise ClusterError("web is stopped")

    monkeypatch.setattr(up.provision, "all_fresh", lambda session, nodes: True)
    monkeypatch.setattr(up.services, "restore", fail)
    with pytest.raises(ClusterError, match="web is stopped"):
        up.make_members(opened(spec()))
    assert steps[-1] == "agents"
