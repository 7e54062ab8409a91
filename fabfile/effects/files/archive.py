"""Archives on this machine: write, read and send them, with reproducible bytes and checksums."""

import bz2
import hashlib
import lzma
import os
import stat
import tarfile
import zlib
from collections.abc import Callable, Sequence
from compression import zstd
from contextlib import closing, suppress
from pathlib import Path

from ...core.errors import Problem, UsageError, named
from ...core.files.tally import Tally
from ...core.files.transfer import checksum_line
from ...core.releases.entries import Entry, Kind
from .text import expanded, path_of, writing
from .tree import HashedFile, add, below

_CHUNK = 1 << 20  # bytes
_KINDS = {
    stat.S_IFCHR: "a device",
    stat.S_IFBLK: "a device",
    stat.S_IFIFO: "a pipe",
    stat.S_IFSOCK: "a socket",
}
# What tarfile raises for a damaged archive.
DAMAGE = (OSError, tarfile.TarError, EOFError, zlib.error, lzma.LZMAError, zstd.ZstdError, ValueError)
# What a file is that tarfile cannot read, by its first bytes.
_FOREIGN = {
    b"\x04\x22\x4d\x18": "compressed with LZ4",
    b"7z\xbc\xaf": "a 7z archive",
    b"Rar!": "a RAR archive",
    b"<!DOCTYPE": "a web page",
    b"<!doctype": "a web page",
    b"<html": "a web page",
    b"version https://": "a pointer of Git LFS",
}


def scan(folder: str, names: Sequence[str]) -> list[Entry]:
    """The entries of these names in a folder, and below them, by path.  Raises UsageError."""
    top = path_of(folder, "folder", "the folder")
    if not top.is_dir():
        text = f"{folder} is not a folder" if top.exists() else f"there is no folder {folder}"
        raise _wrong("folder", text)
    found = []
    try:
        there = [top / name for name in names if os.path.lexists(top / name)]
        for path in (path for each in there for path in (each, *below(each))):
            entry = entry_at(str(path), path.relative_to(top).as_posix())
            if entry.kind == "file" and not os.access(path, os.R_OK):
                raise _wrong("folder", f"cannot read {path}: Permission denied")
            found.append(entry)
    except OSError as error:
        raise _wrong("folder", f"cannot read {error.filename}: {error.strerror}") from error
    return sorted(found, key=lambda entry: os.fsencode(entry.path))


def entry_at(path: str, name: str) -> Entry:
    """What is at a path of this host, as an entry of that name.  Raises OSError."""
    status = os.lstat(path)
    mode = status.st_mode
    if stat.S_ISLNK(mode):
        return Entry(path=name, kind="link", target=os.readlink(path))
    if stat.S_ISDIR(mode):
        return Entry(path=name, kind="folder")
    if stat.S_ISREG(mode):
        return Entry(path=name, kind="file", executable=bool(mode & 0o111), size=status.st_size)
    return Entry(path=name, kind="other", what=_KINDS.get(stat.S_IFMT(mode), "something else"))


def check_place(output: str, folder: str, names: Sequence[str]) -> None:
    """Raise UsageError if an archive there would be part of itself, or would replace a file that is none."""
    path = path_of(output, "output", "the archive")
    place = path.parent.resolve()
    if not place.is_dir():
        raise _wrong("output", f"cannot write {output}: there is no folder {path.parent}")
    packed = [(expanded(folder) / name).resolve() for name in names]
    if any(place.is_relative_to(each) for each in packed):
        text = f"{output} would be part of the archive itself: choose another path ({named('output')})"
        raise _wrong("output", text)
    if path.exists():
        is_archive = False
        if not path.is_dir():
            with path.open("rb") as file:
                is_archive = file.read(3) == b"BZh"
        if not is_archive:
            text = f"{output} exists and is not a bzip2 archive, so it is kept: choose another path"
            raise _wrong("output", f"{text} ({named('output')})")


def _wrong(field: str, text: str) -> UsageError:
    return UsageError(Problem("", field, text))


