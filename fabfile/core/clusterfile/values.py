"""Typed values from a YAML document, whose `problems` get a sentence for each value of another type."""

import re
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ..errors import shown
from ..files.yaml import Document, Path
from ..services.typed import TRUTH
from ..spec.options import Option
from . import advice

# Longer than any word in the name of a secret.
_RANDOM = re.compile("[^_]{20}")


class Values:
    """Reads values at their paths.  An empty or invalid value counts as missing."""

    def __init__(self, document: Document) -> None:
        self.document = document

    def refuse(self, path: Path, text: str) -> None:
        self.document.problems.append((self.document.line(path), text))

    def expect(self, path: Path, expected: str, value: Any) -> None:
        """Refuse a value.  Lists and mappings are not shown, since they may hold secrets."""
        key = next((part for part in reversed(path) if isinstance(part, str)), "the file")
        key = self.document.spellings.get(path, key)
        got = f", got {shown(value)}" if isinstance(value, str) else ""
        self.refuse(path, f"{key} must be {expected}{got}")

    def text(self, path: Path, value: Any) -> str:
        if value is None or isinstance(value, str):
            return (value or "").strip()
        self.expect(path, "a single text", value)
        return ""

    def integer(self, path: Path, value: Any) -> int | None:
        text = self.text(path, value)
        if re.fullmatch(r"-?[0-9]{1,18}", text):
            return int(text)
        if text:
            self.expect(path, "an integer", text)
        return None

    def switch(self, path: Path, value: Any) -> bool | None:
        text = self.text(path, value)
        if text and text.lower() not in TRUTH:
            self.expect(path, "true or false", text)
        return TRUTH.get(text.lower())

    def items(self, path: Path, value: Any) -> list[tuple[Path, Any]]:
        """The items of a list, or of a text with commas or spaces between them, each with its path."""
        if value is None or isinstance(value, str):
            return [(path, word) for word in re.split(r"[\s,]+", value or "") if word]
        if isinstance(value, list):
            return [((*path, index), item) for index, item in enumerate(value) if item not in (None, "")]
        self.expect(path, "a list", value)
        return []

    def texts(self, path: Path, value: Any) -> tuple[str, ...]:
        texts = [self.text(place, item) for place, item in self.items(path, value)]
        return tuple(text for text in texts if text)

    def mapping(self, path: Path, value: Any, example: str) -> dict[str, Any]:
        """A mapping with any keys."""
        if isinstance(value, dict):
            return value
        if value not in (None, "", []):
            self.expect(path, f"keys and values, such as {example!r}", value)
        return {}

    def pairs(self, path: Path, value: Any) -> tuple[tuple[str, str], ...]:
        """The names and texts of a mapping, with their blanks and line ends."""
        pairs = []
        for name, text in self.mapping(path, value, "name: value").items():
            if isinstance(text, str):
                pairs.append((name, text))
            else:
                self.expect((*path, name), "a single text", text)
        return tuple(pairs)

    def option(self, path: Path, option: Option, value: Any) -> Any:
        """The value in the type of a declared option."""
        if option.is_mapping:
            return self.pairs(path, value)
        if option.is_list:
            return self.texts(path, value)
        if isinstance(option.default, bool):
            return self.switch(path, value)

        text = option.respelled(self.text(path, value))
        if option.type is int:
            return self.integer(path, text)
        if option.secret and text in self.document.substituted and _RANDOM.search(text):
            remedy = "Write the name of the variable without '$' and braces"
            self.refuse(path, f"{path[-1]} must be the name of a secret, and not its value. {remedy}")
            return "SECRET"  # a valid name, which no later problem complains of
        return text

    def options(self, path: Path, value: Any, known: Mapping[str, Option], example: str) -> dict[str, Any]:
        """The values of a mapping of declared options that are not empty, by their fields."""
        given = {}
        for key, item in self.section(path, value, known, example).items():
            converted = self.option((*path, key), known[key], item)
            if converted not in (None, "", ()):
                given[known[key].name] = converted
        return given

    def section(self, path: Path, value: Any, known: Collection[str], example: str) -> dict[str, Any]:
        """A mapping by its documented keys, which may also be spelled with capitals and underscores."""
        found: dict[str, Any] = {}
        for key, item in self.mapping(path, value, example).items():
            word = key.lower().replace("_", "-")
            if word in found:
                self.refuse((*path, key), f"{shown(key)} sets {word} again. Keep one of them")
            elif word in known:
                found[word] = item
                self.respell(path, key, word, item)
            elif not key.startswith("x-"):
                self.refuse((*path, key), advice.unknown_key(key, known, at_the_top=not path))
        return found

    def respell(self, path: Path, key: str, word: str, value: Any) -> None:
        """Let the lines of a key at `path`, and of its value, be found by its documented spelling, `word`."""
        if key == word:
            return
        document = self.document
        document.spellings[*path, word] = key
        for below in _paths(value):
            typed = (*path, key, *below)
            document.lines[*path, word, *below] = document.line(typed)
            if typed in document.styles:
                document.styles[*path, word, *below] = document.styles[typed]


def is_empty(value: Any) -> bool:
    """Whether a value is missing or only blanks, as that of a variable may be."""
    return value is None or (isinstance(value, str) and not value.strip())


def _paths(value: Any) -> Iterator[Path]:
    """The paths of a value, `()`, and of all that it contains."""
    yield ()
    if isinstance(value, (dict, list)):
        for key, item in value.items() if isinstance(value, dict) else enumerate(value):
            yield from ((key, *below) for below in _paths(item))
