"""The file .dockerignore.  Unlike in git, a pattern starts at the top, and matches all below a folder."""

import posixpath
from collections.abc import Sequence

from . import ignore
from .ignore import Rule


def parse(text: str) -> list[Rule]:
    lines = []
    for line in text.splitlines():
        if line.startswith("#") or not line.strip():
            continue
        mark = "!" if line.strip().startswith("!") else ""
        pattern = posixpath.normpath(line.strip().removeprefix(mark).strip()).lstrip("/")
        lines += [f"{mark}/{pattern}", f"{mark}/{pattern}/**"]
    return ignore.parse("\n".join(lines))[0]


def excludes(rules: Sequence[Rule], path: str) -> bool:
    rule = ignore.deciding(rules, path, is_folder=False)
    return rule is not None and not rule.keeps
