"""The source of a program as a folder of this host: unpacked or downloaded if need be, and its entries."""

import hashlib
import os
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import suppress
from functools import cache, partial
from http.client import HTTPException
from pathlib import Path
from urllib.request import urlopen

from ...core.clusterfile.keys import SECRETS_FOLDER
from ...core.errors import Problem, UsageError
from ...core.files import ignore
from ...core.files.ignore import Rule
from ...core.files.tally import Tally
from ...core.releases import exposure
from ...core.releases.entries import Entry, as_problems, by_path, faults
from ...core.spec.service_checks import is_url
from . import archive
from .text import path_of, read_text, writing
from .unpack import unpack

IGNORE_FILE = ".deployignore"
# Left out at any depth: a history, and secrets.
ALWAYS_IGNORED = (".git", ".env", SECRETS_FOLDER)
_MOST_EXPLAINED = 100  # suspects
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
    return unpack(source, path, scratch)


def scan(source: str, folder: Path, left_out: Collection[str] = ()) -> list[Entry]:
    """The entries of a folder that are not ignored, each folder before its content.  Raises UsageError.

    `left_out`: paths that no ignore file can bring back.
    """
    tally = Tally(source, "source", f"To leave a folder out, name it in {IGNORE_FILE}")

    def walk(prefix: str, outer_rules: Sequence[Rule]) -> Iterator[Entry]:
        rules = [*outer_rules, *_deploy_rules(folder, prefix)]
        ignore.require_few(f"{folder}/{prefix}{IGNORE_FILE}", len(rules))
        for name in sorted(os.listdir(folder / prefix)):
            entry = archive.entry_at(f"{folder}/{prefix}{name}", prefix + name)
            rule = ignore.deciding(rules, entry.path, is_folder=entry.kind == "folder")
            if name in ALWAYS_IGNORED or entry.path in left_out or (rule and not rule.keeps):
                continue
            tally.add(entry.path, entry.size)
            yield entry
            if entry.kind == "folder":
                yield from walk(f"{entry.path}/", rules)

    try:
        entries = list(walk("", []))
    except OSError as error:
        raise UsageError(Problem("", "source", f"cannot read {error.filename}: {error.strerror}")) from error
    if not entries:
        raise UsageError(Problem("", "source", f"{source} has no files, apart from ignored ones"))
    texts = [f"{text}. To leave it out, name it in {IGNORE_FILE}" for text in faults(by_path(entries))]
    if texts:
        raise UsageError(as_problems(source, texts))
    return entries


def read_patterns(file: Path) -> str:
    """The text of an ignore file.  Raises UsageError, also if it exceeds a limit."""
    text = read_text(str(file))
    ignore.require_within_limits(str(file), text)
    return text


def _deploy_rules(top: Path, prefix: str) -> list[Rule]:
    """The rules of the ignore file in a folder below `top`.  Raises UsageError."""
    file = top / prefix / IGNORE_FILE
    if not file.is_file():
        return []
    rules, invalid_lines = ignore.parse(read_patterns(file), prefix)
    if invalid_lines:
        text = "a pattern cannot end with a backslash. As in .gitignore, write / after a folder"
        raise UsageError(Problem(f"{file}:{line}", "source", text) for line in invalid_lines)
    return rules


def require_no_suspects(folder: Path, entries: Sequence[Entry], private: exposure.Private) -> None:
    """Raise UsageError for likely secrets and databases that no `!` in an ignore file asks for."""
    suspects = exposure.suspects((entry.path for entry in entries if entry.kind == "file"), private)
    rules_in = cache(partial(_deploy_rules, folder))
    unasked = []
    for path in suspects:
        rules = [rule for prefix in _folders_of(path) for rule in rules_in(prefix)]
        if not ignore.deciding(rules, path, is_folder=False):
            unasked.append(path)
    if unasked:
        ignored = [path for path in unasked[:_MOST_EXPLAINED] if _is_ignored_by_git(folder, path)]
        raise UsageError(Problem("", "source", exposure.refusal(unasked, private, IGNORE_FILE, ignored)))


def _is_ignored_by_git(folder: Path, path: str) -> bool:
    """Whether a `.gitignore` of the source, or of the repository around it, excludes a file."""
    folder = folder.resolve()
    top = next((outer for outer in (folder, *folder.parents) if os.path.lexists(outer / ".git")), folder)
    path = (folder / path).relative_to(top).as_posix()
    rules = []
    for prefix in _folders_of(path):
        with suppress(UsageError):  # most folders have none
            rules += ignore.parse(read_patterns(top / prefix / ".gitignore"), prefix)[0]
    return ignore.excludes(rules, path)


def _folders_of(path: str) -> list[str]:
    """The folders that contain a path, from the top: "", "a/" and "a/b/" for a/b/c."""
    return ["", *(path[: index + 1] for index, character in enumerate(path) if character == "/")]


def _download(source: str, path: Path, progress: Callable[[int], None]) -> Path:
    url, _, expected = source.partition("#sha256=")
    digest = hashlib.sha256()
    tally = Tally(url, "source", "Check the address")
    try:
        with urlopen(url, timeout=_TIMEOUT) as response, path.open("wb") as file:
            while chunk := response.read(8 * _CHUNK):
                tally.add_bytes("", len(chunk))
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
