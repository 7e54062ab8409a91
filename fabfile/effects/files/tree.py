"""Files and folders of this machine, sent as tar streams in bounded memory."""

import hashlib
import os
import stat
import tarfile
from collections.abc import Callable, Iterator
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path, PurePosixPath
from types import SimpleNamespace

from ...core.errors import ClusterError, Problem, UsageError
from ...core.files import transfer
from ...core.files.tally import Tally
from ...core.files.transfer import CHECKSUMS, PAYLOAD, Kind, checksum_line
from .text import path_of, reading

_PIECE = 1 << 18  # bytes
# 1980-01-01, the earliest time that all archive formats can hold; GNU tar warns about 1970.
_TIME = 315532800


@dataclass(frozen=True)
class Tree:
    """A file or folder as it was found: every path in it, and the total size of its files in bytes."""

    path: Path
    kind: Kind
    entries: tuple[Path, ...]
    files: int
    bytes: int


def look(path: str, field: str) -> Tree:
    """A file or folder to send.  Raises UsageError, about `field`, with every entry that cannot be sent."""
    try:
        top = path_of(path, field, f"the {field}").resolve(strict=True)
        entries = (top, *below(top))
    except (OSError, RuntimeError) as error:
        reason = getattr(error, "strerror", None) or error
        text = f"cannot read {getattr(error, 'filename', None) or path}: {reason}"
        raise UsageError(Problem("", field, text)) from error
    problems, files, size = [], 0, 0
    for entry in entries:
        found = entry.lstat()
        if stat.S_ISREG(found.st_mode):
            files, size = files + 1, size + found.st_size
            if not os.access(entry, os.R_OK):
                problems.append(Problem("", field, f"cannot read {entry}: Permission denied"))
        elif not (stat.S_ISDIR(found.st_mode) or stat.S_ISLNK(found.st_mode)):
            text = f"cannot send {entry}: it is neither a file, a folder nor a symbolic link"
            problems.append(Problem("", field, text))
    if problems:
        raise UsageError(problems)
    return Tree(top, "folder" if top.is_dir() else "file", entries, files, size)


def below(top: Path) -> Iterator[Path]:
    """Everything in a folder, each folder before its content, without following symbolic links.

    Raises UsageError if it is too much.
    """
    tally = Tally(str(top), "", "Name a smaller folder")

    def walk(folder: Path, prefix: str) -> Iterator[Path]:
        if folder.is_dir() and not folder.is_symlink():
            for entry in sorted(folder.iterdir()):
                tally.add(prefix + entry.name)
                yield entry
                yield from walk(entry, f"{prefix}{entry.name}/")

    return walk(top, "")


def pack(tree: Tree, write: Callable[[bytes], object], progress: Callable[[int], None]) -> None:
    """Write a file or folder as a tar stream that ends with the checksums of its files.

    `progress` is called with the number of bytes of each piece.  Raises ClusterError for an entry that can no
    longer be read, and what `write` raises.
    """
    sums: list[str] = []
    stream, form = SimpleNamespace(write=write), tarfile.GNU_FORMAT
    with tarfile.open(mode="w|", fileobj=stream, bufsize=_PIECE, format=form, copybufsize=_PIECE) as tar:  # type: ignore[call-overload]
        for entry in tree.entries:
            name = PurePosixPath(PAYLOAD, entry.relative_to(tree.path)).as_posix()
            if digest := add(tar, name, entry, progress=progress):
                sums.append(checksum_line(name, digest))
        transfer.add(tar, CHECKSUMS, "".join(sums).encode(errors="surrogateescape"))


def add(
    tar: tarfile.TarFile,
    name: str,
    entry: Path,
    *,
    uniform: bool = False,
    progress: Callable[[int], object] = lambda count: None,
) -> str:
    """Add a file, folder or symbolic link.  Returns the SHA-256 of a file, and an empty text for the others.

    With its mode and time; `uniform`: with the owner, time and mode that are the same everywhere.
    """
    member = tarfile.TarInfo(name)
    with reading(entry):
        found = entry.lstat()
        member.mode, member.mtime = stat.S_IMODE(found.st_mode), int(found.st_mtime)
        if stat.S_ISLNK(found.st_mode):
            member.type, member.linkname = tarfile.SYMTYPE, os.readlink(entry)
        elif stat.S_ISDIR(found.st_mode):
            member.type = tarfile.DIRTYPE
        else:
            member.size = found.st_size
        content = HashedFile(entry, member.size, progress) if member.isreg() else None
    if uniform:
        member.mtime, member.uname, member.gname = _TIME, "root", "root"
        member.mode = 0o777 if member.issym() else 0o755 if member.isdir() or member.mode & 0o111 else 0o644
    if content is None:
        tar.addfile(member)
        return ""
    with closing(content):
        tar.addfile(member, content)
    return content.digest.hexdigest()


class HashedFile:
    """A file that is hashed while it is read, to exactly the size that it had at first."""

    def __init__(self, path: Path, size: int, progress: Callable[[int], object]) -> None:
        self._path, self._left, self._progress = path, size, progress
        self._file = path.open("rb")
        self.digest = hashlib.sha256()

    def read(self, size: int = _PIECE) -> bytes:
        """The next piece.  Raises ClusterError: an OSError would look like one of the connection."""
        with reading(self._path):
            piece = self._file.read(min(size, self._left))
        if not piece and self._left:
            raise ClusterError(f"{self._path} became shorter while it was read. Run this again")
        self._left -= len(piece)
        self.digest.update(piece)
        self._progress(len(piece))
        return piece

    def close(self) -> None:
        self._file.close()
