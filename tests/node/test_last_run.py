"""The agent notes where each run begins in a log, and the host's script prints only the run that failed."""

import os
from pathlib import Path

import pytest

from fabfile.core.services.logs import last_run_script, parse_log
from fabfile.node.ocf import Failed
from fabfile.node.service import failures
from fabfile.node.service.logs import Output
from fabfile.node.service.parameters import Service
from tests.programs import run_with

# Above the largest pid_max of Linux.
NO_PROCESS = 5_000_000


@pytest.mark.parametrize(
    ("runs", "state", "expected"),
    [
        ([("old", "old error"), ("new", "new error")], "ended", ["new error"]),
        ([("old", "old error"), ("new", "")], "ended", []),
        ([("old", "old error"), ("new", "loading")], "active", ["loading"]),
        ([("new", "first error"), ("new", "second error")], "ended", ["second error"]),
        ([("new", "shuts down"), ("new", "error")], "failed in the background", ["error"]),
        ([("new", "first error"), ("new", "")], "being started", ["first error"]),
        ([("new", "first error"), ("new", "loading")], "active", ["first error"]),
        ([("new", "first error"), ("new", "second error"), ("new", "")], "active", ["second error"]),
    ],
)
def test_the_log_of_a_failure_has_one_run_of_the_present_release(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    runs: list[tuple[str, str]],
    state: str,
    expected: list[str],
) -> None:
    log = tmp_path / "web.log"
    monkeypatch.setenv("HA_RSCTMP", str(tmp_path))
    monkeypatch.setenv("OCF_RESKEY_log", str(log))
    if state in ("ended", "active"):
        monkeypatch.setattr(os, "getpid", lambda: NO_PROCESS)
    for number, (release, text) in enumerate(runs):
        monkeypatch.setenv("OCF_RESKEY_release", release)
        monkeypatch.setenv("OCF_RESKEY_CRM_meta_timeout", str(number))
        Output(Service("web")).note_start()
        with log.open("a") as file:
            file.write(f"{text}\n" if text else "")
    if state == "failed in the background":
        monkeypatch.setattr(failures, "log", lambda reason: None)
        monkeypatch.setattr(failures, "report", lambda *arguments: None)
        failures.report_start(Service("web"), Failed("it exited"), seconds=3)

    programs = {"journalctl": "exit 0", "systemctl": "exit 0" if state == "active" else "exit 3"}
    done = run_with(programs, last_run_script("web", str(log), 10, has_failed=True), tmp_path)
    assert (done.returncode, done.stderr) == (0, "")
    assert [line.text for line in parse_log("node0", done.stdout)[0]] == expected
