"""Output on stdout: lines, JSON and tables."""

import json
import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict, is_dataclass
from typing import Any

lazy from rich import box
lazy from rich.console import Console, RenderableType
lazy from rich.table import Table
lazy from rich.text import Text

from ...console import streams
from ...core.errors import NodeFailures
from ...core.printable import printable, printable_line

# Columns whose cells people copy.
_NEVER_FOLDED = ("address", "public address")
_UNLIMITED = 10_000_000  # columns


def line(sentence: str) -> None:
    """Print a sentence."""
    streams.out(f"{streams.named(sentence)}\n")


def text(content: str) -> None:
    """Print a text of several lines; a missing line end is added."""
    streams.out(content if content.endswith("\n") else f"{content}\n")


def document(value: Any) -> None:
    """Print a value as JSON, with dataclasses as objects."""
    streams.out(f"{json.dumps(_plain(value), indent=1)}\n")


def _plain(value: Any) -> Any:
    if is_dataclass(value) and not isinstance(value, type):
        return _plain(asdict(value))
    if isinstance(value, Mapping):
        return {str(key): _plain(item) for key, item in value.items()}
    if isinstance(value, (list, tuple, set, frozenset)):
        return [_plain(item) for item in value]
    return value


def results(call: Callable[[], Any]) -> tuple[Any, NodeFailures | None]:
    """What the call returns; if nodes fail, the results of the others by name, and the error to raise."""
    try:
        return call(), None
    except NodeFailures as error:
        return error.results, error


def table(
    columns: Sequence[str],
    rows: Sequence[Sequence[object]],
    more: Mapping[str, Sequence[str]] | None = None,
) -> RenderableType:
    """A table in the common style: folded on a terminal, one line per row elsewhere.

    `more`: additional columns with their cells, shown unless they are empty.
    """
    some = {column: cells for column, cells in (more or {}).items() if any(cells)}
    drawn = Table(box=box.SIMPLE_HEAD, pad_edge=False, show_edge=False, header_style="bold")
    for column in (*columns, *some):
        is_whole = column in _NEVER_FOLDED or not sys.stdout.isatty()
        drawn.add_column(column, no_wrap=is_whole, overflow="fold")
    for number, row in enumerate(rows):
        cells = (*row, *(column[number] for column in some.values()))
        drawn.add_row(*(Text(printable_line(streams.named(str(cell)))) for cell in cells))
    return drawn


def fits(part: RenderableType, columns: int = _UNLIMITED) -> bool:
    """Whether a table is narrow enough for stdout, and for that many columns, without folding a cell."""
    drawn = console()
    unlimited = drawn.options.update_width(_UNLIMITED)
    return drawn.measure(part, options=unlimited).maximum <= min(drawn.width, columns)


def present(*parts: RenderableType) -> None:
    """Print tables and lines: as wide as the terminal, elsewhere as wide as needed."""
    drawn = console()
    with drawn.capture() as captured:
        for part in shown(parts):
            drawn.print(part)
    streams.out(captured.get(), drawn=True)


def shown(parts: Sequence[RenderableType]) -> list[RenderableType]:
    """Lines and tables, with markup and control characters escaped in the lines."""
    return [Text(printable(streams.named(part))) if isinstance(part, str) else part for part in parts]


def console() -> Console:
    """The rich console for stdout."""
    if sys.stdout.isatty():
        return Console(highlight=False)
    # No cell is folded.  Both are given, since rich otherwise looks for a size, for example in COLUMNS.
    return Console(highlight=False, width=_UNLIMITED, height=25)
