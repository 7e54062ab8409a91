"""Why a script cannot be executed.  The kernel only says "No such file" or "Exec format error"."""

import codecs
import os

_FIRST_LINE = 256  # bytes that Linux reads: execve(2)


def problem(path: str) -> str:
    """The fault in the line `#!` of a script, as a sentence; empty if it has none, or is no script."""
    if not os.path.isfile(path):
        return ""
    try:
        with open(path, "rb") as file:
            line = file.readline(_FIRST_LINE)
    except OSError:
        return ""
    return _line_problem(os.path.basename(path), line)


def _line_problem(name: str, line: bytes) -> str:
    if line.startswith(codecs.BOM_UTF8 + b"#!"):
        return f"{name} starts with a byte-order mark. Save it as UTF-8 without BOM"
    words = line.removeprefix(b"#!").split()
    if not (line.startswith(b"#!") and words):
        return ""

    if line.endswith(b"\r\n"):
        return f"{name} has Windows line ends (CRLF). Convert them to LF"
    if os.path.isabs(words[0]) and not os.path.exists(words[0]):
        return f"the interpreter of {name} was not found: {words[0].decode(errors='replace')}"
    return ""
