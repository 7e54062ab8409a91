"""The files in which each node keeps the logs of its services, and copies of those of other nodes.

    FOLDER/NODE/LOG/SEGMENT

LOG is the name of a unit, the tag of an access log, or USAGE.  SEGMENT is the time at which the file was
begun.  A line has three fields: its time in microseconds, the program that wrote it, and its text.
templates/services/kept-log.sh reads them.
"""

import re

FOLDER = "/var/lib/sirikata-cluster/logs"
# The journal's cursor of an entry up to which this node's own files are complete.
CURSOR = f"{FOLDER}/cursor"
ACCESS_TAG = "sirikata-access-"  # followed by the id of a service
USAGE = "usage"  # a line for each minute: usage.py

SEPARATOR = "\x1f"
# In place of a line feed, which str.splitlines() takes it for.
_LINE_BREAK = "\x1e"


def as_line(microseconds: int, source: str, text: str) -> str:
    fields = (f"{microseconds:016}", source, text)
    line = SEPARATOR.join(field.replace(SEPARATOR, " ") for field in fields)
    return line.replace("\n", _LINE_BREAK) + "\n"


def from_line(line: str) -> tuple[int, str, str] | None:
    """The three fields; None for a line that a power cut has damaged."""
    fields = line.split(SEPARATOR)
    if len(fields) != 3 or len(fields[0]) != 16 or not fields[0].isdecimal():
        return None
    return int(fields[0]), fields[1], fields[2]


def by_time(cursor: str) -> str:
    """A cursor of the journal without its sequence number, so that its boot and its time count.

    After a power cut, the journal gives the numbers of lost entries to new ones, which would be skipped.
    """
    return re.sub(r"^s=\w+;i=\w+;", "", cursor)


def message_text(message: object) -> str:
    """The field MESSAGE in the JSON of journalctl(1), which gives bytes that are not UTF-8 as numbers."""
    if isinstance(message, list):
        return bytes(byte for byte in message if isinstance(byte, int)).decode(errors="replace")
    return message if isinstance(message, str) else ""
