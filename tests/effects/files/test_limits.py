"""Folders, archives and ignore files beyond their limits are refused, and those within them are quick."""

import io
import os
import tarfile
import time
import zipfile
from collections.abc import Callable
from pathlib import Path

import pytest

from fabfile.core.clusterfile import dotenv, variables
from fabfile.core.errors import UsageError
from fabfile.core.files import ignore, tally, yaml
from fabfile.effects.files import archive, context, image_archive, source, tree
from fabfile.effects.files.unpack import unpack


def packed(path: Path, *members: tarfile.TarInfo) -> Path:
    with tarfile.open(path, "w:gz" if path.suffix == ".gz" else "w") as tar:
        for member in members:
            tar.addfile(member, io.BytesIO(os.urandom(member.size)))
    return path


def member(name: str, size: int = 0) -> tarfile.TarInfo:
    info = tarfile.TarInfo(name)
    info.size = size
    return info


def as_tar(folder: Path) -> object:
    with tarfile.open(folder.with_suffix(".tar"), "w") as tar:
        for parent, _, names in folder.walk():
            for name in names:
                tar.add(parent / name, (parent / name).relative_to(folder))
    return unpack("app.tar", folder.with_suffix(".tar"), folder.parent)


def as_zip(folder: Path) -> object:
    with zipfile.ZipFile(folder.with_suffix(".zip"), "w") as zipped:
        for parent, _, names in folder.walk():
            for name in names:
                zipped.write(parent / name, (parent / name).relative_to(folder))
    return unpack("app.zip", folder.with_suffix(".zip"), folder.parent)


type Reader = Callable[[Path], object]
RELEASES: list[Reader] = [
    lambda folder: source.scan("app", folder),
    lambda folder: context.scan(folder, "Dockerfile"),
    as_tar,
    as_zip,
]
READERS: list[Reader] = [*RELEASES, lambda folder: tree.look(str(folder), "source")]


@pytest.fixture
def app(tmp_path: Path) -> Path:
    (tmp_path / "app").mkdir()
    (tmp_path / "app/Dockerfile").write_text("FROM scratch\n")
    return tmp_path / "app"


def nest(folder: Path, depth: int) -> None:
    for _ in range(depth):
        folder /= "d"
        folder.mkdir()
    (folder / "file").touch()


@pytest.mark.parametrize("read", READERS)
def test_a_hundred_nested_folders_are_read(app: Path, read: Reader) -> None:
    nest(app, 100)
    assert read(app)


@pytest.mark.parametrize("read", READERS)
def test_more_are_refused(app: Path, read: Reader) -> None:
    nest(app, 1200)
    with pytest.raises(UsageError, match="exceeds the limit of 100 nested folders, in d"):
        read(app)


def test_ignored_folders_do_not_count(app: Path) -> None:
    nest(app, 1200)
    (app / ".deployignore").write_text("d\n")
    (app / ".dockerignore").write_text("d\n!other\n")
    assert len(source.scan("app", app)) == len(context.scan(app, "Dockerfile")) == 3


@pytest.mark.parametrize("read", READERS)
def test_too_many_files_are_refused(app: Path, read: Reader, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(tally, "MOST_ENTRIES", 3)
    for name in "abc":
        (app / name).touch()
    with pytest.raises(UsageError, match="exceeds the limit of 3 files and folders"):
        read(app)


@pytest.mark.parametrize("read", RELEASES[:2])
def test_too_many_bytes_are_refused_before_they_are_read(app: Path, read: Reader) -> None:
    (app / "disk.img").touch()
    os.truncate(app / "disk.img", 101 << 30)
    with pytest.raises(UsageError, match=r"exceeds the limit of 100 GiB, in disk\.img"):
        read(app)


def test_an_archive_is_refused_by_the_size_that_it_announces(tmp_path: Path) -> None:
    (tmp_path / "big.tar").write_bytes(member("big", 101 << 30).tobuf(tarfile.GNU_FORMAT))
    with pytest.raises(UsageError, match="100 GiB"):
        archive.read(str(tmp_path / "big.tar"))
    with pytest.raises(UsageError, match="100 GiB"):
        image_archive.require_image(tmp_path / "big.tar", "web")


def test_hard_links_do_not_decompress_an_archive_again(tmp_path: Path) -> None:
    members = [member("large", 8 << 20)]
    for number in range(500):
        link = member(f"link{number}")
        link.type, link.linkname = tarfile.LNKTYPE, f"file{number}"
        members += [member(f"file{number}", 20_000), link]
    path = packed(tmp_path / "app.tar.gz", members[0], *members[1::2], *members[:1:-2])

    began = time.process_time()
    folder = unpack("app", path, tmp_path)
    assert time.process_time() - began < 3
    assert (folder / "link7").read_bytes() == (folder / "file7").read_bytes() != b""


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        (b"<!DOCTYPE html><title>Sign in</title>", "a web page"),
        (b"version https://git-lfs.github.com/spec/v1\n", "a pointer of Git LFS"),
        (b"", "damaged, or no tar archive"),
        (member("manifest.json").tobuf() + member("layer.tar", 9000).tobuf(), "damaged"),
        (member("etc/passwd").tobuf() + bytes(1024), "a tar archive without an image"),
    ],
    ids=["page", "pointer", "empty", "cut off", "exported container"],
)
def test_a_file_that_is_no_image_is_named_as_what_it_is(tmp_path: Path, content: bytes, cause: str) -> None:
    (tmp_path / "web.tar").write_bytes(content)
    with pytest.raises(UsageError, match=f"not an image archive: it is {cause}"):
        image_archive.require_image(tmp_path / "web.tar", "web")


@pytest.mark.parametrize(
    ("pattern", "path"),
    [
        ("*a" * 30 + "*b", "a" * 250),
        ("**/a/" * 30 + "b", "a/" * 99 + "a"),
        ("**/*a*a*/" * 20 + "b", "aaaa/" * 99 + "a"),
    ],
    ids=["stars", "folders", "both"],
)
def test_a_pattern_with_many_stars_is_quick(pattern: str, path: str) -> None:
    rules, _ = ignore.parse(pattern)
    began = time.process_time()
    assert ignore.deciding(rules, path, is_folder=False) is None
    assert ignore.deciding(rules, f"{path[:-1]}b", is_folder=False)
    assert time.process_time() - began < 0.5


@pytest.mark.parametrize("name", [".deployignore", ".dockerignore"])
@pytest.mark.parametrize(
    ("text", "cause"),
    [("a\n" * 2001, "the limit is 2,000"), ("a" * 1001, ":1: .*1,000")],
    ids=["many", "long"],
)
def test_an_ignore_file_has_limits(app: Path, name: str, text: str, cause: str) -> None:
    (app / name).write_text(text)
    with pytest.raises(UsageError, match=cause):
        RELEASES[name == ".dockerignore"](app)


def test_variables_cannot_multiply_a_file() -> None:
    large = "x" * (1 << 20)
    with pytest.raises(UsageError, match=r"\.env:5: .*4 MiB"):
        dotenv.parse(".env", "A=$LARGE\n" * 1000, {"LARGE": large})
    errors = variables.substitute(yaml.load("- $LARGE\n" * 1000), lambda name: large)
    assert errors == [(5, variables.TOO_LARGE)]
