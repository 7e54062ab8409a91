"""Our files, replaced in one step (rename(2)), so that a reader never sees half of one; JSON documents."""

import errno
import json
import os
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import asdict
from pathlib import Path
from typing import IO, TYPE_CHECKING, cast

from ...core import schema
from ...core.errors import StoreError, UsageError
from ...core.spec.cluster import ClusterSpec
from ...core.upgrades import firewall
from ...core.upgrades.services import from_format_1
from ..files.text import writing

if TYPE_CHECKING:
    from _typeshed import DataclassInstance


# The format of documents.  One with a higher number was written by a newer version of this tool.
FORMAT = 2


def private_folder(path: Path) -> None:
    """Create that folder, and those above it that do not exist, all with mode 0700.  Raises OSError."""
    for folder in (*reversed(path.parents), path):  # Path.mkdir() gives only the last one a mode
        folder.mkdir(exist_ok=True, mode=0o700)


def replace(path: Path, content: bytes | Callable[[IO[bytes]], object]) -> Path:
    """Put the content, or what a function writes, at `path`, with mode 0600, in folders of mode 0700.

    It is on disk (fsync(2)) before it takes the place of the file that was there.  Returns the path.  Raises
    StoreError, which names the folder, if it cannot be written.
    """
    with writing(path, StoreError):
        private_folder(path.parent)
        handle, temporary = tempfile.mkstemp(dir=path.parent, prefix=f".{path.name}.")
        try:
            with os.fdopen(handle, "wb") as file:  # mkstemp made it 0600
                file.write(content) if isinstance(content, bytes) else content(file)
                file.flush()
                os.fsync(file.fileno())
            rename(Path(temporary), path)
        except BaseException:
            Path(temporary).unlink(missing_ok=True)
            raise
    return path


def rename(source: Path, target: Path) -> None:
    """Rename a file within its folder, so that a power cut does not undo that.  Raises OSError."""
    os.replace(source, target)
    _sync_folder(target.parent)


def remove(path: Path) -> None:
    """Remove a file if it exists, so that a power cut does not bring it back.  Raises OSError."""
    with suppress(FileNotFoundError):
        path.unlink()
        _sync_folder(path.parent)


def _sync_folder(folder: Path) -> None:
    descriptor = os.open(folder, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    except OSError as error:
        # Some network file systems cannot sync a folder: fsync(2).
        if error.errno != errno.EINVAL:
            raise
    finally:
        os.close(descriptor)


@contextmanager
def temporary_file(content: bytes) -> Iterator[str]:
    """The path of a file of mode 0600, for a library that reads a secret only from a file."""
    with tempfile.NamedTemporaryFile() as file:
        file.write(content)
        file.flush()
        yield file.name


def read_document[T](path: Path, kind: type[T], content: bytes | None = None) -> T:
    """The dataclass in a document, whose `content` may be given.  Raises StoreError, with the next step."""
    path = path.resolve()  # a dry run reads through links, which the user cannot edit
    try:
        document = json.loads((path.read_bytes() if content is None else content).decode())
        if not isinstance(document, dict):
            raise ValueError("it does not contain an object")
        number = document.pop("format")
    except (ValueError, KeyError, RecursionError) as error:
        raise StoreError(
            f"{path} is damaged ({error}). It is JSON: correct it with an editor, or restore it from a"
            " backup. Machines on this host can be removed without it: fab local.list, then fab local.purge"
        ) from error
    if not isinstance(number, int) or number > FORMAT:
        raise StoreError(
            f"{path} has format {number!r}, but this version reads formats up to {FORMAT}: use the newer"
            " version that wrote it"
        )
    try:
        instance = schema.instance(kind, document)
    except ValueError as error:
        raise StoreError(f"{path} cannot be used: {error}. Correct it with an editor") from error
    if number == 1 and isinstance(instance, ClusterSpec):
        return cast(T, firewall.switched_on(from_format_1(instance)))
    return instance


def document_text(content: DataclassInstance, *, indent: int | None) -> str:
    """The document that holds this dataclass; without `indent`, on one line."""
    return json.dumps({"format": FORMAT, **asdict(content)}, indent=indent)


def write_document(path: Path, content: DataclassInstance) -> None:
    """Replace a document by one that holds this dataclass.

    Raises UsageError, and keeps the old one, if the new one could not be read again.
    """
    text = f"{document_text(content, indent=1)}\n".encode()
    try:
        read_document(path, type(content), text)
    except StoreError as error:
        raise UsageError(f"this cannot be saved: {error.__cause__ or error}. Nothing was changed") from error
    replace(path, text)
