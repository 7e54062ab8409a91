"""No integration test is forgotten, and none runs twice."""

from pathlib import Path

from . import parts


def modules(path: Path) -> list[Path]:
    return list(path.rglob("test_*.py")) if path.is_dir() else [path]


def test_every_module_is_in_exactly_one_part() -> None:
    declared = [module for part in parts.PARTS for path in parts.paths(part) for module in modules(path)]
    assert sorted(declared) == sorted(modules(parts.FOLDER)), "name each module once in tests/parts.py"
