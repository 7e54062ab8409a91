"""From a source on this host, through its archives, to the folder that a node assembles."""

import io
import os
import re
import tarfile
import zipfile
from compression import zstd
from pathlib import Path

import pytest

from fabfile.core.errors import UsageError
from fabfile.core.spec.release import Content, Release
from fabfile.flows.releases import sources
from fabfile.flows.session import Session
from fabfile.library.previews import preview
from fabfile.node.releases import archives, tree
from fabfile.node.shared.releases import layout
from tests.builders import nodes, service, spec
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


def test_a_dry_run_finds_the_same_release_without_packing_it(session: Session, app: Path) -> None:
    foreseen: list[Content] = []
    preview(lambda: foreseen.append(sources.pack_source(scripted(spec(), nodes())[0], str(app), "web")))
    assert session.store.listings() == {}
    packed = sources.pack_source(session, str(app), "web")
    assert (foreseen[0].index, foreseen[0].bytes) == (packed.index, packed.bytes)


def test_a_dry_run_knows_the_files_of_a_release_that_another_home_has_packed(app: Path) -> None:
    packer = scripted(spec(), nodes())[0]
    content = sources.pack_source(packer, str(app), "web")
    packer.store.prune_archives([])
    saved = spec(releases=(Release(number=1, time="", status="current", service=service(), content=content),))

    foreseen = []
    preview(lambda: foreseen.append(sources.pack_source(scripted(saved, nodes())[0], str(app), "web")))
    assert foreseen == [content]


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
    release = assembled(
        session, sources.pack_source(session, str(app), "web"), tmp_path / "node", monkeypatch
    )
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
    first = sources.pack_source(session, str(app), "web")
    os.utime(app / "large")
    assert sources.pack_source(session, str(app), "web") == first

    (app / "twin").write_text("other")
    second = sources.pack_source(session, str(app), "web")
    [(_, size)] = set(second.archives) - set(first.archives)
    assert size < 1000
    assert (assembled(session, second, tmp_path / "node", monkeypatch) / "twin").read_text() == "other"

    (app / "large").unlink()
    assert set(first.archives).isdisjoint(sources.pack_source(session, str(app), "web").archives)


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
        sources.pack_source(session, str(tmp_path / name), "web").index
        for name in ("app", "app.tar.xz", "app.zip")
    }
    assert len(indexes) == 1


def paths_in(session: Session, source: Path, monkeypatch: pytest.MonkeyPatch) -> set[str]:
    release = assembled(
        session, sources.pack_source(session, str(source), "web"), source.parent / "node", monkeypatch
    )
    return {path.relative_to(release).as_posix() for path in release.rglob("*")}


def write_zip(path: Path, names: list[str], system: int = 3) -> Path:
    with zipfile.ZipFile(path, "w") as packed:
        for name in names:
            member = zipfile.ZipInfo(name)
            member.create_system = system
            packed.writestr(member, "")
    return path


def tar_of(*names: str) -> bytes:
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w") as tar:
        for name in names:
            tar.addfile(tarfile.TarInfo(name))
    return content.getvalue()


@pytest.mark.parametrize(
    ("names", "system", "paths"),
    [
        (["app/a", "__MACOSX/", "__MACOSX/._app", "__MACOSX/app/._a", ".DS_Store"], 3, {"a"}),
        (["app\\a", "app\\lib\\b", "app\\empty\\"], 0, {"a", "lib", "lib/b", "empty"}),
        (["a", "lib\\b"], 3, {"a", "lib", "lib/b"}),
        (["app/a\\x2db.mount"], 3, {"a\\x2db.mount"}),
    ],
    ids=["Finder", "PowerShell", "only backslashes", "a backslash in a name"],
)
def test_zip_files_of_other_systems_have_the_files_that_their_users_see(
    session: Session,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    names: list[str],
    system: int,
    paths: set[str],
) -> None:
    assert paths_in(session, write_zip(tmp_path / "app.zip", names, system), monkeypatch) == paths


