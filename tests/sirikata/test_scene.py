"""A node knows how many objects an object host is about to load."""

from pathlib import Path

import pytest

from fabfile.node.sirikata import scene

from . import pack


@pytest.mark.parametrize(
    ("arguments", "size"),
    [
        (["--crashreport", "", "--object-factory=csv"], pack.OBJECTS),
        (["--object-factory-opts=--db=own.db"], 1),
        (["--object-factory-opts=--objects=3 --rate=10"], 3),
        (["--object-factory-opts=--db=missing.db"], None),
        (["--object-factory-opts=--search-paths=/srv"], None),
        (["--object-factory-opts=--objects=many"], None),
        (["--object-factory=cassandra"], None),
    ],
)
def test_the_objects_of_a_scene_are_counted_if_its_file_is_known(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, arguments: list[str], size: int | None
) -> None:
    build = pack.lay_out(tmp_path / "build")
    (tmp_path / "own.db").write_text('# a comment\nobjtype,pos_x\n"mesh",1\nlight,2\n#mesh,3\n')
    monkeypatch.chdir(tmp_path)
    assert scene.size(f"{build}/bin/cppoh", arguments) == size
