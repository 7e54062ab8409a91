"""The agent notes where each run begins in a log, and the host's script prints only the run that failed."""

from pathlib import Path

import pytest

from fabfile.core.services.logs import last_run_script, parse_log
from sirikata_node.service.logs import Output
from sirikata_node.service.parameters import Service
from tests.programs import run_with


@pytest.mark.parametrize(
    ("runs", "is_active", "expected"),
    [
        ([("old", "old error"), ("new", "new error")], False, ["new error"]),
        ([("old", "old error"), ("new", "")], False, []),
        ([("old", "old error"), ("new", "loading")], True, ["loading"]),
        ([("new", "first error"), ("new", "second error")], False, ["second error"]),
        ([("new", "first error"), ("new", "loading")], True, ["first error"]),
        ([("new", "first error"), ("new", "second error"), ("new", "")], True, ["second error"]),
    ],
)
def test_the_log_of_a_failure_has_one_run_of_the_present_release(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    runs: list[tuple[str, str]],
    is_active: bool,
    expected: list[str],
) -> None:
    log = tmp_path / "web.log"
    monkeypatch.setenv("HA_RSCTMP", str(tmp_path))
    monkeypatch.setenv("OCF_RESKEY_log", str(log))
    for number, (release, text) in enumerate(runs):
        monkeypatch.setenv("OCF_RESKEY_release", release)
        monkeypatch.setenv("OCF_RESKEY_CRM_meta_timeout", str(number))
        Output(Service("web")).note_start()
        with log.open("a") as file:
            file.write(f"{text}\n" if text else "")

    programs = {"journalctl": "exit 0", "systemctl": f"exit {0 if is_active else 3}"}
    done = run_with(programs, last_run_script("web", str(log), 10, has_failed=True), tmp_path)
    assert (done.returncode, done.stderr) == (0, "")
    assert [line.text for line in parse_log("node0", done.stdout)[0]] == expected
