"""The sizes of volumes, from this node's replica.  Counting may take long, so results are kept."""

import os
import time

from .. import files
from ..commands import run
from ..shared.volumes import layout

_PATIENCE = 2  # seconds
# A count that has taken longer is not repeated before it is a hundred times as old.
_QUICK = 0.3  # seconds


def known(volume: str, *, max_age: float) -> int | None:
    """Bytes on the disk, counted at most that many seconds ago if that is cheap; None if unknown."""
    size, counted, took = _last(volume)
    if time.time() - counted >= max(max_age, 100 * took if took > _QUICK else 0):
        measure(volume, _PATIENCE)
    size, _, _ = _last(volume)
    return None if size < 0 else int(size)


def measure(volume: str, timeout: float | None = None) -> None:
    """Count; if that takes longer than `timeout`, the last result stays."""
    started = time.monotonic()
    folder = layout.files_of(volume, layout.BRICK)
    words = run("du", "--summarize", "--block-size=1", "--", folder, timeout=timeout).out.split()
    size = words[0] if words else _last(volume)[0]
    os.makedirs(layout.RUNTIME, exist_ok=True)
    files.replace(_path(volume), f"{size} {time.time()} {time.monotonic() - started}".encode())


def _last(volume: str) -> list[float]:
    return [float(word) for word in files.read_text(_path(volume)).split()] or [-1, 0, 0]


def _path(volume: str) -> str:
    return f"{layout.RUNTIME}/size-{volume}"
