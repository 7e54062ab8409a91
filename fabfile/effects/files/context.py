"""The context of a build: the files of a folder that its Dockerfile can copy."""

import os
import posixpath
from collections.abc import Iterator
from pathlib import Path

from ...core.errors import Problem, UsageError, named
from ...core.files import dockerignore, ignore
from ...core.files.tally import Tally, is_too_deep
from ...core.releases import exposure
from ...core.releases.entries import Entry
from . import archive
from .source import ALWAYS_IGNORED, read_patterns

# Otherwise each edit of the cluster file would cause a build.
_OURS = "cluster.yaml\ncluster.schema.json\n"


def scan(folder: Path, dockerfile: str, private: exposure.Private = exposure.NOTHING) -> list[Entry]:
    """The entries that are not ignored, each folder before its content.

    Raises UsageError, also for likely secrets and databases that no `!` in the ignore file asks for.
    """
    dockerfile = posixpath.normpath(dockerfile)
    if not (folder / dockerfile).is_file():
        text = f"{folder} has no {dockerfile}. Check the folder, or set {named('dockerfile')}"
        raise UsageError(Problem("", "image", text))
    lists = [name for name in (f"{dockerfile}.dockerignore", ".dockerignore") if (folder / name).is_file()]
    rules = dockerignore.parse(_OURS + (read_patterns(folder / lists[0]) if lists else ""))
    has_exceptions = any(rule.keeps for rule in rules)
    ignore_file = lists[0] if lists else ".dockerignore"
    tally = Tally(str(folder), "image", f"To leave a folder out, name it in {ignore_file}")

    def walk(prefix: str) -> Iterator[Entry]:
        for name in sorted(set(os.listdir(folder / prefix)).difference(ALWAYS_IGNORED)):
            if prefix + name in private.paths:
                continue
            entry = archive.entry_at(f"{folder}/{prefix}{name}", prefix + name)
            is_needed = f"{dockerfile}/".startswith(f"{entry.path}/") or entry.path in lists
            is_kept = is_needed or not dockerignore.excludes(rules, entry.path)
            if is_kept:
                tally.add(entry.path, entry.size)
            is_entered = (
                entry.kind == "folder" and (is_kept or has_exceptions) and not is_too_deep(entry.path)
            )
            content = list(walk(f"{entry.path}/")) if is_entered else []
            if (is_kept or content) and entry.kind != "other":
                yield entry
                yield from content

    try:
        entries = list(walk(""))
    except OSError as error:
        raise UsageError(Problem("", "image", f"cannot read {error.filename}: {error.strerror}")) from error

    suspects = exposure.suspects((entry.path for entry in entries if entry.kind == "file"), private)
    if unasked := [path for path in suspects if not ignore.deciding(rules, path, is_folder=False)]:
        raise UsageError(Problem("", "image", exposure.refusal(unasked, private, ignore_file)))
    return entries
