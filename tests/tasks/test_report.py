"""Progress lines: what a log without a terminal shows."""

import io
import re

import pytest
from rich.console import Console

from fabfile.tasks.show.progress import LiveReport, PlainReport, reporter


def test_a_log_has_one_line_for_each_finished_step(capsys: pytest.CaptureFixture[str]) -> None:
    report = reporter()
    with report.step("boot"):
        report.node("node0", "starting")
    assert re.fullmatch(r"boot: done in \d+\.\d s\n", capsys.readouterr().err)


def test_a_failure_shows_the_activities_of_its_own_step_once(capsys: pytest.CaptureFixture[str]) -> None:
    report = reporter()
    with report.step("boot"):
        report.node("node0", "starting")
    capsys.readouterr()

    def form() -> None:
        with report.step("form"), report.step("wait"):
            report.node("node0", "joining")
            raise ValueError("no")

    with pytest.raises(ValueError, match="no"):
        form()
    assert capsys.readouterr().err == "  node0: joining\n"


def test_on_request_steps_and_nodes_are_lines_on_stderr(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("SIRIKATA_CLUSTER_VERBOSE", "1")
    report = reporter()
    with report.step("boot"):
        report.node("node0", "starting")
        report.node("node0", "starting")
        report.node("node0", "up")
    report.warn("careful")
    said = capsys.readouterr()
    assert said.out == ""
    lines = said.err.splitlines()
    assert lines[:3] == ["boot ...", "  node0: starting", "  node0: up"]
    assert lines[3].startswith("boot: done in 0.")
    assert lines[4] == "warning: careful"


def test_a_step_that_fails_is_not_called_done(capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(ValueError, match="no"), PlainReport().step("boot"):
        raise ValueError("no")
    assert "done" not in capsys.readouterr().err


def test_on_a_terminal_steps_and_nodes_are_redrawn_and_a_done_step_stays() -> None:
    drawn = io.StringIO()
    report = LiveReport(Console(file=drawn, force_terminal=True, width=80))
    with report.step("boot [the machines]"):
        report.node("node0", "starting\nmore")
        with report.step("wait"):
            report.warn("careful")
        report.node("node0", "up")
    report.note("done")
    said = drawn.getvalue()
    for words in ("boot [the machines]", "node0  up", "✓", "warning: careful", "done"):
        assert words in said
    assert said.rstrip().endswith("done")


def test_a_step_erases_no_line_that_was_printed_before_it() -> None:
    cursor_up = "\x1b[1A"
    drawn = io.StringIO()
    report = LiveReport(Console(file=drawn, force_terminal=True, width=80))
    with report.step("boot"):
        for index in range(3):
            report.node(f"node{index}", "starting")
    report.note("the password")
    with report.step("wait"):
        pass
    before_the_step = drawn.getvalue().partition("the password")[2].partition("wait")[0]
    assert cursor_up not in before_the_step
