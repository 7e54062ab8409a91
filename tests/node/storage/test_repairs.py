"""What is kept of a folder that a replica has under a second name."""

from pathlib import Path

import pytest

from fabfile.node.shared.volumes import layout
from fabfile.node.volumes import views
from fabfile.node.volumes.differences import Difference
from fabfile.node.volumes.repairs import Repairs


@pytest.mark.parametrize(
    ("name", "content", "is_kept"),
    [("file", "right", False), ("file", "", False), ("file", "other", True), ("own", "", True)],
)
def test_a_twin_is_kept_only_if_it_has_something_of_its_own(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str, content: str, is_kept: bool
) -> None:
    for path, text in {"0/original/deep/file": "right", f"1/twin/deep/{name}": content}.items():
        (tmp_path / path).parent.mkdir(parents=True)
        (tmp_path / path).write_text(text)
    monkeypatch.setattr(layout, "ASIDE", str(tmp_path / "aside"))
    monkeypatch.setattr(views, "place", lambda replica, path: str(tmp_path / str(replica) / path))
    # In GlusterFS, a file has the same inode in all replicas.
    of = views.Entry.of
    monkeypatch.setattr(views.Entry, "of", lambda status: of(status)._replace(identity=status.st_mode))
    difference = Difference("twin", {replica: views.entry(replica, "twin") for replica in range(3)})

    Repairs(["node0", "node1", "node2"]).repair(difference, [0, 2], aliases=["original"])

    assert not (tmp_path / "1/twin").exists()
    kept = [file.read_text() for file in tmp_path.glob(f"aside/*-node1/twin/deep/{name}")]
    assert kept == ([content] if is_kept else [])
