"""The user's paths, text files and secrets, and errors of local files as sentences."""

import codecs
import errno
import os
import re
import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from ...core import limits
from ...core.errors import ClusterError, Problem, UsageError


@contextmanager
def writing(path: Path, kind: type[ClusterError] = ClusterError) -> Iterator[None]:
    """Raise an OSError of the block as an error of that kind, which names the path and a folder that is full.

    For writes alone: an OSError of a connection, or of a file that is read, would read as one of the disk.
    """
    try:
        yield
    except OSError as error:
        reason = error.strerror or error
        if error.errno in (errno.ENOSPC, errno.EDQUOT):
            reason = f"no space is left in {path.parent}. Free some space, then run this again"
        raise kind(f"cannot write {path}: {reason}") from error


@contextmanager
def reading(path: Path) -> Iterator[None]:
    """Raise an OSError of the block as a ClusterError, which names the path."""
    try:
        yield
    except OSError as error:
        raise ClusterError(f"cannot read {path}: {error.strerror or error}") from error


def read_text(path: str) -> str:
    """A file's text, in UTF-8, or in UTF-16 with a mark, as Windows PowerShell writes what `>` gets.

    Raises UsageError if it cannot be read, or is larger than `limits.FILE`.
    """
    try:
        with path_of(path, "file", "the file").open("rb") as file:
            content = file.read(limits.FILE + 1)  # a pipe has no size to ask for
        if len(content) > limits.FILE:
            raise UsageError(
                f"{path} is larger than the limit of {limits.FILE >> 20} MiB. Check that it is the right file"
            )
        marked = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
        return re.sub("\r\n?", "\n", content.decode("utf-16" if marked else "utf-8-sig"))
    except OSError as error:
        raise UsageError(f"cannot read {path}: {error.strerror or error}") from error
    except UnicodeDecodeError as error:
        line = error.object.count(b"\n", 0, error.start) + 1
        raise UsageError(
            f"{path}:{line}: the file must be UTF-8, got byte {error.object[error.start]:#04x}"
        ) from error


def read_secret(path: str) -> bytes:
    """A password or key in a file.  Raises UsageError if it is empty, or if other accounts may read it."""
    file = Path(path)
    try:
        if not file.is_file():
            raise UsageError(f"{path} is not a file: write the secret to this file, with mode 0600")
        if (mode := file.stat().st_mode & 0o777) & 0o077:
            raise UsageError(
                f"{path} contains a secret, but has mode {mode:04o}: chmod 600 {shlex.quote(path)}"
            )
        if (size := file.stat().st_size) > limits.FILE:
            raise UsageError(f"{path} must contain a secret of 1 to {limits.SECRET} bytes, but has {size}")
        content = file.read_bytes()
    except OSError as error:
        raise UsageError(f"cannot read {path}: {error.strerror or error}") from error
    if not 0 < len(content.strip()) <= limits.SECRET:
        raise UsageError(
            f"{path} must contain a secret of 1 to {limits.SECRET} bytes, but has {len(content)}"
        )
    return content


def whole(path: str, folder: str = "") -> str:
    """The absolute path, which is valid in whichever folder the next command runs.

    One that is not absolute is relative to `folder`, by default the current one.  Empty if none is given.
    """
    return str((Path(folder) / expanded(path)).absolute()) if path else ""


def expanded(path: str) -> Path:
    """The path with a home folder for `~` or `~USER`, which stays if there is no such user."""
    try:
        return Path(path).expanduser()
    except RuntimeError, ValueError:
        return Path(path)


def path_of(path: str, field: str, what: str) -> Path:
    """The path that the user gave.  `what` it leads to, in a sentence: "the source".

    Raises UsageError if it is empty, as a variable of a shell may be: Path("") is the current folder.
    """
    if not path:
        raise UsageError(Problem("", field, f"the path of {what} is empty; for the current folder, use '.'"))
    return expanded(path)


def read_exactly(path: str, largest: int) -> str:
    """The UTF-8 of a file, with its line ends and its byte-order mark.  Raises UsageError."""
    if not os.path.isfile(path):
        raise UsageError(f"there is no file {path}")
    try:
        with open(path, "rb") as file:
            content = file.read(largest + 1)
        if len(content) > largest:
            raise UsageError(f"{path} has more than {largest:,} bytes")
        return content.decode()
    except OSError as error:
        raise UsageError(f"cannot read {path}: {error.strerror}") from error
    except UnicodeDecodeError as error:
        raise UsageError(f"{path} is not UTF-8 text. Save it as UTF-8") from error
