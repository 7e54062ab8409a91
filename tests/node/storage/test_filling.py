"""New replicas count as complete only if a comparison has seen all their files, whatever moves meanwhile.

The replicas are plain folders, which change between any two requests.
"""

import os
import random
from collections.abc import Callable
from dataclasses import dataclass, field
from itertools import count
from pathlib import Path
from typing import Any

import pytest

from fabfile.node.volumes import compare, views
from fabfile.node.volumes.repairs import Repairs
from fabfile.node.volumes.walk import Walk

SKIPPED = "top/middle/deep/skipped"


@dataclass
class Volume:
    """`identities` has one number for the three inodes of a file.  `disturb` runs before each request."""

    folder: Path
    identities: dict[int, int] = field(default_factory=dict)
    completed: list[int] = field(default_factory=list)
    disturb: Callable[[], None] = lambda: None

    def place(self, replica: int, path: str) -> str:
        self.disturb()
        return str(self.folder / str(replica) / path)

    def create(self, path: str, make: Callable[[Path], None], replicas: str = "012") -> None:
        identity = max(self.identities.values(), default=0) + 1
        for replica in replicas:
            make(self.folder / replica / path)
            self.identities[(self.folder / replica / path).stat().st_ino] = identity

    def doubts(self) -> list[str]:
        walk = Walk(range(3), Repairs(["a", "b", "c"]), lambda _path, _entry: False, incomplete=[1, 2])
        walk.run("")
        return [*compare._finish_filling(walk), *walk.disputed]


@pytest.fixture
def volume(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Volume:
    made = Volume(tmp_path)
    for path in ("", "top", "top/middle", "top/middle/deep"):
        made.create(path, Path.mkdir)

    def entry(status: os.stat_result) -> views.Entry:
        return views.Entry(made.identities[status.st_ino], status.st_mode, 0, 0, 0)

    def marks(replica: int, path: str, _name: str) -> views.Changes:
        os.lstat(made.place(replica, path))
        return views.Changes()

    def repair(repairs: Repairs, difference: Any, _winners: object, _aliases: object) -> None:
        repairs.paths.setdefault("b", []).append(difference.path)

    monkeypatch.setattr(views.Entry, "of", entry)
    monkeypatch.setattr(views, "place", made.place)
    monkeypatch.setattr(views, "marks", marks)
    monkeypatch.setattr(views, "declare_complete", made.completed.append)
    monkeypatch.setattr(views, "CACHED", 0)
    monkeypatch.setattr(Repairs, "repair", repair)
    monkeypatch.setattr(Repairs, "finish_renames", lambda *_: set())
    monkeypatch.setattr("fabfile.node.volumes.walk._STEADY", 0)
    return made


@pytest.mark.parametrize("rate", [0.1, 0.4])
def test_a_rename_does_not_hide_a_skipped_file(volume: Volume, rate: float) -> None:
    volume.create(SKIPPED, Path.touch, replicas="0")
    chance = random.Random(0)
    names = ["top", "renamed"]

    def rename() -> None:
        if chance.random() < rate:
            for replica in volume.folder.iterdir():
                (replica / names[0]).rename(replica / names[1])
            names.reverse()

    volume.disturb = rename
    clean_verdicts = sum(not volume.doubts() for _ in range(40))
    assert (clean_verdicts, volume.completed) == (0, [])


@pytest.mark.parametrize(("make", "remove"), [(Path.touch, Path.unlink), (Path.mkdir, Path.rmdir)])
def test_temporary_files_and_folders_do_not_keep_replicas_incomplete(
    volume: Volume, make: Callable[[Path], None], remove: Callable[[Path], None]
) -> None:
    numbers = count()

    def replace_temporary() -> None:
        for path in list(volume.folder.glob("*/top/temporary*")):
            remove(path)
        volume.create(f"top/temporary{next(numbers)}", make)

    volume.disturb = replace_temporary
    assert (volume.doubts(), volume.completed) == ([], [1, 2])


@dataclass
class Clock:
    """Each sleep takes a second, in which the change of that second happens."""

    changes: dict[int, Callable[[], None]]
    now: int = 0

    def monotonic(self) -> float:
        return self.now

    def sleep(self, _seconds: float) -> None:
        self.now += 1
        self.changes.pop(self.now, lambda: None)()


def test_two_renames_that_are_met_on_their_way_are_no_lasting_difference(
    volume: Volume, monkeypatch: pytest.MonkeyPatch
) -> None:
    def rename(old: str, new: str, replicas: str) -> None:
        for replica in replicas:
            (volume.folder / replica / old).rename(volume.folder / replica / new)

    # This keeps the walk going, until the move of its folder makes the walk list the top again.
    volume.create("other", Path.mkdir)
    volume.create("other/surplus", Path.touch, replicas="0")
    rename("top", "renamed", "1")
    clock = Clock(
        {
            1: lambda: rename("top", "renamed", "02"),
            2: lambda: rename("renamed", "top", "012"),
            4: lambda: rename("other", "moved", "012"),
            5: lambda: rename("top", "renamed", "1"),
            6: lambda: rename("top", "renamed", "02"),
            7: (volume.folder / "0/moved/surplus").unlink,
        }
    )
    monkeypatch.setattr("fabfile.node.volumes.walk.time", clock)
    monkeypatch.setattr("fabfile.node.volumes.walk._STEADY", 5)
    walk = Walk(range(3), Repairs(["a", "b", "c"]), lambda _path, _entry: False)

    walk.run("")

    assert (walk.repairs.paths, walk.disputed, clock.changes) == ({}, {}, {})
