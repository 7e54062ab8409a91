"""Which failures of the hourly backup raise an alert."""

import signal
from pathlib import Path

import pytest

from fabfile.node.actions import Failure
from fabfile.node.backups import hourly, places, settings
from fabfile.node.quorum import standing


@pytest.mark.parametrize(("denial", "subjects"), [("", ["the cluster"]), (standing.NO_QUORUM, [])])
def test_a_node_that_is_cut_off_does_not_report_the_place_that_it_cannot_reach(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, denial: str, subjects: list[str]
) -> None:
    def fail(_repository: object) -> None:
        raise Failure("no route to host")

    monkeypatch.setattr(signal, "signal", lambda *_: None)
    monkeypatch.setattr(settings, "PROBLEMS", str(tmp_path / "problems.json"))
    monkeypatch.setattr(settings, "read", lambda: {"secrets": {}})
    monkeypatch.setattr(places, "require_own", fail)
    monkeypatch.setattr(standing, "denial", lambda: denial)

    assert hourly.main([]) == 1
    assert list(settings.problems()) == subjects
