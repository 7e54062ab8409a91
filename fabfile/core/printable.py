"""External text, prepared for output: control characters are escaped, and its length is limited."""

import re

# What a terminal acts on instead of showing it: C0 without tab and line feed, DEL and C1 (ECMA-48), the line
# separators and bidirectional controls of Unicode, and bytes that are not UTF-8 (PEP 383).
_CONTROL = re.compile("[\x00-\x08\x0b-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069\ud800-\udfff]")
_IN_A_LINE = re.compile(f"[\t\n]|{_CONTROL.pattern}")

# The maximum lengths of a progress line and of a problem, in characters.
PROGRESS, PROBLEM = 500, 4000


def printable(text: str) -> str:
    r"""The text with its control characters escaped (`\x1b`); lines stay lines."""
    return _CONTROL.sub(_escaped, text.replace("\r\n", "\n"))


def printable_line(text: str) -> str:
    """The text on one line: its tabs and line ends are escaped, too."""
    return _IN_A_LINE.sub(_escaped, text)


def bounded(text: str, limit: int) -> str:
    """The text; if it is too long, its beginning and end, with the number of omitted characters."""
    if len(text) <= limit:
        return text
    half = limit // 2
    return f"{text[:half]} … ({len(text) - 2 * half} characters omitted) … {text[-half:]}"


def _escaped(match: re.Match[str]) -> str:
    return match[0].encode("unicode_escape").decode("ascii")


def is_printable(text: str) -> bool:
    """Whether it is printable ASCII, without a line end or a tab."""
    return text.isascii() and text.isprintable()


def plural(count: int, noun: str) -> str:
    """The number with its noun: "1 node", "3 nodes"."""
    return f"{count} {noun}" if count == 1 else f"{count} {noun}s"
