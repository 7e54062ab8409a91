"""The entries of this node's journal that belong to services, databases and Redis: journalctl(1)."""

import json
import os
import re
import select
import subprocess
from typing import Any, NamedTuple

from ..proxy.layout import UNIT as PROXY_UNIT
from ..shared.logs import ACCESS_TAG, by_time, message_text
from .store import KEPT_DAYS

_UNITS = re.compile(r"sirikata-(service-[\w.:-]+|(p|redis-)[\w-]+@[\w.-]+)\.service", re.ASCII)
_ACCESS_TAGS = re.compile(rf"{ACCESS_TAG}[\w.-]+", re.ASCII)
_FIELDS = "MESSAGE,MESSAGE_ID,SYSLOG_IDENTIFIER,_SYSTEMD_UNIT,UNIT,OBJECT_SYSTEMD_UNIT,_PID,_UID"
_STARTED = "39f53479d3a045ac8e11786248231fbf"  # SD_MESSAGE_UNIT_STARTED
_CHUNK = 1 << 20  # bytes


class Entry(NamedTuple):
    """`log` is a unit or the tag of an access log.  `is_start`: systemd reports the start of that unit."""

    log: str
    microseconds: int
    source: str
    text: str
    is_start: bool = False


def entry_of(fields: dict[str, Any]) -> Entry | None:
    """None for an entry of any other program."""
    source = str(fields.get("SYSLOG_IDENTIFIER", ""))
    is_of_systemd = fields.get("_PID") == "1"

    # Only the fields with an underscore cannot be forged: systemd.journal-fields(7).
    log = str(fields.get("_SYSTEMD_UNIT"))
    if is_of_systemd:
        log = str(fields.get("UNIT"))
    elif fields.get("_UID") == "0":
        log = str(fields.get("OBJECT_SYSTEMD_UNIT", log))  # as when the journal has dropped lines

    if log == PROXY_UNIT and _ACCESS_TAGS.fullmatch(source):
        log = source
    elif not _UNITS.fullmatch(log):
        return None
    is_start = is_of_systemd and fields.get("MESSAGE_ID") == _STARTED
    microseconds = int(fields["__REALTIME_TIMESTAMP"])
    return Entry(log, microseconds, source, message_text(fields.get("MESSAGE")), is_start)


class Follower:
    """Reads the journal as it grows.  `cursor` is that of the last entry that was read; empty: none."""

    def __init__(self, cursor: str) -> None:
        self.cursor = by_time(cursor)
        # With --after-cursor, an entry would be skipped if a power cut has taken that of the cursor.
        start = f"--cursor={self.cursor}" if cursor else f"--since=-{KEPT_DAYS}d"
        # A pattern of units would match only those that exist now, so all entries are read.
        options = ["--follow", "--no-tail", "--all", "--quiet", "--output=json", f"--output-fields={_FIELDS}"]
        self._process = subprocess.Popen(["journalctl", *options, start], stdout=subprocess.PIPE)
        self._rest = b""

    def read(self, timeout: float) -> list[Entry]:
        """The next entries, as soon as there are any.  Raises EOFError if journalctl has ended."""
        assert self._process.stdout
        if not select.select([self._process.stdout], [], [], timeout)[0]:
            return []
        chunk = os.read(self._process.stdout.fileno(), _CHUNK)
        if not chunk:
            raise EOFError("journalctl has ended")
        *lines, self._rest = (self._rest + chunk).split(b"\n")

        entries = []
        for line in lines:
            fields = json.loads(line.decode(errors="replace"))
            cursor = by_time(fields["__CURSOR"])
            entry = entry_of(fields)
            if entry and cursor != self.cursor:
                entries.append(entry)
            self.cursor = cursor
        return entries
