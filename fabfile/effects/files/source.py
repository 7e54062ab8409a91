"""The source of a program as a folder of this host: unpacked or downloaded if need be, and its entries."""

import hashlib
import os
import shutil
import stat
import tarfile
import zipfile
import zlib
from collections.abc import Callable, Iterator
from http.client import HTTPException
from pathlib import Path
from typing import IO
from urllib.request import urlopen

from pathspec import GitIgnoreSpec

from ...core.errors import Problem, UsageError
from ...core.releases.entries import Entry, as_problems, by_path, faults
from ...core.spec.service_checks import is_url
from . import archive
from .text import path_of, read_text, writing

IGNORE_FILE = ".deployignore"
# Left out at any depth: a history, and secrets.
ALWAYS_IGNORED = (".git", ".env")
_CHUNK = 1 << 20  # bytes
_TIMEOUT = 60  # seconds without a byte of a download


def as_folder(source: str, scratch: Path, progress: Callable[[int], None]) -> Path:
    """The folder of a source, below `scratch` unless it is one.  Raises UsageError.

    `progress` is called with the bytes that are downloaded so far.
    """
    if is_url(source):
        path = _download(source, scratch / "download", progress)
    else:
        path = path_of(source, "source", "the source")
    if path.is_dir():
        return path
    if not path.exists():
        raise UsageError(Problem("", "source", f"there is no folder or archive {source}"))

    folder = scratch / "unpacked"
    folder.mkdir()
    if zipfile.is_zipfile(path) and not tarfile.is_tarfile(path):
        _unpack_zip(source, path, folder)
    else:
        _unpack_tar(source, path, folder)

    # Most archives have their content in one folder, which is named after the version.
    top = list(folder.iterdir())
    if len(top) == 1 and top[0].is_dir() and top[0].name != "bin":
        return top[0]
    return folder


def scan(source: str, folder: Path) -> list[Entry]:
    """The entries of a folder that are not ignored, each folder before its content.  Raises UsageError."""
    ignore_file = folder / IGNORE_FILE
    patterns = read_text(str(ignore_file)).splitlines() if ignore_file.is_file() else []
    try:
        ignored = GitIgnoreSpec.from_lines(patterns)
    except ValueError as error:
        raise UsageError(
            Problem(str(ignore_file), "source", f"{error}. Its syntax is that of .gitignore")
        ) from error

    def walk(prefix: str) -> Iterator[Entry]:
        for name in sorted(os.listdir(folder / prefix)):
            entry = archive.entry_at(f"{folder}/{prefix}{name}", prefix + name)
            slash = "/" if entry.kind == "folder" else ""
            if name in ALWAYS_IGNORED or (patterns and ignored.match_file(entry.path + slash)):
                continue
            yield entry
            if slash:
                yield from walk(entry.path + slash)

    try:
        entries = list(walk(""))
    except OSError as error:
        raise UsageError(Problem("", "source", f"cannot read {error.filename}: {error.strerror}")) from error
    if not entries:
        raise UsageError(Problem("", "source", f"{source} has no files, apart from ignored ones"))
    texts = [f"{text}. To leave it out, name it in {IGNORE_FILE}" for text in faults(by_path(entries))]
    if texts:
        raise UsageError(as_problems(source, texts))
    return entries


def _download(source: str, path: Path, progress: Callable[[int], None]) -> Path:
    url, _, expected = source.partition("#sha256=")
    digest = hashlib.sha256()
    try:
        with urlopen(url, timeout=_TIMEOUT) as response, path.open("wb") as file:
            while chunk := response.read(8 * _CHUNK):
                digest.update(chunk)
                with writing(path):
                    file.write(chunk)
                progress(file.tell())
    except (OSError, HTTPException, ValueError) as error:
        reason = getattr(error, "reason", error)
        raise UsageError(Problem("", "source", f"cannot download {url}: {reason}")) from error
    if digest.hexdigest() != expected.lower():
        text = f"the checksum of {url} is {digest.hexdigest()}, not {expected}: check both"
        raise UsageError(Problem("", "source", text))
    return path


def _unpack_tar(source: str, path: Path, folder: Path) -> None:
    entries = archive.read(str(path), "Name a folder, a tar archive or a zip file")
    with tarfile.open(path, "r:*") as tar:
        members = tar.getmembers()
        _require_safe(source, entries, sum(member.size for member in members), folder)
        for entry, member in zip(entries, members, strict=True):
            if entry.kind == "hard link":
                content = tar.extractfile(member)
                entry = Entry(path=entry.path, kind="file", executable=entry.executable)
            else:
                content = tar.extractfile(member) if entry.kind == "file" else None
            _create(folder, entry, content)


def _unpack_zip(source: str, path: Path, folder: Path) -> None:
    try:
        with zipfile.ZipFile(path) as packed:
            members = packed.infolist()
            entries = [_zip_entry(packed, member) for member in members]
            _require_safe(source, entries, sum(member.file_size for member in members), folder)
            for entry, member in zip(entries, members, strict=True):
                _create(folder, entry, packed.open(member) if entry.kind == "file" else None)
    except (zipfile.BadZipFile, zlib.error, EOFError, RuntimeError) as error:
        raise UsageError(Problem("", "source", f"cannot unpack {source}: {error}")) from error


def _zip_entry(packed: zipfile.ZipFile, member: zipfile.ZipInfo) -> Entry:
    path = member.filename.removeprefix("./").rstrip("/")
    mode = member.external_attr >> 16
    if member.is_dir():
        return Entry(path=path, kind="folder")
    if stat.S_ISLNK(mode):
        return Entry(path=path, kind="link", target=packed.open(member).read(4096).decode(errors="replace"))
    return Entry(path=path, kind="file", executable=bool(mode & 0o111))


def _require_safe(source: str, entries: list[Entry], size: int, folder: Path) -> None:
    """Raise UsageError unless all entries stay in the folder, and fit there."""
    texts = list(faults(by_path(entries)))
    # A later entry would hide an earlier link from the check above.
    kinds: dict[str, str] = {}
    for entry in entries:
        if kinds.setdefault(entry.path, entry.kind) != entry.kind or "/./" in f"/{entry.path}/":
            texts.append(f"{entry.path!r} is ambiguous: pack the archive again")
    free = shutil.disk_usage(folder).free
    if 2 * size > free:
        texts.append(f"it needs {2 * size >> 20} MiB in {folder.parent}, but {free >> 20} MiB are free")
    if texts:
        raise UsageError(as_problems(source, texts))


def _create(folder: Path, entry: Entry, content: IO[bytes] | None) -> None:
    path = folder / entry.path
    if not path.parent.resolve().is_relative_to(folder.resolve()) and entry.path:
        raise UsageError(Problem("", "source", f"{entry.path!r} would be unpacked outside of its folder"))
    with writing(path):
        if entry.kind == "folder":
            path.mkdir(parents=True, exist_ok=True)
            return
        path.parent.mkdir(parents=True, exist_ok=True)
        path.unlink(missing_ok=True)
        if content is None:
            path.symlink_to(entry.target)
            return
        with path.open("xb") as file:
            shutil.copyfileobj(content, file, _CHUNK)
        path.chmod(0o755 if entry.executable else 0o644)
