"""Typed values from a YAML document, whose `problems` get a sentence for each value of another type."""

import re
from collections.abc import Collection
from typing import Any

from ..errors import hint, shown
from ..files.yaml import Document, Path
from ..services.typed import TRUTH


class Values:
    """Reads values at their paths.  An empty or invalid value counts as missing."""

    def __init__(self, document: Document) -> None:
        self.document = document

    def refuse(self, path: Path, text: str) -> None:
        self.document.problems.append((self.document.line(path), text))

    def expect(self, path: Path, expected: str, value: Any) -> None:
        """Refuse a value.  Lists and mappings are not shown, since they may hold secrets."""
        key = next((part for part in reversed(path) if isinstance(part, str)), "the file")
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

    def section(self, path: Path, value: Any, known: Collection[str], example: str) -> dict[str, Any]:
        """A mapping by its documented keys, which may also be spelled with capitals and underscores."""
        found: dict[str, Any] = {}
        for key, item in self.mapping(path, value, example).items():
            word = key.lower().replace("_", "-")
            if word in found:
                self.refuse((*path, key), f"{shown(key)} sets {word} again. Keep one of them")
            elif word in known:
                found[word] = item
                self._respell((*path, key), (*path, word))
            elif not key.startswith("x-"):
                self.refuse((*path, key), f"unknown key {shown(key)}. {hint(word, known)}")
        return found

    def _respell(self, typed: Path, documented: Path) -> None:
        """Let the lines below a key be found by its documented spelling."""
        if typed == documented:
            return
        below = subdocument(self.document, typed, None)
        self.document.lines.update({(*documented, *path): line for path, line in below.lines.items()})
        self.document.folded.update((*documented, *path) for path in below.folded)


def subdocument(document: Document, root: Path, value: Any) -> Document:
    """The part of a document at a path, which has that value."""
    depth = len(root)
    lines = {path[depth:]: line for path, line in document.lines.items() if path[:depth] == root}
    folded = {path[depth:] for path in document.folded if path[:depth] == root}
    return Document(value=value, lines=lines, folded=folded)
