"""The standard streams, which work in any locale, and also when they are closed or full.

Data goes to stdout: if it cannot be written, the command fails.  Messages and progress go to stderr: if they
cannot be written, the command continues, since stopping half-way would be worse.
"""

import io
import os
import re
import select
import sys
from contextlib import suppress
from typing import TextIO

from ..core.printable import printable

# The command as the user typed it.
command = "fab"
# `fab` in a hint: followed by an option or a task.
_HINT = re.compile(r"(?<![\w./-])fab (?=--|up\b|down\b|init\b|plan\b|[a-z\d-]+\.[a-z])")


class OutputError(Exception):
    """Standard output cannot be written; `reason` is the system's error."""

    def __init__(self, reason: OSError) -> None:
        self.reason = reason
        super().__init__(f"standard output: {reason.strerror or reason}")


def out(text: str, *, flush: bool = False, drawn: bool = False) -> None:
    """Write to standard output.  Raises OutputError.

    On a terminal, control characters are escaped, except in a text that was `drawn` for it.
    """
    try:
        sys.stdout.write(printable(text) if sys.stdout.isatty() and not drawn else text)
        if flush:
            sys.stdout.flush()
    except (OSError, ValueError) as error:  # ValueError: a file object that is closed
        raise OutputError(error if isinstance(error, OSError) else OSError(str(error))) from None


def named(sentence: str) -> str:
    """A message whose hints contain the user's command instead of `fab`."""
    return sentence if command == "fab" else _HINT.sub(f"{command} ", sentence)


def err(line: str) -> None:
    """Write a line to standard error, control characters escaped.  It is lost if it cannot be written."""
    try:
        print(printable(named(line)), file=sys.stderr, flush=True)
    except OSError, ValueError:
        discard(sys.stderr)


def flush() -> None:
    """Write what is buffered for standard output.  Raises OutputError."""
    out("", flush=True)


def failing() -> bool:
    """Whether standard output cannot be written now, or its reader has closed it (poll(2), POLLERR)."""
    try:
        flush()
        os.write(sys.stdout.fileno(), b"")
    except (OutputError, OSError, ValueError) as error:
        return not isinstance(error, io.UnsupportedOperation)
    waiting = select.poll()
    with suppress(OSError, ValueError):
        waiting.register(sys.stdout.fileno(), 0)
    return any(event & select.POLLERR for _, event in waiting.poll(0))


def discard(stream: TextIO) -> None:
    """Discard the buffer of a standard stream, so that it does not fail again at exit."""
    with suppress(OSError, ValueError):
        null = os.open(os.devnull, os.O_WRONLY)
        os.dup2(null, stream.fileno())
        os.close(null)
        stream.flush()


def prepare() -> None:
    """Make the streams of this process usable: open those that are closed, accept every character."""
    for name in ("stdin", "stdout", "stderr"):
        if getattr(sys, name) is None:
            # Takes the lowest free number, that of the stream.  Left closed, it would go to the next file or
            # socket, and a child process would write into that.  Writing to standard output fails, as it does
            # when it is closed.
            handle = os.open(os.devnull, os.O_WRONLY if name == "stderr" else os.O_RDONLY)
            os.set_inheritable(handle, True)
            setattr(sys, name, os.fdopen(handle, "r" if name == "stdin" else "w", encoding="utf-8"))
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper):
            # By lines, so that errors are raised when text is printed: at exit Python ignores them.
            stream.reconfigure(errors="backslashreplace", line_buffering=True)
