"""The wait before nodes join: as long as one of them is being fenced, by what crm_mon prints."""

import os
import subprocess
import time
from pathlib import Path

from fabfile.core.templates import script

# As Pacemaker 3.0.0 prints it.
EVENT = '<fence_event action="reboot" target="{}" client="pacemaker-controld.7" origin="node0" status="{}"/>'


def run(folder: Path, *events: str, patience: int) -> subprocess.CompletedProcess[str]:
    """Run the script for node2; crm_mon fails at first, then prints one of these at each call."""
    for number, event in enumerate(events, start=1):
        (folder / str(number)).write_text(event)
    count = 'n=$(($(cat "$0.n" 2>/dev/null || echo -1) + 1)); echo "$n" >"$0.n"'
    (folder / "crm_mon").write_text(
        f'#!/bin/sh\n{count}\nwhile [ "$n" -gt {len(events)} ]; do n=$((n - 1)); done\ncat "{folder}/$n"\n'
    )
    (folder / "crm_mon").chmod(0o755)
    (folder / "cibadmin").symlink_to("/bin/true")  # of a node with Pacemaker
    settled = script("fencing/settled.sh", nodes=["node2"], patience=patience)
    env = {**os.environ, "PATH": f"{folder}:{os.environ['PATH']}"}
    return subprocess.run(["sh", "-s"], input=settled, capture_output=True, text=True, check=False, env=env)


def test_a_node_that_is_being_fenced_is_waited_for(tmp_path: Path) -> None:
    pending = EVENT.format("node2", "pending") + "\n"
    began = time.monotonic()
    done = run(
        tmp_path,
        pending,
        EVENT.format("node2", "success") + "\n" + EVENT.format("node1", "pending"),
        patience=30,
    )
    assert done.returncode == 0, done.stderr
    assert time.monotonic() - began > 0.9, "it did not look again"


def test_fencing_that_does_not_end_is_an_error_with_the_next_step(tmp_path: Path) -> None:
    done = run(tmp_path, EVENT.format("node2", "pending"), patience=1)
    assert done.returncode == 1
    assert "node2 is still being fenced: run the same command again in a minute" in done.stderr
