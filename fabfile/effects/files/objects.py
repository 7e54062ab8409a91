"""Files as objects, which are named by their content, and the archives that hold them."""

import gzip
import hashlib
import os
import tarfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path

from ...core.errors import ClusterError, Problem, UsageError
from ...core.releases.entries import Entry
from ...core.releases.index import object_name
from .text import writing
from .tree import add

_CHUNK = 1 << 18  # bytes


def describe(folder: Path, entries: Sequence[Entry]) -> tuple[dict[str, str], dict[str, int]]:
    """The object of each file by its path, and the size of each object.  Raises UsageError."""
    names = {}
    sizes = {}
    for entry in entries:
        if entry.kind != "file":
            continue
        digest = hashlib.sha256()
        try:
            with open(f"{folder}/{entry.path}", "rb", buffering=0) as file:
                while chunk := file.read(_CHUNK):
                    digest.update(chunk)
                size = file.tell()
        except OSError as error:
            raise UsageError(
                Problem("", "source", f"cannot read {error.filename}: {error.strerror}")
            ) from error
        name = object_name(digest.hexdigest(), executable=entry.executable)
        names[entry.path] = name
        sizes[name] = size
    return names, sizes


def write_objects(output: Path, objects: Mapping[str, Path], progress: Callable[[int], object]) -> None:
    """Write an archive of objects, each from its file; `progress` is called with the bytes of each piece.

    Raises ClusterError if a file has changed since describe().
    """
    with _new_archive(output) as tar:
        for name, path in objects.items():
            sha256 = add(tar, name, path, uniform=True, progress=progress)
            if sha256 != name.partition(".")[0]:
                raise ClusterError(f"{path} changed while it was read. Run this again")


def listing(path: Path) -> dict[str, int]:
    """The size of each object in an archive that write_objects() has written."""
    with tarfile.open(path, mode="r|gz") as tar:
        return {member.name: member.size for member in tar}


def write_entries(output: Path, folder: Path, entries: Sequence[Entry]) -> None:
    """Write an archive of entries of a folder, under their own names."""
    with _new_archive(output) as tar:
        for entry in entries:
            add(tar, entry.path, folder / entry.path, uniform=True)


@contextmanager
def _new_archive(output: Path) -> Iterator[tarfile.TarFile]:
    """The same content yields the same bytes.  The fastest compression keeps up with most uplinks."""
    with writing(output), output.open("wb") as file:
        with (
            gzip.GzipFile("", "wb", compresslevel=1, fileobj=file, mtime=0) as packed,
            tarfile.open(fileobj=packed, mode="w", format=tarfile.GNU_FORMAT, encoding="utf-8") as tar,
        ):
            yield tar
        file.flush()
        os.fsync(file.fileno())
