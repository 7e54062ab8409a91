"""YAML with the line of everything in it; so also JSON.

Every scalar is the text as it was typed, so that `no` stays no until a yes or a no is expected, and a version
1.10 keeps its zero; only a typed null is None.  What YAML accepts and the user cannot have meant, a key
twice, is a problem.

This stands on PyYAML's nodes.  ruamel.yaml keeps lines too, but reads scalars by their meaning, raises at the
first key that is there twice, and has no limit for what aliases nest: the walk over its nodes would be as
long.
"""

import json
import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from typing import Any, Literal

import yaml

from .. import limits
from ..errors import shown

# Lists and mappings inside of each other, the outermost counted.  A reservation of GPUs in Compose has
# nine.  PyYAML builds its nodes by recursion in C, which ends the process when the stack is full.
DEEPEST = 32
_TOO_DEEP = f"nested too deeply: the limit is {DEEPEST} levels"
# The lines of a file; also its keys and values, with every alias counted as the value that it stands for.
MOST_ITEMS = 200_000

# What YAML calls the kinds of value that everything here is made of.
_KINDS = {f"tag:yaml.org,2002:{kind}" for kind in ("str", "map", "seq", "int", "float", "bool", "null")}

_NULL = {"null", "Null", "NULL", "~"}

# That of libyaml, where PyYAML has it, also takes tabs between what is written.
_LOADER: Any = getattr(yaml, "CBaseLoader", yaml.BaseLoader)

# Blanks that look like spaces, where YAML expects spaces: before a key, around its colon, alone on a line.
_SPACES = "\u00a0\u2000-\u200b\u202f\u3000\ufeff"
_SPACED = re.compile(
    rf"^[ {_SPACES}]*(?:-[ {_SPACES}]+)*(?:[\"']?[\w-]+[\"']?[ {_SPACES}]*:[ {_SPACES}]+)?|^[ \t]+$",
    re.MULTILINE,
)
# One character of JSON, which writes what is beyond 16 bits as two (RFC 8259, 7).
_PAIR = re.compile(r"(?<!\\)\\u[dD][89abAB][0-9a-fA-F]{2}\\u[dD][c-fC-F][0-9a-fA-F]{2}")

Path = tuple[str | int, ...]
# How a text was written: after `>`; without quotes on several lines; not at all, as in `key:`.
Style = Literal["folded", "wrapped", "blank"]


@dataclass
class Document:
    """The contents of a file.

    value     mappings, lists and texts; None when the file cannot be read
    lines     the line, from 1, by path: of a key or of an item in a list
    problems  the problems of the YAML syntax: the line and a sentence
    styles    by path, of the texts that have one
    tags      by path, of the values that have one of the tags which load() was to accept
    spellings the keys as they are written, by their documented paths, where the two differ
    substituted  the texts that have come from variables
    """

    value: Any = None
    lines: dict[Path, int] = field(default_factory=dict)
    problems: list[tuple[int, str]] = field(default_factory=list)
    styles: dict[Path, Style] = field(default_factory=dict)
    spellings: dict[Path, str] = field(default_factory=dict)
    tags: dict[Path, str] = field(default_factory=dict)
    substituted: set[str] = field(default_factory=set, repr=False)

    def line(self, path: Path) -> int:
        return line_of(self.lines, path)


def line_of(lines: Mapping[Path, int], path: Path) -> int:
    """The line of what is at that path, or of the nearest thing around it."""
    while path and path not in lines:
        path = path[:-1]
    return lines.get(path, 1)


class _TooLarge(Exception):
    """A document exceeds a limit; the arguments are the line and a sentence."""


class _Budget:
    """Counts the items and characters of a document while it is read, and knows what else it may have."""

    def __init__(self, tags: Collection[str] = ()) -> None:
        self.tags = tags
        self._items = 0
        self._characters = 0

    def spend(self, line: int, items: int = 0, characters: int = 0) -> None:
        """Raises _TooLarge at a limit."""
        self._items += items
        self._characters += characters
        if self._items > MOST_ITEMS:
            limit = f"{MOST_ITEMS:,} keys and values"
        elif self._characters > limits.FILE:
            limit = f"{limits.FILE >> 20} MiB"
        else:
            return
        raise _TooLarge(line, f"the file exceeds the limit of {limit}, counting every use of an alias")


