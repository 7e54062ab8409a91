"""The output of commands on many nodes: lines as they come, results, and copied files."""

import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any

from rich.filesize import decimal

from ...console import streams
from ...core.errors import NodeFailures
from .output import document, line, results
lazy from ...core.files.transfer import Moved

# For this many seconds the lines are buffered and then printed node by node; and so many characters.
HOLD, _MOST = 1.5, 1_000_000


def _order(name: str) -> tuple[int, str]:
    """For sorting names: node2 before node10."""
    return len(name), name


class Lines:
    """Lines of many nodes: buffered for a moment after the first, then printed as they come."""

    def __init__(self) -> None:
        self._lock = threading.RLock()
        self._kept: dict[str, list[str]] = {}
        self._size = 0
        self._timer: threading.Timer | None = None
        self._live = False
        self.unwritten: streams.OutputError | None = None

    def add(self, name: str, lines: str) -> None:
        """Lines of one node, each with its line end; may be called from any thread.

        Raises OutputError once the output has no reader, which ends the command.
        """
        text = "".join(f"{name}: {line}\n" for line in lines.splitlines())
        with self._lock:
            if self._live:
                self._print(text)
                if self.unwritten is not None:
                    raise self.unwritten
                return
            self._kept.setdefault(name, []).append(text)
            self._size += len(text)
            if self._size > _MOST:
                self.show()
            elif self._timer is None:
                self._timer = threading.Timer(HOLD, self.show)
                self._timer.daemon = True
                self._timer.start()

    def show(self) -> None:
        """Print the buffered lines, and from now on each line at once."""
        with self._lock:
            if self._timer is not None:
                self._timer.cancel()
            kept, self._kept, self._live = self._kept, {}, True
            for name in sorted(kept, key=_order):
                self._print("".join(kept[name]))

    def _print(self, text: str) -> None:
        try:
            if self.unwritten is None:
                streams.out(text, flush=True)
        except streams.OutputError as error:  # raised in the threads of the other nodes, and at the end
            self.unwritten = error


@contextmanager
def printing(*, quiet: bool) -> Iterator[Callable[[str, str], None]]:
    """A printer for the lines of nodes.  Raises OutputError at the end if the output has no reader."""
    lines = Lines()
    try:
        yield (lambda name, said: None) if quiet else lines.add
    finally:
        lines.show()
    if lines.unwritten is not None:
        raise lines.unwritten


def answers(found: Mapping[str, Any], error: NodeFailures | None) -> None:
    """The result or failure of each node, as JSON."""
    if error:
        every = {**found, **{name: {"error": str(failure)} for name, failure in error.failures.items()}}
        found = {name: every[name] for name in sorted(every, key=_order)}
    document(found)


def moved(move: Callable[[], Mapping[str, Moved]], *, as_json: bool) -> None:
    """The files and directories that were copied, also if some nodes fail."""
    found, error = results(move)
    if as_json:
        answers(found, error)
    else:
        for name, item in found.items():
            count = f"{item.files} file{'' if item.files == 1 else 's'}, " if item.kind == "folder" else ""
            line(f"{name}: {item.path}, {count}{decimal(item.bytes)}")
    if error:
        raise error
