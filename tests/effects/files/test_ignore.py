"""A source has the files that git would keep with the same patterns."""

import os
import subprocess
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from fabfile.core.errors import UsageError
from fabfile.effects.files import source

FILES = [
    *("a.py", "b", "a b", "c ", "#a", "!a", "*", "[a]", "é", "-", "A1"),
    *("a/a.py", "a/b", "a/a/b", "a/a/a/a.py", "ab/a", "ab/b/a.py", "ab/b/c", "c.py/b"),
]


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    top = tmp_path_factory.mktemp("source")
    for name in FILES:
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).touch()
    subprocess.run(["git", "init", "-q"], cwd=top, check=True)
    return top


def assert_like_git(folder: Path, top: str, nested: str = "") -> None:
    (folder / ".deployignore").write_bytes(f"{top}\n!.deployignore\n".encode())
    (folder / "a/.deployignore").write_bytes(nested.encode())
    command = ["git", "ls-files", "-z", "--others", "--exclude-per-directory=.deployignore"]
    listed = subprocess.run(command, cwd=folder, check=True, capture_output=True).stdout
    kept = {entry.path for entry in source.scan("app", folder) if entry.kind == "file"}
    assert kept == set(os.fsdecode(listed).split("\0")[:-1])


@pytest.mark.parametrize(
    "patterns",
    [
        "*\n!*/\n!*.py",
        "/*\n!/a\n/a/*\n!/a/a",
        "a/\n!a/b",
        "a/**\n!a/**/\n!a/**/*.py",
        "**/b/**\n**/a/b",
        "*.py/\n!a",
        "\ufeff*.py\r\n!/a.py\r\n",
        "#a\n\\!a\n\\*\nc\\ \nb  \n a b",
        "\\#a\n\\[a]\n??",
        "[[:upper:]][0-9]\n[!a-z]\n[]-]",
        "a[/]b\n[z-a]\n/\n!\n[a\n[[:word:]]",
    ],
)
def test_patterns_mean_what_they_mean_to_git(folder: Path, patterns: str) -> None:
    assert_like_git(folder, patterns)


_PARTS = st.sampled_from(
    ["a", "b", "ab", "*", "**", "*.py", "a*", "?", "[ab]", "[!a]*", "*b", "*a*", "*a*b", "*?*y"]
)
_LINES = st.tuples(
    st.sampled_from(["", "!"]),
    st.sampled_from(["", "/"]),
    st.lists(_PARTS, min_size=1, max_size=3).map("/".join),
    st.sampled_from(["", "/"]),
).map("".join)
_PATTERNS = st.lists(_LINES, max_size=5).map("\n".join)


@settings(max_examples=150)
@given(_PATTERNS, _PATTERNS)
def test_any_patterns_at_the_top_and_in_a_folder_do(folder: Path, top: str, nested: str) -> None:
    assert_like_git(folder, top, nested)


def test_a_pattern_that_ends_with_a_backslash_is_named_with_its_line(tmp_path: Path) -> None:
    (tmp_path / ".deployignore").write_text("*.log\nbuild\\\n")
    with pytest.raises(UsageError, match=r"\.deployignore:2: "):
        source.scan("app", tmp_path)
