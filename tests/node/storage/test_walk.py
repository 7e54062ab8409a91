"""A comparison whose folder begins to heal while it is compared.

The replicas are plain folders, since GlusterFS cannot be made to mark a folder at such a moment.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from fabfile.node.volumes import views
from fabfile.node.volumes.differences import Difference
from fabfile.node.volumes.repairs import Repairs
from fabfile.node.volumes.walk import Walk


@dataclass
class Removals(Repairs):
    removed: list[str] = field(default_factory=list)

    def repair(self, difference: Difference, winners: Sequence[int], aliases: Collection[str]) -> None:
        [loser] = difference.entries.keys() - winners
        Path(views.place(loser, difference.path)).unlink()
        self.removed.append(difference.path)


@pytest.mark.parametrize(("marked_looks", "removed", "unhealed"), [(1, ["surplus"], set()), (99, [], {""})])
def test_a_difference_is_not_forgotten_because_its_folder_heals(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, marked_looks: int, removed: list[str], unhealed: set[str]
) -> None:
    for replica in "012":
        (tmp_path / replica).mkdir()
    (tmp_path / "1/surplus").touch()
    monkeypatch.setattr(views, "place", lambda replica, path: str(tmp_path / str(replica) / path))
    # In GlusterFS, a folder has the same inode in all replicas.
    folder = views.Entry.of(tmp_path.stat())
    entry = views.entry
    monkeypatch.setattr(views, "entry", lambda replica, path: entry(replica, path) if path else folder)
    monkeypatch.setattr(views, "CACHED", 0)
    monkeypatch.setattr("fabfile.node.volumes.walk._STEADY", 0)
    # The folder is whole when it is entered.
    marks = iter([False, *[True] * marked_looks])
    monkeypatch.setattr(Walk, "_lacks_entries", lambda _walk, _folder: next(marks, False))
    repairs = Removals(["node0", "node1", "node2"])
    walk = Walk(range(3), repairs, lambda _path, _entry: False)

    walk.run("")

    assert (repairs.removed, walk.unhealed) == (removed, unhealed)