def write(folder: str, entries: Sequence[Entry], output: str) -> tuple[str, int]:
    """Pack the entries of a folder, and write the checksum beside the archive.

    Returns checksum and size in bytes.  The same content makes the same bytes.  The archive is renamed into
    its place, so it is there whole or not at all.
    """
    path = expanded(output)
    temporary = path.with_name(f".{path.name}.{os.getpid()}")
    beside = path.with_name(f"{path.name}.sha256")
    try:
        with writing(path), temporary.open("wb") as file:
            with (
                bz2.BZ2File(file, "wb", compresslevel=9) as packed,
                tarfile.open(fileobj=packed, mode="w", format=tarfile.GNU_FORMAT, encoding="utf-8") as tar,
            ):
                for entry in entries:
                    add(tar, entry.path, expanded(folder) / entry.path, uniform=True)
            file.flush()
            os.fsync(file.fileno())
        sha256 = checksum(str(temporary))
        with writing(path):
            beside.unlink(missing_ok=True)  # of the old archive: this may be interrupted here
            os.replace(temporary, path)
            line = checksum_line(path.name, sha256)
            temporary.write_text(line, encoding="utf-8", errors="surrogateescape")
            os.replace(temporary, beside)
    finally:
        temporary.unlink(missing_ok=True)
    return sha256, path.stat().st_size


def read(
    path: str, remedy: str = "Make one: fab sirikata.package", *, name: str = "", is_for_nodes: bool = True
) -> list[Entry]:
    """The entries of an archive.  One that nodes unpack must have a compression that their Python knows.

    Raises UsageError, which calls it `name`, by default its path.
    """
    tally = Tally(name or path, "", "Pack fewer files")
    try:
        with tarfile.open(path_of(path, "archive", "the archive"), "r:*") as tar:
            if is_for_nodes and isinstance(tar.fileobj, zstd.ZstdFile):
                raise UsageError(f"{name or path} is compressed with Zstandard. {remedy}")
            entries = []
            for member in tar:
                entries.append(_entry(member))
                tally.add(entries[-1].path, member.size)
            # To the very end, where a compressed file has its checksum.
            while tar.fileobj is not None and tar.fileobj.read(_CHUNK):
                tally.add_bytes("", _CHUNK)
            return entries
    except DAMAGE as error:
        if isinstance(error, OSError) and error.errno is not None:
            raise UsageError(f"cannot read {path}: {error.strerror}") from error
        reason = str(error).partition(":")[0] or type(error).__name__
        what = foreign_format(expanded(path)) or f"not a tar archive, or is damaged ({reason})"
        raise UsageError(f"{name or path} is {what}. {remedy}") from error


def foreign_format(path: Path) -> str:
    """What a file is, if it has a well-known format that read() lacks; else empty."""
    start = b""
    with suppress(OSError, ValueError), path.open("rb") as file:
        start = file.read(16)
    return next((what for magic, what in _FOREIGN.items() if start.startswith(magic)), "")


def _entry(member: tarfile.TarInfo) -> Entry:
    path = member.name.removeprefix("./").rstrip("/")
    kinds: dict[bytes, Kind] = {
        tarfile.DIRTYPE: "folder",
        tarfile.SYMTYPE: "link",
        tarfile.LNKTYPE: "hard link",
    }
    kind: Kind = "file" if member.isreg() else kinds.get(member.type, "other")
    return Entry(
        path="" if path == "." else path,
        kind=kind,
        executable=bool(member.mode & 0o111),
        target=member.linkname.removeprefix("./") if kind == "hard link" else member.linkname,
        size=member.size,
        what="a pipe" if member.isfifo() else "a device" if member.isdev() else "something else",
    )


def checksum(path: str) -> str:
    """The SHA-256 of a file, in hexadecimal."""
    with expanded(path).open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def beside(path: str) -> str | None:
    """The text of the checksum file beside an archive, at most 64 KiB; None if there is none."""
    file = Path(f"{expanded(path)}.sha256")
    return file.read_text(encoding="utf-8", errors="replace")[:65536] if file.is_file() else None


def send(paths: Sequence[Path], write: Callable[[bytes], object], progress: Callable[[int], None]) -> None:
    """Write files out piece by piece; `progress` is called after each tenth of them, with the percentage.

    Raises ClusterError when one cannot be read.
    """
    total = sum(path.stat().st_size for path in paths)
    sent = 0
    tenth = 0
    for path in paths:
        with closing(HashedFile(path, path.stat().st_size, lambda count: None)) as file:
            while chunk := file.read(_CHUNK):
                write(chunk)
                sent += len(chunk)
                if sent * 10 // total > tenth:
                    tenth = sent * 10 // total
                    progress(tenth * 10)
