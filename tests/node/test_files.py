"""Files that the programs of nodes write."""

from pathlib import Path

import pytest

from fabfile.node import files


def test_a_file_is_replaced_only_if_it_differs(tmp_path: Path) -> None:
    path = tmp_path / "key"
    assert files.replace(str(path), b"", 0o400)
    assert not files.replace(str(path), b"", 0o400)
    assert files.replace(str(path), b"new", 0o400)
    assert path.read_bytes() == b"new"
    assert path.stat().st_mode & 0o777 == 0o400


def test_a_failed_replacement_leaves_no_temporary_file(tmp_path: Path) -> None:
    folder = tmp_path / "folder"
    folder.mkdir()
    with pytest.raises(IsADirectoryError):
        files.replace(str(folder), b"text")
    assert list(tmp_path.iterdir()) == [folder]
