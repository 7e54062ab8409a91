"""This node's copy of the timeline: a file with one event on each line, as JSON that starts with its time."""

import json
import os
import zlib
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import asdict, replace

from ... import files
from ...shared.alerts import Event
from ..state import instance

# Above the first number of events, the oldest ones are dropped down to the second.
MOST = 5000
KEPT = 4000
_LONGEST_DETAIL = 600  # characters
_DAY = 86400  # seconds


def as_line(event: Event) -> str:
    """An event without its empty fields."""
    event = replace(event, time=round(event.time, 3), detail=event.detail[:_LONGEST_DETAIL])
    values = {name: value for name, value in asdict(event).items() if value != ""}
    return json.dumps(values, separators=(",", ":"))


def from_line(line: str) -> Event | None:
    """The reverse; None for a line that a power cut or a full disk has damaged."""
    try:
        event = instance(Event, json.loads(line))
    except (ValueError, TypeError, AttributeError):
        return None
    return event if isinstance(event.time, int | float) else None


def read(path: str) -> Iterator[Event]:
    """The events of a file, in the order of their arrival."""
    with suppress(FileNotFoundError), open(path, encoding="ascii", errors="replace") as file:
        for line in file:
            if event := from_line(line):
                yield event


def _day(time: float) -> str:
    return str(int(time // _DAY))


class Timeline:
    """The file.  Only the ids and times of its events are in memory."""

    def __init__(self, path: str) -> None:
        self._path = path
        self._times = {event.id: event.time for event in read(self._path)}

    def add(self, events: Iterable[Event]) -> None:
        """Store the events that are new.  Raises OSError."""
        new = {event.id: event for event in events if event.id not in self._times}
        if not new:
            return
        text = "".join(f"{as_line(event)}\n" for event in new.values())
        with open(self._path, "ab+") as file:
            size = file.tell()
            is_torn = size > 0 and os.pread(file.fileno(), 1, size - 1) != b"\n"
            file.write((f"\n{text}" if is_torn else text).encode())
            file.flush()
            os.fsync(file.fileno())
        for event in new.values():
            self._times[event.id] = round(event.time, 3)
        if len(self._times) > MOST:
            self._trim()

    def _trim(self) -> None:
        kept = dict(sorted(self._times.items(), key=lambda item: item[1])[-KEPT:])
        lines = [f"{as_line(event)}\n" for event in read(self._path) if event.id in kept]
        files.replace(self._path, "".join(lines).encode())
        self._times = kept

    def summary(self) -> dict[str, int]:
        """A checksum of the events of each day, by which two nodes find their differences."""
        checksums: dict[str, int] = {}
        for event_id, time in self._times.items():
            checksums[_day(time)] = checksums.get(_day(time), 0) ^ zlib.crc32(event_id.encode())
        return checksums

    def differing_days(self, summary: Mapping[str, int]) -> set[str]:
        """The days on which this node may have events that the node with that summary lacks."""
        return {day for day, checksum in self.summary().items() if summary.get(day) != checksum}

    def lines_of(self, days: Collection[str]) -> list[str]:
        return [as_line(event) for event in read(self._path) if _day(event.time) in days]
