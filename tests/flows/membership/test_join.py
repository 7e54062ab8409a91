"""The order in which running machines become members."""

import threading
from collections.abc import Callable
from typing import Any

import pytest

from fabfile.core.errors import ClusterError
from fabfile.flows.membership import join
from tests.builders import nodes, spec
from tests.flows.fakes import opened


@pytest.fixture
def steps(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The steps that form a cluster, by name, as they are taken; none does anything."""
    steps: list[str] = []

    def step(name: str) -> Callable[..., Any]:
        return lambda *arguments: steps.append(name) or []

    monkeypatch.setattr(join.provision, "all_fresh", lambda session, nodes: True)
    monkeypatch.setattr(join.provision, "place", step("place"))
    monkeypatch.setattr(join.provision, "configure", step("master"))
    monkeypatch.setattr(join.provision, "apply", step("agents"))
    monkeypatch.setattr(join.form, "form", step("form"))
    monkeypatch.setattr(join.fencing, "reconcile_fencing", step("fencing"))
    return steps


def make_members(start_services: Callable[..., object]) -> list[str]:
    return join.make_members(opened(spec(), nodes()), start_services)


def test_nodes_are_provisioned_before_they_form_the_cluster(
    monkeypatch: pytest.MonkeyPatch, steps: list[str]
) -> None:
    monkeypatch.setattr(join.provision, "all_fresh", lambda session, nodes: False)
    assert make_members(lambda *_: steps.append("too early")) == []
    assert steps == ["master", "agents", "form", "fencing"]


def test_prepared_nodes_run_their_services_while_the_master_starts(
    monkeypatch: pytest.MonkeyPatch, steps: list[str]
) -> None:
    started = threading.Event()
    monkeypatch.setattr(join.provision, "configure", lambda session: [] if started.wait(10) else ["too late"])
    assert make_members(lambda *_: started.set()) == []
    assert steps == ["place", "form", "fencing", "agents"]


def test_a_service_that_does_not_start_early_keeps_no_node_from_its_run_of_puppet(steps: list[str]) -> None:
    def fail(*_: object) -> list[str]:
        raise ClusterError("web is stopped")

    with pytest.raises(ClusterError, match="web is stopped"):
        make_members(fail)
    assert steps[-1] == "agents"
