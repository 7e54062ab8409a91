"""The logs of a service, from every node that ever ran it: the script that reads them, and its output.

Each node keeps the entries of its journal in files, and copies of those of two other nodes.  The lines of a
service's own log file are on its node alone.  They take the time of the file's last change, so that the
latest node comes last.  Man pages: journalctl(1), systemd.journal-fields(7).
"""

import json
import re
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

from ...node.shared import logs as kept
from ...node.shared.contract import SERVICE_UNIT_PREFIX
from ..errors import Problem, named, shown
from ..printable import is_printable
from ..templates import script

# Between the journal's entries and the log file; no entry starts with it, as they are JSON objects.
_FILE = "=== file "
_KEPT = "=== kept "
# The time and the source that stand before the text of a kept line.
_FIELDS = r"(?:[0-9]{16}\x1f[^\x1f]*\x1f)?+"


@dataclass(frozen=True, kw_only=True)
class LogLine:
    """A line in the log of a service, by the service itself or by systemd.

    when    seconds since 1970; `dated` says whether it is the line's own time, or that of its file
    owner   the id of its service, database or Redis, among the lines of several
    source  who wrote it, as the journal has it, for example python3 or systemd; empty for a file
    part    its number among the lines of one entry of the journal
    """

    node: str
    when: float
    text: str
    source: str = ""
    dated: bool = True
    owner: str = ""
    part: int = 0


@dataclass(frozen=True, kw_only=True)
class Place:
    """The position in a node's logs: the journal's cursor, the file's inode and length in bytes."""

    cursor: str = ""
    inode: str = ""
    size: int = 0


@dataclass(frozen=True, kw_only=True)
class Selection:
    """The lines of a log that are wanted.

    lines   the most lines, from the end
    since   the earliest time, and `until` the latest, in seconds since 1970; 0: any
    grep    a text that they contain, in upper or lower case
    status  that of a request, in which x stands for any digit, such as 5xx
    """

    lines: int
    since: int = 0
    until: int = 0
    grep: str = ""
    status: str = ""

    @property
    def pattern(self) -> str:
        """The expression of `grep` and `status`, for PCRE and for Python; empty for any line."""
        conditions = []
        if self.grep:
            conditions.append(f"(?=.*{re.escape(self.grep)})")
        if self.status:
            conditions.append(f"(?=.* {self.status.replace('x', '[0-9]')} [0-9]+ bytes )")
        return f"(?i)^{_FIELDS}{''.join(conditions)}" if conditions else ""

    def covers(self, when: float) -> bool:
        return self.since <= when <= (self.until or when)

    def problems(self) -> list[Problem]:
        problems = []
        if self.status and not re.fullmatch("[1-5][0-9x]{2}", self.status):
            text = f"{named('status')} must be a status such as 404, or 5xx, got {shown(self.status)}"
            problems.append(Problem("", "status", text))
        if not is_printable(self.grep):
            problems.append(Problem("", "grep", f"{named('grep')} must be text on one line"))
        if self.until and self.until < self.since:
            problems.append(
                Problem("", "until", f"{named('until')} is earlier than {named('since')}: swap them")
            )
        return problems


def unit(service_id: str) -> str:
    """The systemd unit of a service on the node that runs it."""
    return f"{SERVICE_UNIT_PREFIX}{service_id}.service"


def database_units(database_id: str) -> str:
    """A pattern for the units of a database: those of Patroni with PostgreSQL, and that of its backups."""
    return f"sirikata-p*@{database_id}.service"


def log_script(units: str, log: str, selection: Selection, place: Place | None = None) -> str:
    """Print the selected lines of `units` and of the file `log`, or this node's own after a `place`."""
    return _script(selection, place, unit=units, tag="", log=log)


def access_script(service_id: str, selection: Selection, place: Place | None = None) -> str:
    """Like log_script(), for the requests to a service that the proxies have received."""
    return _script(selection, place, unit="", tag=f"{kept.ACCESS_TAG}{service_id}", log="")


def _script(selection: Selection, place: Place | None, **source: str) -> str:
    files = ["services/log.sh"] if place else ["services/kept-log.sh", "services/log.sh"]
    read = place or Place()
    return script(
        *files,
        **source,
        mark=_FILE,
        kept_mark=_KEPT,
        folder=kept.FOLDER,
        saved=kept.CURSOR,
        lines="" if place else selection.lines,
        cursor=read.cursor,
        inode=read.inode,
        past=read.size,
        since=selection.since or "",
        before=selection.until or "",
        text=selection.grep,
        pattern=selection.pattern,
    )


def last_run_script(service_id: str, log: str, lines: int, *, has_failed: bool) -> str:
    """Like log_script(), for the latest run of a service on a node, or for the latest that has failed."""
    files = ("services/last-run.sh", "services/log.sh")
    return script(
        *files,
        id=service_id,
        failed="yes" if has_failed else "",
        unit=unit(service_id),
        log=log,
        mark=_FILE,
        lines=lines,
        cursor="",
        inode="",
        past=0,
    )


def parse_log(node: str, text: str, place: Place | None = None) -> tuple[list[LogLine], Place]:
    """The lines in the output of log_script(), and the new position; anything else is ignored."""
    repeated = place.cursor if place else None
    place = place or Place()
    entries, marker, file = f"\n{text}".partition(f"\n{_FILE}")
    lines = []
    origin = node
    for line in entries.split("\n"):
        if line.startswith(_KEPT):
            origin = line.split()[-2]
        elif fields := kept.from_line(line):
            lines += _lines(origin, *fields)
        elif entry := _journal_entry(line):
            place = replace(place, cursor=kept.by_time(entry.get("__CURSOR", "")))
            if place.cursor != repeated:
                source = str(entry.get("SYSLOG_IDENTIFIER", ""))
                message = kept.message_text(entry.get("MESSAGE"))
                lines += _lines(node, int(entry.get("__REALTIME_TIMESTAMP", "0")), source, message)
    if marker:
        head, _, body = file.partition("\n")
        inode, size, changed = head.split()
        place = replace(place, inode=inode, size=int(size))
        lines += [
            LogLine(node=node, when=float(changed), text=line, dated=False) for line in body.splitlines()
        ]
    return lines, place


def _journal_entry(line: str) -> dict[str, Any]:
    try:
        entry = json.loads(line)
    except ValueError:
        return {}
    return entry if isinstance(entry, dict) else {}


def _lines(node: str, microseconds: int, source: str, message: str) -> list[LogLine]:
    texts = message.replace(kept.SEPARATOR, " ").splitlines()
    return [
        LogLine(node=node, when=microseconds / 1e6, text=text, source=source, part=part)
        for part, text in enumerate(texts)
    ]


def copy_ages(text: str) -> dict[str, int]:
    """The seconds since each node's last line has arrived, by the output of log_script()."""
    entries = f"\n{text}".partition(f"\n{_FILE}")[0]
    return {node: int(age) for node, age in re.findall(rf"\n{_KEPT}(\S+) (-?\d+)(?=\n|$)", entries)}


def merged(lines: Sequence[LogLine], last: int | None = None) -> list[LogLine]:
    """Lines of several nodes by time, each once and each node's in their own order; or only the `last`."""
    dated = dict.fromkeys(line for line in lines if line.dated)
    ordered = sorted([*dated, *(line for line in lines if not line.dated)], key=lambda line: line.when)
    return ordered if last is None else ordered[max(0, len(ordered) - last) :]
