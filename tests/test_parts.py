"""No integration test is forgotten, and none runs twice."""

from pathlib import Path

from . import parts


def modules_of(part: str) -> list[Path]:
    return [module for path in parts.paths(part) for module in parts.modules(path)]


def test_every_module_is_in_exactly_one_part() -> None:
    declared = [module for part in parts.PARTS if part != parts.SLOW for module in modules_of(part)]
    assert sorted(declared) == sorted(parts.modules(parts.FOLDER)), "name each module once in tests/parts.py"


def test_the_slow_modules_exist() -> None:
    assert [path for path in parts.paths(parts.SLOW) if not path.exists()] == []