def load(text: str, *, tags: Collection[str] = ()) -> Document:
    """Read a YAML document; never raises, its problems are in what it returns."""
    if text.count("\n") > MOST_ITEMS:
        return Document(problems=[(MOST_ITEMS + 1, f"the file exceeds the limit of {MOST_ITEMS:,} lines")])
    found = Document()
    text = _SPACED.sub(lambda match: re.sub(r"\s|[\u200b\ufeff]", " ", match[0]), text)
    if text.lstrip().startswith("```"):  # copied from a page in Markdown
        text = re.sub("^ *```.*$", "", text, flags=re.MULTILINE)
    text = _PAIR.sub(lambda match: json.loads(f'"{match[0]}"'), text)
    try:
        yaml.reader.Reader(text)  # libyaml counts bytes
        _check_size(text)
        documents = [node for node in yaml.compose_all(text, Loader=_LOADER) if _style(node) != "blank"]
        if len(documents) > 1:
            line = documents[1].start_mark.line + 1
            return Document(problems=[(line, "another document starts here. Delete the --- above it")])
        if documents:
            found.value = _plain(documents[0], (), found, _Budget(tags))
    except _TooLarge as error:
        return Document(problems=[error.args])
    except yaml.MarkedYAMLError as error:
        found.problems.append(_sentence(error, text))
    except yaml.reader.ReaderError as error:
        line = text.count("\n", 0, error.position) + 1
        found.problems.append((line, f"not valid YAML: it contains the character U+{error.character:04X}"))
    return found


def _check_size(text: str) -> None:
    """Raise _TooLarge before nodes are built, which take a hundred times the memory of their text."""
    budget = _Budget()
    depth = 0
    for event in yaml.parse(text, Loader=_LOADER):
        line = event.start_mark.line + 1 if event.start_mark else 1
        if isinstance(event, yaml.NodeEvent):
            budget.spend(line, items=1)
        if isinstance(event, yaml.CollectionStartEvent):
            depth += 1
        elif isinstance(event, yaml.CollectionEndEvent):
            depth -= 1
        if depth > DEEPEST:
            raise _TooLarge(line, _TOO_DEEP)


def inside(field: str, key: str) -> str:
    """The field of a Problem for one key of a field that is a mapping; without a key the field itself."""
    return f"{field}/{key}" if key else field


class _Dumper(yaml.SafeDumper):
    """Double quotes, which preserve all characters, for texts that are not plain text on one line."""


_Dumper.add_representer(
    str,
    lambda dumper, text: dumper.represent_scalar(
        "tag:yaml.org,2002:str", text, style=None if text.isprintable() else '"'
    ),
)


def dump(value: Any) -> str:
    """A value as YAML in blocks, in its order; every text is one line, to be copied."""
    return yaml.dump(value, Dumper=_Dumper, sort_keys=False, allow_unicode=True, width=2**31)


def _sentence(error: yaml.MarkedYAMLError, text: str) -> tuple[int, str]:
    mark = error.problem_mark or error.context_mark
    if mark is None:
        return 1, f"not valid YAML: {error.problem or error.context}"
    number = min(mark.line, text.count("\n"))
    line = text.split("\n")[number]
    if re.match(" *\t", line):
        return number + 1, "not valid YAML: a tab indents this line. Indent it with spaces"
    said, before = error.problem or error.context or "", line[: mark.column].strip()
    if "depth" in said:
        return number + 1, _TOO_DEEP
    if "cannot start any token" in said:
        said = f"a value that starts with {line[mark.column : mark.column + 1]} needs quotes"
    elif "mapping values are not allowed" in said and ":" in before:
        said = "a value that contains ': ' needs quotes"
    elif "expected key" in said and before:
        said = "something follows a value in quotes: put all of it in quotes"
    elif "expected key" in said or "mapping values are not allowed" in said:
        said = "this line is indented differently from the rest of its block"
    elif "undefined alias" in said or "while scanning an alias" in str(error.context):
        said = "a value that starts with * needs quotes, unless it names an anchor (&) above"
    elif "<document start>" in said:
        said = "unexpected text after the end. Write sections as 'name:', not as '[name]'"
    elif error.context and error.problem and error.context_mark:
        said += f", {error.context} from line {error.context_mark.line + 1} on"
    return number + 1, f"not valid YAML: {said}"


