"""The scripts that save and restore the data of a service, and the check of their archive."""

import shutil
import subprocess
import tarfile
from pathlib import Path

import pytest

from fabfile.core.templates import script
from fabfile.effects.files.saved import damage


def run(name: str, path: Path, stdin: bytes = b"") -> subprocess.CompletedProcess[bytes]:
    names = [name, "data-place"] if name == "data-restore" else [name]
    text = script(*(f"services/{part}.sh" for part in names), path=str(path))
    return subprocess.run(["sh", "-c", text], input=stdin, capture_output=True, timeout=60)


@pytest.fixture
def link(tmp_path: Path) -> Path:
    """A link to a folder with a file and a link to that."""
    (tmp_path / "disk").mkdir(mode=0o710)
    (tmp_path / "disk/page").write_text("kept")
    (tmp_path / "disk/latest").symlink_to("page")
    (tmp_path / "data").symlink_to(tmp_path / "disk")
    return tmp_path / "data"


@pytest.mark.parametrize("link_survives", [False, True])
def test_the_content_behind_a_link_comes_back(link: Path, link_survives: bool) -> None:
    mode = link.stat().st_mode
    saved = run("data-save", link).stdout
    (link / "page").write_text("changed")
    if not link_survives:
        shutil.rmtree(link.resolve())
        link.unlink()
    assert run("data-restore", link, saved).returncode == 0
    assert (link / "page").read_text() == "kept"
    assert (link / "latest").is_symlink()
    assert (link.is_symlink(), link.stat().st_mode) == (link_survives, mode)


def test_a_file_and_a_broken_link_are_not_taken_for_an_empty_folder(link: Path) -> None:
    (link / "broken").symlink_to("nowhere")
    for name, reason in {"page": b"is not a folder", "broken": b"is a link to nowhere"}.items():
        assert reason in run("data-folder", link / name).stderr
        assert run("data-save", link / name).returncode != 0


def test_a_link_to_a_folder_outside_is_reported(link: Path) -> None:
    (link / "inside").symlink_to(".")
    (link / "outside").symlink_to("/usr")
    said = run("data-folder", link).stdout.decode()
    assert said == f"{link}/outside links to /usr, whose content is not saved\n"


@pytest.mark.parametrize("name", ["data", "missing"])
def test_only_a_whole_archive_passes_the_check(link: Path, name: str) -> None:
    whole = run("data-save", link.with_name(name)).stdout
    archive = link.with_name("archive")
    for length in (0, len(whole) // 2, len(whole) - 1, len(whole)):
        archive.write_bytes(whole[:length])
        assert bool(damage(archive)) == (length < len(whole))


def test_an_archive_of_only_the_link_is_damaged_and_replaces_nothing(link: Path) -> None:
    archive = link.with_name("archive")
    with tarfile.open(archive, "w:gz") as entries:
        entries.add(link)
    assert damage(archive) == "it holds no folder"
    run("data-restore", link, archive.read_bytes())
    assert (link / "page").read_text() == "kept"


def test_other_files_in_the_folder_are_moved_aside_and_named(link: Path) -> None:
    saved = run("data-save", link).stdout
    (link / "new").write_text("written later")
    moved_to = Path(run("data-restore", link, saved).stdout.decode().strip())
    assert (moved_to / "new").read_text() == "written later"
    assert sorted(path.name for path in link.iterdir()) == ["latest", "page"]


@pytest.mark.parametrize("is_new", [False, True])
def test_the_same_files_and_empty_folders_are_not_moved_aside(link: Path, is_new: bool) -> None:
    saved = run("data-save", link).stdout
    if is_new:
        shutil.rmtree(link.resolve())
        (link.resolve() / "lost+found").mkdir(parents=True)
    done = run("data-restore", link, saved)
    assert (done.returncode, done.stdout) == (0, b"")
    assert sorted(path.name for path in link.parent.iterdir()) == ["data", "disk"]
    assert (link / "page").read_text() == "kept"
