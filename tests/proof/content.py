"""The files of a checkout on which the result of a part depends, and a name for their content."""

import ast
import hashlib
import os
import subprocess
from collections.abc import Iterable, Iterator
from pathlib import Path

from tests import parts
from tests.paths import ROOT

# No part reads them, and they are written after a run.
_UNTESTED = {"CHANGELOG.md", "CONTRIBUTING.md"}


def digest(files: Iterable[Path], root: Path) -> str:
    content = hashlib.sha256()
    for path in sorted(files):
        is_executable = os.access(path, os.X_OK)
        content.update(f"{path.relative_to(root)}\0{is_executable}\0".encode())
        content.update(hashlib.sha256(path.read_bytes()).digest())
    return content.hexdigest()[:16]


def all_files(root: Path) -> set[Path]:
    """The files of a checkout, committed or not, without those that Git ignores."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    listed = subprocess.run(command, cwd=root, capture_output=True, check=True, text=True).stdout
    paths = {root / name for name in listed.split("\0") if name not in _UNTESTED}
    return {path for path in paths if path.is_file()}


def files_of(part: str, root: Path) -> set[Path]:
    """All files, apart from the modules below tests/ that a part does not import, and the pages that it does
    not read."""
    files = all_files(root)
    if part in parts.WITHOUT_MACHINES:
        return files

    modules = {path for path in files if _is_test_code(path, root)}
    used = _used_modules(part, modules, root)
    unused = modules - used

    if part not in parts.TYPING_PAGES:
        sources = "".join(
            path.read_text() for path in used if path.is_relative_to(root / "tests/integration")
        )
        unused |= {path for path in files if path.suffix == ".md" and f'{path.name}"' not in sources}
    return files - unused


def _is_test_code(path: Path, root: Path) -> bool:
    """Whether it is a module of the package `tests`.  The applications that tests deploy are not."""
    is_in_package = path.with_name("__init__.py").exists()
    return path.suffix == ".py" and path.is_relative_to(root / "tests") and is_in_package


def _used_modules(part: str, modules: set[Path], root: Path) -> set[Path]:
    """The tests of a part, their fixtures, the programs that tests may start, and all that these import."""
    named = [root / path.relative_to(ROOT) for path in parts.paths(part)]
    fixtures = {folder / "conftest.py" for path in named for folder in path.parents}
    programs = {path for path in modules if '\nif __name__ == "__main__":' in path.read_text()}

    used: set[Path] = set()
    waiting = {*named, *fixtures, *programs} & modules
    while waiting:
        module = waiting.pop()
        used.add(module)
        waiting |= modules.intersection(_imports(module, root)) - used
    return used


def _imports(module: Path, root: Path) -> Iterator[Path]:
    """The files that a module may import, including those of its packages.  Most of them do not exist."""
    yield from (folder / "__init__.py" for folder in module.parents)
    for statement in ast.walk(ast.parse(module.read_text())):
        if isinstance(statement, ast.Import):
            targets = [root.joinpath(*alias.name.split(".")) for alias in statement.names]
        elif isinstance(statement, ast.ImportFrom):
            start = module.parents[statement.level - 1] if statement.level else root
            source = start.joinpath(*(statement.module or "").split("."))
            targets = [source, *(source / alias.name for alias in statement.names)]
        else:
            continue
        for target in targets:
            yield target.with_name(f"{target.name}.py")
            yield target / "__init__.py"