def _plain(node: yaml.Node, path: Path, found: Document, budget: _Budget) -> Any:
    line = node.start_mark.line + 1
    if node.tag in budget.tags:
        found.tags[path] = node.tag
    elif node.tag not in _KINDS:
        # It is not shown: it may be a password.
        text = "YAML reads a word that starts with ! as a tag. Put the value in quotes, or leave the tag out"
        found.problems.append((found.line(path), text))
    if isinstance(node, yaml.ScalarNode):
        budget.spend(line, characters=len(node.value))
        if style := _style(node):
            found.styles[path] = style
        return None if not node.style and node.value in _NULL else node.value
    if len(path) >= DEEPEST:  # an alias may even hold itself
        raise _TooLarge(line, _TOO_DEEP)
    if isinstance(node, yaml.SequenceNode):
        budget.spend(line, items=len(node.value))
        for index, item in enumerate(node.value):
            found.lines[*path, index] = item.start_mark.line + 1
        return [_plain(item, (*path, index), found, budget) for index, item in enumerate(node.value)]
    return _mapping(node, path, found, budget)


def _style(node: yaml.Node) -> Style | None:
    if not isinstance(node, yaml.ScalarNode):
        return None
    if node.style:
        return "folded" if node.style == ">" else None
    if not node.value:
        return "blank"
    return "wrapped" if node.end_mark.line > node.start_mark.line else None


def _mapping(node: yaml.Node, path: Path, found: Document, budget: _Budget) -> dict[str, Any]:
    values: dict[str, Any] = {}
    for source in _sources(node, budget):
        for key, value in source.value:
            line, problem = key.start_mark.line + 1, ""
            if not isinstance(key, yaml.ScalarNode):
                problem = "a list or a mapping cannot be a key here, nor can a template: {{ … }}"
            elif _is_merge(key):
                if not all(isinstance(each, yaml.MappingNode) for each in _merged(value)):
                    problem = "'<<' must name a mapping, such as *base, or a list of mappings"
            elif key.value not in values:
                budget.spend(line, characters=len(key.value))
                found.lines[*path, key.value] = line
                values[key.value] = _plain(value, (*path, key.value), found, budget)
            else:
                first = found.line((*path, key.value))
                problem = f"{shown(key.value)} is a duplicate key, first in line {first}"
            if problem and source is node:  # a merged mapping has its problems where it stands
                found.problems.append((line, problem))
    return values


def _sources(node: yaml.Node, budget: _Budget) -> list[yaml.Node]:
    """A mapping and those that it merges, each once; of duplicate keys, the first one counts.

    YAML 1.1, "Merge Key Language-Independent Type" (yaml.org/type/merge.html).
    """
    line = node.start_mark.line + 1
    sources: dict[yaml.Node, None] = {}
    waiting = [node]
    while waiting:
        source = waiting.pop()
        if isinstance(source, yaml.MappingNode) and source not in sources:
            sources[source] = None
            budget.spend(line, items=2 * len(source.value))
            for key, value in reversed(source.value):
                if _is_merge(key):
                    budget.spend(line, items=len(_merged(value)))
                    waiting += reversed(_merged(value))
    return list(sources)


def _is_merge(key: yaml.Node) -> bool:
    return isinstance(key, yaml.ScalarNode) and key.value == "<<" and not key.style


def _merged(value: yaml.Node) -> list[yaml.Node]:
    return value.value if isinstance(value, yaml.SequenceNode) else [value]
