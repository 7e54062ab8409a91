"""From a source on this host, through its archives, to the folder that a node assembles."""

import io
import os
import tarfile
import zipfile
from pathlib import Path

import pytest

from fabfile.core.errors import UsageError
from fabfile.core.spec.release import Content
from fabfile.flows.releases import sources
from fabfile.flows.session import Session
from sirikata_node.releases import archives, layout, tree
from tests.builders import nodes, spec
from tests.flows.scripted import scripted


@pytest.fixture
def session() -> Session:
    return scripted(spec(), nodes())[0]


@pytest.fixture
def app(tmp_path: Path) -> Path:
    files = {
        "bin/serve": "#!/bin/sh",
        "ümlaut and space": "same",
        "twin": "same",
        "large": "x" * 100_000,
        ".git/HEAD": "",
        "sub/.env": "KEY=1",
        "sub/debug.log": "",
        "keep.log": "",
        ".deployignore": "*.log\r\n!keep.log\r\n",
    }
    for name, text in files.items():
        (tmp_path / "app" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "app" / name).write_text(text)
    (tmp_path / "app/bin/serve").chmod(0o700)
    (tmp_path / "app/serve").symlink_to("bin/serve")
    return tmp_path / "app"


def assembled(session: Session, content: Content, root: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(layout, "ROOT", str(root))
    for sha256, _ in content.archives:
        os.makedirs(layout.archive_folder(sha256))
        archives.unpack(str(session.store.archive(sha256)), layout.archive_folder(sha256))
    release = {"index": content.index, "archives": dict(content.archives), "build": ""}
    tree.assemble(release, str(root / "release"))
    return root / "release"


def test_a_node_gets_the_files_that_are_not_ignored(
    session: Session, app: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    release = assembled(session, sources.read(session, str(app), "web"), tmp_path / "node", monkeypatch)
    paths = {path.relative_to(release).as_posix() for path in release.rglob("*")}
    assert paths == {
        ".deployignore",
        "bin",
        "bin/serve",
        "keep.log",
        "large",
        "serve",
        "sub",
        "twin",
        "ümlaut and space",
    }
    assert (release / "serve").readlink() == Path("bin/serve")
    assert [(release / name).stat().st_mode & 0o777 for name in ("serve", "twin")] == [0o755, 0o644]


def test_a_change_needs_an_archive_of_its_own_size(
    session: Session, app: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    first = sources.read(session, str(app), "web")
    os.utime(app / "large")
    assert sources.read(session, str(app), "web") == first

    (app / "twin").write_text("other")
    second = sources.read(session, str(app), "web")
    [(_, size)] = set(second.archives) - set(first.archives)
    assert size < 1000
    assert (assembled(session, second, tmp_path / "node", monkeypatch) / "twin").read_text() == "other"

    (app / "large").unlink()
    assert set(first.archives).isdisjoint(sources.read(session, str(app), "web").archives)


def test_a_tar_archive_and_a_zip_file_are_the_same_release_as_their_folder(
    session: Session, app: Path, tmp_path: Path
) -> None:
    (app / "serve").unlink()
    with tarfile.open(tmp_path / "app.tar.xz", "w:xz") as tar:
        tar.add(app, "./app-1.0")
    with zipfile.ZipFile(tmp_path / "app.zip", "w") as packed:
        for path in app.rglob("*"):
            packed.write(path, path.relative_to(app))
    indexes = {
        sources.read(session, str(tmp_path / name), "web").index for name in ("app", "app.tar.xz", "app.zip")
    }
    assert len(indexes) == 1


ESCAPES = {
    "parent": [("../escaped", None)],
    "absolute": [("TMP/escaped", None)],
    "link": [("up", "../.."), ("up/escaped", None)],
    "absolute link": [("out", "TMP"), ("out/escaped", None)],
    "hidden link": [("out", "TMP"), ("out/escaped", None), ("out", None)],
    "chain of links": [("a/b", ".."), ("c", "a/b/.."), ("c/escaped", None)],
}


@pytest.mark.parametrize("members", ESCAPES.values(), ids=ESCAPES)
def test_an_archive_that_leaves_its_folder_is_refused_here_and_on_nodes(
    session: Session, tmp_path: Path, members: list[tuple[str, str | None]]
) -> None:
    with tarfile.open(tmp_path / "bad.tar", "w") as tar:
        for name, target in members:
            member = tarfile.TarInfo(name.replace("TMP", str(tmp_path)))
            if target:
                member.type = tarfile.SYMTYPE
                member.linkname = target.replace("TMP", str(tmp_path))
            tar.addfile(member, io.BytesIO())

    with pytest.raises(UsageError):
        sources.read(session, str(tmp_path / "bad.tar"), "web")
    (tmp_path / "node/folder").mkdir(parents=True)
    with pytest.raises(archives.Rejected):
        archives.unpack(str(tmp_path / "bad.tar"), str(tmp_path / "node/folder"))
    assert list(tmp_path.rglob("escaped")) == []


def test_every_problem_of_a_folder_is_named_with_the_way_out(session: Session, app: Path) -> None:
    (app / "python").symlink_to("/usr/bin/python3")
    os.mkfifo(app / "pipe")
    with pytest.raises(UsageError) as raised:
        sources.read(session, str(app), "web")
    assert [".deployignore" in problem for problem in raised.value.problems] == [True, True]
