"""The context of a build: the files of a folder that its Dockerfile can copy."""

import os
import posixpath
from collections.abc import Iterator
from pathlib import Path

from ...core.errors import Problem, UsageError, named
from ...core.files import dockerignore
from ...core.releases.entries import Entry
from . import archive
from .source import ALWAYS_IGNORED
from .text import read_text

# Otherwise each edit of the cluster file would cause a build.
_OURS = "cluster.yaml\ncluster.schema.json\n"


def scan(folder: Path, dockerfile: str) -> list[Entry]:
    """The entries that are not ignored, each folder before its content.  Raises UsageError."""
    dockerfile = posixpath.normpath(dockerfile)
    if not (folder / dockerfile).is_file():
        text = f"{folder} has no {dockerfile}. Check the folder, or set {named('dockerfile')}"
        raise UsageError(Problem("", "image", text))
    lists = [name for name in (f"{dockerfile}.dockerignore", ".dockerignore") if (folder / name).is_file()]
    rules = dockerignore.parse(_OURS + (read_text(str(folder / lists[0])) if lists else ""))
    has_exceptions = any(rule.keeps for rule in rules)

    def walk(prefix: str) -> Iterator[Entry]:
        for name in sorted(set(os.listdir(folder / prefix)).difference(ALWAYS_IGNORED)):
            entry = archive.entry_at(f"{folder}/{prefix}{name}", prefix + name)
            is_needed = f"{dockerfile}/".startswith(f"{entry.path}/") or entry.path in lists
            is_kept = is_needed or not dockerignore.excludes(rules, entry.path)
            is_entered = entry.kind == "folder" and (is_kept or has_exceptions)
            content = list(walk(f"{entry.path}/")) if is_entered else []
            if (is_kept or content) and entry.kind != "other":
                yield entry
                yield from content

    try:
        return list(walk(""))
    except OSError as error:
        raise UsageError(Problem("", "image", f"cannot read {error.filename}: {error.strerror}")) from error
