"""Finds any of many secret values in a text, in a time that does not grow with their number."""

import re
from collections.abc import Iterable
from typing import Final

SHORTEST: Final = 4  # a shorter value would be found in any text
_UNMISTAKABLE = 12  # characters


class Values:
    def __init__(self, values: Iterable[str] = ()) -> None:
        self.all = {value for value in values if len(value) >= SHORTEST}
        self._lengths: dict[str, set[int]] = {}
        for value in self.all:
            self._lengths.setdefault(value[:SHORTEST], set()).add(len(value))

    def within(self, text: str) -> set[str]:
        """Those that are a part of the text, even of a longer word."""
        parts = set()
        for start in range(len(text)):
            for length in self._lengths.get(text[start : start + SHORTEST], ()):
                parts.add(text[start : start + length])
        return parts & self.all

    def occur_in(self, text: str) -> bool:
        return any(
            len(value) >= _UNMISTAKABLE or re.search(as_word(value), text) for value in self.within(text)
        )


def as_word(value: str) -> str:
    """The pattern for a value as a word of its own or after -p, but not as a folder in a path."""
    return rf"(?:(?<![\w/.-])|(?<=-p)){re.escape(value)}(?![\w/-])"
