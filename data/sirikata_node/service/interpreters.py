"""Why a script cannot be executed.  The kernel only says "No such file or directory"."""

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
    words = line.removeprefix(b"#!").split()
    if not (line.startswith(b"#!") and words):
        return ""

    name = os.path.basename(path)
    if line.endswith(b"\r\n"):
        return f"{name} has Windows line ends (CRLF). Convert them to LF"
    if os.path.isabs(words[0]) and not os.path.exists(words[0]):
        return f"the interpreter of {name} was not found: {words[0].decode(errors='replace')}"
    return ""
