"""The loop of `up`, with phases that work on lists."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.errors import ClusterError, NodeError, UsageError
from fabfile.core.look import Question
from fabfile.core.preview import Step
from fabfile.core.result import Result
from fabfile.core.spec.node import Node
from fabfile.effects import changes
from fabfile.flows import loop, up
from fabfile.flows.phase import Operation, Phase
from fabfile.flows.postgresql import phase as databases
from fabfile.flows.redis import phase as redis
from fabfile.flows.session import Session
from fabfile.flows.volumes import phase as volumes
from fabfile.library import previews
from tests.builders import nodes, spec

from .fakes import FakeRemote, opened

Action = Callable[[Session], object]


def acting(missing: list[str], action: Action) -> Phase[Any]:
    """A phase with a step for each item of the list."""
    return Phase(
        gather=lambda session: missing,
        plan=lambda spec, names: [Operation([Step(name, "add") for name in names], action)],
    )


def adding(missing: list[str], then: Action = lambda session: None) -> Phase[Any]:
    """A phase whose action empties the list."""

    def add(session: Session) -> None:
        missing.clear()
        then(session)

    return acting(missing, add)


def bring_up(session: Session, phases: list[Phase[Any]]) -> list[str]:
    """The subjects of the steps that `up` takes."""
    running = loop.Loop(session, phases)
    up.bring_up(running)
    return [step.subject for step in running.steps]


@pytest.fixture
def phases(monkeypatch: pytest.MonkeyPatch) -> list[Phase[Any]]:
    monkeypatch.setattr(loop, "_SETTLE_TIMEOUT", 0)
    return []


def test_phases_are_applied_in_order_and_a_second_run_changes_nothing(phases: list[Phase[Any]]) -> None:
    phases += [adding(["db"]), adding([]), adding(["web"])]
    session = opened(spec())
    session.store.update_state(certified=("node0",))
    bring_up(session, phases)
    bring_up(session, phases)
    assert session.report.notes == [
        "demo is up, after these steps:",
        "  db, web: add",
        "demo is up: no changes",
    ]


def test_the_summary_of_a_new_cluster_has_only_the_edits_of_its_user(phases: list[Phase[Any]]) -> None:
    phases += [adding(["node0"]), replace(adding(["web"]), forecast=lambda session: [])]
    session = opened(spec())
    bring_up(session, phases)
    assert session.report.notes == ["demo is up, on 3 new nodes", "  web: add"]


def test_a_phase_that_a_later_one_has_disturbed_is_applied_again(phases: list[Phase[Any]]) -> None:
    files = ["file"]
    phases += [adding(files), adding(["db"], then=lambda session: files.append("file"))]
    assert bring_up(opened(spec()), phases) == ["file", "db", "file"]


def test_steps_that_remain_are_the_error_and_do_not_stop_later_phases(phases: list[Phase[Any]]) -> None:
    services = ["web"]
    phases += [acting(["device"], lambda session: None), adding(services)]
    session = opened(spec())
    with pytest.raises(ClusterError, match=r"These steps remain:\n  device: add\nCheck") as caught:
        bring_up(session, phases)
    assert caught.value.exit_code == 1
    assert services == []
    assert session.report.notes == []


def test_a_step_that_succeeds_in_the_second_pass_is_no_shortfall(phases: list[Phase[Any]]) -> None:
    backups = ["uploads"]
    tries = [lambda session: session.fall_short("the bucket is silent"), lambda session: backups.clear()]
    phases.append(acting(backups, lambda session: tries.pop(0)(session)))
    phases.append(adding(["web"], then=lambda session: session.fall_short("web keeps its files")))
    session = opened(spec())
    assert bring_up(session, phases) == ["uploads", "web", "uploads"]
    assert session.shortfalls == ["web keeps its files"]


def test_a_step_that_falls_short_in_both_passes_is_a_shortfall(phases: list[Phase[Any]]) -> None:
    phases.append(acting(["uploads"], lambda session: session.fall_short("the bucket is silent")))
    session = opened(spec())
    with pytest.raises(ClusterError, match="These steps remain"):
        bring_up(session, phases)
    assert session.shortfalls == ["the bucket is silent"]


def test_a_warning_does_not_make_it_fail(phases: list[Phase[Any]]) -> None:
    phases.append(replace(adding(["web"]), warnings=lambda spec, facts: ["no device"]))
    session = opened(spec())
    bring_up(session, phases)
    assert session.report.warnings == ["no device"]


def test_a_dry_run_lists_the_steps_of_all_phases_and_applies_none(phases: list[Phase[Any]]) -> None:
    databases = ["db"]
    phases += [adding(databases), adding(["web"])]
    session = opened(spec())
    assert previews.preview(lambda: bring_up(session, phases)).lines() == ["db: add", "web: add"]
    assert databases == ["db"]


def test_each_phase_finds_the_specification_that_the_one_before_has_saved(phases: list[Phase[Any]]) -> None:
    links: list[str] = []
    phases.append(adding(["link"], then=lambda session: session.save_spec(spec(link="own"))))
    phases.append(adding(["web"], then=lambda session: links.append(session.spec.link)))
    bring_up(opened(spec()), phases)
    assert links == ["own"]


def test_the_questions_of_all_phases_take_one_command_for_each_machine(phases: list[Phase[Any]]) -> None:
    commands = []

    class Remote(FakeRemote):
        changed = 0

        def look(self, node: Node, scripts: Sequence[str], *, timeout: float) -> list[Result]:
            commands.append((node.name, scripts))
            return super().look(node, scripts, timeout=timeout)

    def asking(script: str) -> Phase[Any]:
        question = Question(script, lambda result: result.out)
        return Phase(
            questions=lambda session, node: [question],
            gather=lambda session: session.ask(session.running(), question),
            plan=lambda spec, answers: [],
        )

    phases += [asking("uname"), asking("id"), asking("uname")]
    bring_up(replace(opened(spec(), nodes(2)), remote=Remote()), phases)
    assert commands == [("node0", ["uname", "id"]), ("node1", ["uname", "id"])]


def test_databases_start_before_the_services_that_may_need_them() -> None:
    ordered = up.prepare(opened(spec())).phases
    assert ordered.index(databases.PHASE) < ordered.index(up.services.PHASE)


def test_a_new_node_has_its_replicas_before_the_others_restart_corosync() -> None:
    ordered = up.prepare(opened(spec())).phases
    replicas = [ordered.index(kind.PHASE) for kind in (databases, volumes, redis)]
    assert max(replicas) < ordered.index(up.votes.PHASE) < ordered.index(up.services.PHASE)


def test_a_machine_that_is_slower_than_the_others_is_waited_for(phases: list[Phase[Any]]) -> None:
    class Remote(FakeRemote):
        def ask(self, nodes: Sequence[Node], question: Callable[[Node], Any]) -> dict[str, Any]:
            return super().ask(nodes, question) | {"node1": NodeError("node1", "is late")}

    def plan(spec: object, answers: dict[str, Any]) -> list[Operation]:
        return [Operation([Step(name, "reach it") for name, error in answers.items() if error], print)]

    question = Question("true", lambda result: None)
    phases.append(Phase(gather=lambda session: session.ask(session.running(), question), plan=plan))
    assert bring_up(replace(opened(spec(), nodes(2)), remote=Remote()), phases) == []


def test_a_deletion_that_could_not_be_foreseen_needs_consent(phases: list[Phase[Any]]) -> None:
    strays = ["web"]

    def plan(spec: object, names: list[str]) -> list[Operation]:
        steps = [Step(name, "remove", effect="delete") for name in names]
        return [Operation(steps, lambda session: strays.clear())]

    phases.append(replace(adding(strays), plan=plan))
    with pytest.raises(UsageError, match="needs a confirmation: web: remove"):
        bring_up(opened(spec()), phases)
    assert strays == ["web"]


def test_the_timeline_gets_the_steps_that_were_begun_and_not_those_of_inner_flows(
    phases: list[Phase[Any]],
) -> None:
    def fail(session: Session) -> None:
        changes.begin(Step("db", "an inner step"))
        raise ClusterError("it broke")

    phases += [adding(["db"], then=fail), adding(["web"])]
    with changes.journal() as steps, pytest.raises(ClusterError, match="it broke"):
        bring_up(opened(spec()), phases)
    assert steps == [Step("db", "add")]
