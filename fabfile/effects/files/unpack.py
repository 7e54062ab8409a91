"""Unpack a tar archive or a zip file of a user, as the programs of Linux, macOS and Windows make them."""

import lzma
import shutil
import stat
import tarfile
import zipfile
import zlib
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import IO

from ...core.errors import Problem, UsageError
from ...core.files.tally import Tally
from ...core.releases.entries import Entry, as_problems, by_path, faults
from . import archive
from .text import writing

_CHUNK = 1 << 20  # bytes
_REMEDY = "Name a folder, a tar archive or a zip file"
# APPNOTE.TXT of the zip format, 4.4.2 and 4.4.4.
_MADE_ON_UNIX = 3
_HAS_UTF8_NAME = 1 << 11


def unpack(source: str, path: Path, scratch: Path) -> Path:
    """The folder with the content of an archive, below `scratch`; `source` is what messages call it.

    Raises UsageError.
    """
    folder = scratch / "unpacked"
    folder.mkdir()
    if zipfile.is_zipfile(path) and not tarfile.is_tarfile(path):
        _unpack_zip(source, path, folder)
    else:
        _unpack_tar(source, path, folder)

    # Most archives have their content in one folder, which is named after the version.
    top = [item for item in folder.iterdir() if item.name != ".DS_Store"]
    if len(top) == 1 and top[0].is_dir() and top[0].name != "bin":
        return top[0]
    return folder


def _unpack_tar(source: str, path: Path, folder: Path) -> None:
    entries = archive.read(str(path), _REMEDY, name=source, is_for_nodes=False)
    _require_safe(source, entries, folder)
    unpacked = set()
    with tarfile.open(path, "r:*") as tar:
        for entry, member in zip(entries, tar.getmembers(), strict=True):
            is_repeated = entry.kind == "hard link" and entry.target in unpacked
            if entry.kind == "hard link":
                entry = replace(entry, kind="file")
            if is_repeated:
                # tarfile would decompress the archive from its start for each hard link.
                with (folder / entry.target).open("rb") as content:
                    _create(folder, entry, content)
            else:
                _create(folder, entry, tar.extractfile(member) if entry.kind == "file" else None)
            if entry.kind == "file" and not _is_of_macos(entry.path):
                unpacked.add(entry.path)


def _unpack_zip(source: str, path: Path, folder: Path) -> None:
    try:
        with zipfile.ZipFile(path) as packed:
            members = packed.infolist()
            has_slashes = any("/" in member.filename for member in members)
            entries = [_zip_entry(packed, member, _zip_name(member, has_slashes)) for member in members]
            _require_safe(source, entries, folder)
            for entry, member in zip(entries, members, strict=True):
                _create(folder, entry, packed.open(member) if entry.kind == "file" else None)
    except (zipfile.BadZipFile, zlib.error, lzma.LZMAError, EOFError, RuntimeError) as error:
        raise UsageError(Problem("", "source", f"cannot unpack {source}: {error}")) from error


def _zip_name(member: zipfile.ZipInfo, has_slashes: bool) -> str:
    """The name of a member, with slashes.  `has_slashes`: any name in its archive has one."""
    name = member.filename
    if not member.flag_bits & _HAS_UTF8_NAME:
        # macOS writes UTF-8 without saying so.
        with suppress(UnicodeError):
            name = name.encode("cp437").decode()
    # PowerShell writes backslashes, which on Unix may be part of a name.
    if member.create_system != _MADE_ON_UNIX or not has_slashes:
        name = name.replace("\\", "/")
    return name


def _zip_entry(packed: zipfile.ZipFile, member: zipfile.ZipInfo, name: str) -> Entry:
    mode = member.external_attr >> 16
    entry = Entry(path=name.removeprefix("./").rstrip("/"), kind="folder")
    if name.endswith("/"):
        return entry
    if stat.S_ISLNK(mode):
        return replace(entry, kind="link", target=packed.open(member).read(4096).decode(errors="replace"))
    return replace(entry, kind="file", executable=bool(mode & 0o111), size=member.file_size)


def _is_of_macos(path: str) -> bool:
    """Whether a path holds the extended attributes of another file (AppleDouble, RFC 1740)."""
    parts = path.split("/")
    return "__MACOSX" in parts or parts[-1].startswith("._")


def _require_safe(source: str, entries: list[Entry], folder: Path) -> None:
    """Raise UsageError unless all entries stay in the folder, and fit there."""
    tally = Tally(source, "source", "Pack fewer files")
    sizes: dict[str, int] = {}
    for entry in entries:
        sizes[entry.path] = sizes.get(entry.target, 0) if entry.kind == "hard link" else entry.size
        tally.add(entry.path, sizes[entry.path])

    texts = list(faults(by_path(entries)))
    # A later entry would hide an earlier link from the check above.
    kinds: dict[str, str] = {}
    for entry in entries:
        if kinds.setdefault(entry.path, entry.kind) != entry.kind or "/./" in f"/{entry.path}/":
            texts.append(f"{entry.path!r} is ambiguous: pack the archive again")
    free = shutil.disk_usage(folder).free
    if 2 * tally.bytes > free:
        texts.append(
            f"it needs {2 * tally.bytes >> 20} MiB in {folder.parent}, but {free >> 20} MiB are free"
        )
    if texts:
        raise UsageError(as_problems(source, texts))


def _create(folder: Path, entry: Entry, content: IO[bytes] | None) -> None:
    if _is_of_macos(entry.path):
        return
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
