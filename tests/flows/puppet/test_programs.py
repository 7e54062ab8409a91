"""Nodes with programs of an earlier version are updated for a service, if that is possible."""

import pytest

from fabfile.core.errors import ClusterError
from fabfile.core.result import Result
from fabfile.flows.puppet import programs
from fabfile.flows.session import Session
from tests.builders import nodes, spec
from tests.flows.scripted import master, scripted

EARLIER = {"contract.py": Result(2, "", "")}


@pytest.fixture
def runs(monkeypatch: pytest.MonkeyPatch) -> list[Session]:
    """The session of each Puppet run."""
    sessions: list[Session] = []
    monkeypatch.setattr(programs.provision, "provision", lambda session, skipped: sessions.append(session))
    return sessions


@pytest.mark.parametrize(("answers", "count"), [({}, 0), (EARLIER, 1)])
def test_puppet_runs_only_for_an_earlier_version(answers: dict, count: int, runs: list[Session]) -> None:
    session, _ = scripted(spec(), [master(), *nodes(3)], answers)
    programs.update_programs(session)
    assert (len(runs), session.report.warnings) == (count, [])


def test_without_the_master_an_earlier_version_is_a_warning(runs: list[Session]) -> None:
    session, _ = scripted(spec(), nodes(3), EARLIER)
    programs.update_programs(session)
    [warning] = session.report.warnings
    assert (runs, "To update them: fab up" in warning) == ([], True)


def test_a_failing_puppet_run_is_a_warning(monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(session: Session, skipped: object) -> None:
        raise ClusterError("a class is broken")

    monkeypatch.setattr(programs.provision, "provision", fail)
    session, _ = scripted(spec(), [master(), *nodes(3)], EARLIER)
    programs.update_programs(session)
    [warning] = session.report.warnings
    assert "a class is broken" in warning