@pytest.mark.parametrize(("stored", "name"), [("ü".encode(), "ü"), ("üß".encode("cp437"), "üß")])
def test_a_name_in_a_zip_file_is_read_in_its_encoding(
    session: Session, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, stored: bytes, name: str
) -> None:
    packed = write_zip(tmp_path / "app.zip", ["name-XX"])
    packed.write_bytes(packed.read_bytes().replace(b"name-XX", b"name-" + stored))
    assert paths_in(session, packed, monkeypatch) == {f"name-{name}"}


def test_backslashes_do_not_lead_out_of_the_folder(session: Session, tmp_path: Path) -> None:
    with pytest.raises(UsageError, match="outside of its folder"):
        sources.pack_source(session, str(write_zip(tmp_path / "app.zip", ["..\\a"], 0)), "web")


def test_a_tar_archive_of_macos_is_entered_also_with_zstandard(
    session: Session, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "app.tar.zst").write_bytes(zstd.compress(tar_of("./._app", "app/._a", "app/a")))
    assert paths_in(session, tmp_path / "app.tar.zst", monkeypatch) == {"a"}


@pytest.mark.parametrize(
    ("content", "problem"),
    [
        (zstd.compress(tar_of("a"))[:-3], "APP is not a tar archive, or is damaged"),
        (zstd.compress(b"text"), "APP is not a tar archive"),
        (b"7z\xbc\xaf\x27\x1c", "APP is a 7z archive. Name a folder"),
    ],
    ids=["cut", "no tar", "7z"],
)
def test_a_file_that_cannot_be_unpacked_is_called_what_it_is(
    session: Session, tmp_path: Path, content: bytes, problem: str
) -> None:
    (tmp_path / "app").write_bytes(content)
    with pytest.raises(UsageError, match=re.escape(problem.replace("APP", str(tmp_path / "app")))):
        sources.pack_source(session, str(tmp_path / "app"), "web")


def refusal_of(folder: Path) -> str:
    try:
        sources.pack_source(scripted(spec(), nodes())[0], str(folder), "web")
    except UsageError as error:
        return str(error)
    return ""


def test_likely_secrets_and_databases_are_refused_until_the_ignore_file_decides(app: Path) -> None:
    for name in (".env.example", "cacert.pem", "schema.sql", ".npmrc", "dump.sql", "sub/dev.sqlite3"):
        (app / name).touch()
    refusal = refusal_of(app)
    assert refusal.startswith(".npmrc, dump.sql, sub/dev.sqlite3 may hold secrets or a database")
    assert ".gitignore" not in refusal

    (app / ".deployignore").write_text(".npmrc\ndump.sql\n!dev.sqlite3\n")
    assert refusal_of(app) == ""


@pytest.mark.parametrize(("place", "pattern"), [("..", "/app/sub/"), (".", "*.sqlite3"), ("sub", "/dev.*")])
def test_the_refusal_says_which_of_them_git_ignores(app: Path, place: str, pattern: str) -> None:
    (app / ".git").rename(app.parent / ".git")
    (app / place / ".gitignore").write_text(pattern)
    for name in ("id_rsa", "sub/dev.sqlite3"):
        (app / name).touch()
    assert ".gitignore excludes sub/dev.sqlite3, but only .deployignore counts" in refusal_of(app)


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
        sources.pack_source(session, str(tmp_path / "bad.tar"), "web")
    (tmp_path / "node/folder").mkdir(parents=True)
    with pytest.raises(archives.Rejected):
        archives.unpack(str(tmp_path / "bad.tar"), str(tmp_path / "node/folder"))
    assert list(tmp_path.rglob("escaped")) == []


def test_every_problem_of_a_folder_is_named_with_the_way_out(session: Session, app: Path) -> None:
    (app / "python").symlink_to("/usr/bin/python3")
    os.mkfifo(app / "pipe")
    with pytest.raises(UsageError) as raised:
        sources.pack_source(session, str(app), "web")
    assert [".deployignore" in problem for problem in raised.value.problems] == [True, True]
