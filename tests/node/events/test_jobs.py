"""The monitor wakes a job whose time its timer has passed over."""

import json
import os
import time
from pathlib import Path

import pytest

from fabfile.node.events.probing.jobs import Jobs
from fabfile.node.schedule import timer


@pytest.mark.parametrize(
    ("due_in", "result", "is_woken"),
    [(-5, "succeeded", True), (-5, "", True), (600, "succeeded", False), (-5, "running", False)],
)
def test_a_job_is_woken_if_it_is_due_and_does_not_run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, due_in: int, result: str, is_woken: bool
) -> None:
    record = {"next": int(time.time()) + due_in, "node": "node0", "result": result}
    programs = {"crm_attribute": f"echo '{json.dumps(record)}'", "systemctl": f'echo "$@" >>{tmp_path}/calls'}
    for name, script in programs.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / name).chmod(0o755)
    (tmp_path / "calls").touch()
    (tmp_path / "report.json").touch()
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setattr(timer, "FOLDER", str(tmp_path))

    Jobs().dangers("node0")
    assert ("start --no-block sirikata-job@report.service" in (tmp_path / "calls").read_text()) == is_woken
