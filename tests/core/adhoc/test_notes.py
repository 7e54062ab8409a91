"""The notes of clusters on their hosts."""

import os
import subprocess
from pathlib import Path

from fabfile.core.adhoc import notes


def run(script: str) -> str:
    return subprocess.run(["sh", "-c", script], capture_output=True, text=True, check=True, timeout=60).stdout


def test_the_newest_note_of_each_cluster_of_a_name_is_read(tmp_path: Path) -> None:
    hosts = [str(tmp_path / "missed-the-last"), str(tmp_path / "current")]
    run(notes.write_script("own-3f2a", "older", hosts[0]))
    os.utime(f"{hosts[0]}/own-3f2a", (1, 1))
    run(notes.write_script("own-3f2a", "it's newer", hosts[1]))
    run(notes.write_script("own-shop-3f2a", "another name", hosts[1]))
    assert notes.newest(run(notes.read_script("own", host)) for host in hosts) == {"own-3f2a": "it's newer"}


def test_nothing_is_left_of_a_deleted_note(tmp_path: Path) -> None:
    folder = str(tmp_path / "notes")
    for text in ("", "saved", ""):
        run(notes.write_script("own-3f2a", text, folder))
    assert (list(tmp_path.iterdir()), run(notes.read_script("own", folder))) == ([], "")
