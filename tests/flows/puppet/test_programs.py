"""A change first brings the nodes to this version, and an older tool refuses."""

from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from dataclasses import replace
from pathlib import Path

import pytest

from fabfile import Cluster, ClusterError, StoreError, preview
from fabfile.core.team.versions import is_newer
from fabfile.effects.store.store import Store
from fabfile.flows import session as sessions
from fabfile.flows.alerts import history
from fabfile.flows.puppet import programs
from fabfile.flows.session import Session
from fabfile.flows.team import lock
from tests.builders import nodes, spec
from tests.flows.scripted import master, scripted

EARLIER = {programs.INSTALLED.script: "python/0123456789abcdef\n"}
CURRENT = {programs.INSTALLED.script: f"python/{programs.package()}\n"}


@pytest.fixture
def updated(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> list[str]:
    """The names of the nodes whose Puppet agents have run."""
    names: list[str] = []
    monkeypatch.setenv("SIRIKATA_CLUSTER_HOME", str(tmp_path))
    monkeypatch.setattr(programs.master, "configure", lambda session: None)
    monkeypatch.setattr(programs.agents, "run", lambda session, nodes: names.extend(n.name for n in nodes))
    return names


def provisioned(machines: list, answers: dict) -> Session:
    session, _ = scripted(spec(), machines, answers)
    session = replace(session, store=Store(session.spec.name))
    session.store.save_spec(session.spec)
    session.store.save_secret("authkey", b"key")
    session.store.update_state(certified=tuple(machine.id for machine in machines))
    return session


def commands_on(session: Session, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    @contextmanager
    def opened(*arguments: object, **options: object) -> Iterator[Session]:
        yield session

    for module, name in ((sessions, "changing"), (history, "recording")):
        monkeypatch.setattr(module, name, opened)
    monkeypatch.setattr(lock, "held", lambda *_: nullcontext((session, None)))
    return Cluster(session.spec.name)


@pytest.mark.parametrize(("answers", "names"), [(CURRENT, []), (EARLIER, ["node0", "node1", "node2"])])
def test_any_change_updates_other_programs(answers, names, updated, monkeypatch) -> None:
    commands_on(provisioned([master(), *nodes(3)], answers), monkeypatch).make_key()
    assert updated == names


def test_a_dry_run_lists_the_update(updated, monkeypatch) -> None:
    cluster = commands_on(provisioned([master(), *nodes(1)], EARLIER), monkeypatch)
    first = preview(cluster.make_key).steps[0]
    assert (first.subject, "update its programs" in first.action, updated) == ("node0", True, [])


def test_a_lost_node_does_not_prevent_the_update(updated) -> None:
    first, second = nodes(2)
    programs.require_current(provisioned([master(), first, replace(second, state="stopped")], EARLIER))
    assert updated == ["node0"]


def test_the_same_version_needs_no_master(updated) -> None:
    programs.require_current(provisioned(nodes(3), CURRENT))
    assert updated == []


def test_another_version_is_refused_without_the_master(updated) -> None:
    with pytest.raises(ClusterError, match="the Puppet master is down"):
        programs.require_current(provisioned(nodes(3), EARLIER))


def test_machines_can_be_removed_without_the_master(updated) -> None:
    session = provisioned(nodes(3), EARLIER)
    programs.update_if_possible(session)
    [warning] = session.report.warnings
    assert "the Puppet master is down" in warning


@pytest.mark.parametrize("command", [Cluster.make_key, Cluster.boot, Cluster.terminate])
def test_an_older_tool_refuses(command, updated, monkeypatch) -> None:
    session = provisioned([master(), *nodes(3)], EARLIER)
    session.store.update_state(version="99.0.0")
    with pytest.raises(StoreError, match=r"Install version 99\.0\.0 or later"):
        command(commands_on(session, monkeypatch))
    assert (updated, session.remote.scripts) == ([], [])


@pytest.mark.parametrize(("earlier", "later"), [("", "2.0.0"), ("2.9.0", "2.10.0"), ("2.0.1", "2.1.0.dev0")])
def test_versions_are_ordered_by_their_numbers(earlier: str, later: str) -> None:
    assert (is_newer(later, earlier), is_newer(earlier, later), is_newer(later, later)) == (
        True,
        False,
        False,
    )
