"""The folder by which other programs of this node tell the monitor something, without waiting for it.

The first line of a file says what follows:

    pacemaker   the variables of an alert, one on each line: event-agent
    notice      a notice, such as `switchover db node1`
    events      events as JSON, one on each line, with their `age` in seconds: templates/alerts/record.sh

A notice names an occurrence, whose time is that of the file.
"""

import json
import os
import pwd
from contextlib import suppress
from dataclasses import asdict, dataclass, field

from .. import files, inotify
from ..shared.alerts import Event
from .state import instance

FOLDER = "/run/sirikata-events"
_LARGEST = 1 << 20  # bytes


@dataclass
class News:
    """The content of files; `notices` have their times."""

    notices: dict[str, float] = field(default_factory=dict)
    events: list[Event] = field(default_factory=list)


def notify(notice: str) -> None:
    """Leave a notice, if a monitor runs."""
    with suppress(OSError):
        files.replace(f"{FOLDER}/notice-{os.getpid()}", f"notice\n{notice}\n".encode())


def record(event: Event) -> None:
    """Add an event to the timeline, if a monitor runs."""
    line = json.dumps({**asdict(event), "id": os.urandom(6).hex(), "age": 0})
    with suppress(OSError):
        files.replace(f"{FOLDER}/event-{os.urandom(4).hex()}", f"events\n{line}\n".encode())


def parse(text: str, time: float) -> News:
    """The content of a file that was written at that time.  Raises ValueError."""
    head, *lines = text.splitlines()
    if head == "pacemaker":
        return News({_notice(lines): time})
    if head == "notice":
        return News(dict.fromkeys(lines, time))

    news = News()
    for line in lines:
        try:
            values = json.loads(line)
            news.events.append(instance(Event, {**values, "time": time - values["age"]}))
        except (KeyError, TypeError) as error:
            raise ValueError(f"not an event: {line}") from error
    return news


def _notice(variables: list[str]) -> str:
    kind, node, resource, task, code, expected, description = variables[:7]
    if kind == "node" and description == "lost":
        return f"lost {node}"
    if kind == "resource" and code != expected:
        return f"failed {resource} {node}"
    if kind == "resource" and task in ("start", "promote"):
        return f"started {resource} {node}"
    return "changed"


class Spool:
    """The folder.  It is readable for select() when a file arrives there, or in one of the `others`."""

    def __init__(self, *others: str) -> None:
        os.makedirs(FOLDER, mode=0o700, exist_ok=True)
        os.chown(FOLDER, pwd.getpwnam("hacluster").pw_uid, -1)
        # If the user has no watches left, the monitor only notices files later.
        self._watch = inotify.Watch(inotify.WRITTEN | inotify.MOVED_HERE)
        self.descriptor = self._watch.descriptor
        for folder in (FOLDER, *others):
            self._watch.add(folder)

    def take(self) -> News:
        """Read and remove the files."""
        self._watch.clear()
        news = News()
        for name in os.listdir(FOLDER):
            if name.startswith("."):
                continue
            path = f"{FOLDER}/{name}"
            with suppress(OSError, ValueError):
                text, time = _read(path)
                if not text:  # its writer has only just opened it
                    continue
                part = parse(text, time)
                news.events += part.events
                for notice, noticed in part.notices.items():
                    news.notices[notice] = max(noticed, news.notices.get(notice, 0))
            with suppress(OSError):
                os.unlink(path)
        return news


def _read(path: str) -> tuple[str, float]:
    """The folder is not root's, so no link is followed."""
    with open(os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb", buffering=0) as file:
        content = file.read(_LARGEST) or b""
        return content.decode(errors="replace"), os.fstat(file.fileno()).st_mtime
