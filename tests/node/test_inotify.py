"""Waiting for a change in a folder."""

import time
from pathlib import Path

from fabfile.node import inotify


def waited(watch: inotify.Watch, folder: Path, seconds: float) -> float:
    began = time.monotonic()
    watch.wait(str(folder), seconds)
    return time.monotonic() - began


def test_a_change_since_the_last_wait_ends_the_next_one_only(tmp_path: Path) -> None:
    watch = inotify.Watch(inotify.CREATED)
    watch.wait(str(tmp_path), 0)
    (tmp_path / "file").touch()
    assert waited(watch, tmp_path, 60) < 30
    assert waited(watch, tmp_path, 0.2) >= 0.2


def test_a_missing_folder_is_polled(tmp_path: Path) -> None:
    assert waited(inotify.Watch(inotify.CREATED), tmp_path / "missing", 60) < 30
