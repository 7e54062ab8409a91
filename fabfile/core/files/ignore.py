"""Ignore files, as in gitignore(5).

pathspec matches a pattern against the parents of a path too, and so departs from git for `*`, `!*/`, `!*.py`.
Here a pattern only matches the path itself, and callers do not enter an ignored folder, as git does not.
"""

import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass

from ..errors import Problem, UsageError

# Each path is compared with each pattern.
MOST_PATTERNS = 2000
_LONGEST_PATTERN = 1000  # characters
_STAR = "[^/]*"
# The start of the expression of a pattern that applies at any depth.
ANY_FOLDERS = "(?:.*/)?"
_TOKEN = re.compile(
    r"""(?P<folders>(?<![^/])\*{2,}/)
      | (?P<rest>(?<![^/])\*{2,}\Z)
      | (?P<star>\*+)
      | \[(?P<negated>[!^]?+)(?P<members>\]?+(?:\[:\w*:\]|\\.|[^\]\\])*+)\]
      | (?P<invalid>\[|\\\Z)
      | \\?(?P<literal>.)""",
    re.VERBOSE | re.DOTALL,
)
_MEMBER = re.compile(r"\[:(?P<name>\w*):\]|\\?(?P<first>.)(?:-\\?(?P<last>.))?", re.DOTALL)
_CLASSES = {
    "alnum": "a-zA-Z0-9",
    "alpha": "a-zA-Z",
    "blank": r" \t",
    "cntrl": r"\x00-\x1f\x7f",
    "digit": "0-9",
    "graph": "!-~",
    "lower": "a-z",
    "print": " -~",
    "punct": r"!-/:-@\[-`{-~",
    "space": r" \t\n\r",
    "upper": "A-Z",
    "xdigit": "0-9a-fA-F",
}


@dataclass(frozen=True, kw_only=True)
class Rule:
    """A line of an ignore file.  `keeps`: it starts with `!`."""

    paths: re.Pattern[str]
    keeps: bool
    only_folders: bool


def parse(text: str, folder: str = "") -> tuple[list[Rule], list[int]]:
    """The rules of an ignore file, and the numbers of the lines that end with a backslash.

    These match nothing, like other invalid patterns, but were probably meant as a folder of Windows.

    `folder` is the path of the file's folder with a slash at its end, or empty at the top.
    """
    rules = []
    unfinished = []
    for number, line in enumerate(text.split("\n"), start=1):
        line = re.sub(r"(\\.)| +\Z", lambda match: match[1] or "", line)  # spaces at the end, unless escaped
        if not line or line.startswith("#"):
            continue
        if (len(line) - len(line.rstrip("\\"))) % 2:
            unfinished.append(number)
        with suppress(ValueError):
            rules.append(_rule(line, folder))
    return rules, unfinished


def require_within_limits(path: str, text: str) -> None:
    """Raise UsageError if an ignore file has too many patterns, or one that is too long."""
    count = 0
    for number, line in enumerate(text.split("\n"), start=1):
        if not line.strip() or line.startswith("#"):
            continue
        count += 1
        if len(line) > _LONGEST_PATTERN:
            reason = (
                f"this pattern exceeds the limit of {_LONGEST_PATTERN:,} characters. Write one on each line"
            )
            raise UsageError(Problem(f"{path}:{number}", "", reason))
    require_few(path, count)


def require_few(path: str, count: int) -> None:
    """Raise UsageError if too many patterns apply in the folder of an ignore file."""
    if count > MOST_PATTERNS:
        reason = (
            f"{count:,} patterns apply here, and the limit is {MOST_PATTERNS:,}. Name whole folders instead"
        )
        raise UsageError(Problem(path, "", reason))


def deciding(rules: Sequence[Rule], path: str, *, is_folder: bool) -> Rule | None:
    """The last rule that matches a path itself.  Those of deeper ignore files must come later."""
    path = _as_bytes(path)
    for rule in reversed(rules):
        if (is_folder or not rule.only_folders) and rule.paths.fullmatch(path):
            return rule
    return None


def excludes(rules: Sequence[Rule], path: str) -> bool:
    """Whether a file is ignored, by its own name or with one of its folders."""
    parts = path.split("/")
    for depth in range(1, len(parts) + 1):
        rule = deciding(rules, "/".join(parts[:depth]), is_folder=depth < len(parts))
        if rule and not rule.keeps:
            return True
    return False


def _as_bytes(text: str) -> str:
    """A character for each byte, since `?` and `[…]` match bytes."""
    return text.encode(errors="surrogateescape").decode("latin-1")


def _rule(line: str, folder: str) -> Rule:
    """Raises ValueError if the pattern is invalid."""
    pattern = _as_bytes(line.removeprefix("!").removesuffix("/"))
    expression = re.escape(_as_bytes(folder))
    if "/" not in pattern:
        expression += ANY_FOLDERS
    expression += _path_expression([*map(_expression, _TOKEN.finditer(pattern.removeprefix("/")))])
    paths = re.compile(expression, re.DOTALL)
    return Rule(paths=paths, keeps=line.startswith("!"), only_folders=line.endswith("/"))


def _path_expression(tokens: list[str]) -> str:
    """Join the expressions of a pattern's tokens."""
    runs = ["/".join(map(_name_expression, _split(run, "/"))) for run in _split(tokens, ANY_FOLDERS)]
    return _with_gaps(runs, ANY_FOLDERS, "(?:[^/]*/)*?")


def _name_expression(tokens: list[str]) -> str:
    return _with_gaps(["".join(run) for run in _split(tokens, _STAR)], _STAR, f"{_STAR}?")


def _with_gaps(runs: list[str], gap: str, shortest_gap: str) -> str:
    """A run between two gaps is matched at its first place, and never again.

    A later place can only leave less for the rest.  Trying all would take exponential time.
    """
    if len(runs) == 1:
        return runs[0]
    first, *middle, last = runs
    return first + "".join(f"(?>{shortest_gap}{run})" for run in middle) + gap + last


def _split(tokens: list[str], separator: str) -> list[list[str]]:
    runs: list[list[str]] = [[]]
    for token in tokens:
        if token == separator:
            runs.append([])
        else:
            runs[-1].append(token)
    return runs


def _expression(token: re.Match[str]) -> str:
    if token["invalid"]:
        raise ValueError(token[0])
    if token["folders"]:
        return ANY_FOLDERS
    if token["rest"]:
        return ".*"
    if token["star"]:
        return _STAR
    if token["members"]:
        members = "".join(map(_member, _MEMBER.finditer(token["members"])))
        return f"(?!/)[{'^' if token['negated'] else ''}{members}]"
    return "[^/]" if token[0] == "?" else re.escape(token["literal"])


def _member(member: re.Match[str]) -> str:
    if member["name"] is not None:
        if member["name"] not in _CLASSES:
            raise ValueError(member[0])
        return _CLASSES[member["name"]]
    first = member["first"]
    last = max(first, member["last"] or first)
    return f"{re.escape(first)}-{re.escape(last)}"
