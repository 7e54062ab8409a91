"""Which backup and which WAL lead to the state of a database at some moment, and whether all of it is there.

Each new primary begins a timeline.  After a failure it continues the one before.  After a restore it leaves
that at the moment that was restored, so the newest timeline does not lead to everything that there has been.
PostgreSQL's manual: "Timelines" in "Continuous Archiving and Point-in-Time Recovery".
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from typing import Any

from ...node.shared.messages import Target
from ..errors import UsageError
from . import repository
from .repository import Backup, Repository, position

SEGMENT = 16 << 20  # bytes
# The bytes of a segment's header and of a checkpoint record.
_CHECKPOINT_END = 0xA0
# What a history file says of a timeline that continues to the end of its parent.
_TO_THE_END = "no recovery target specified"


@dataclass(frozen=True, kw_only=True)
class Timeline:
    """A timeline.

    since      the seconds of its beginning, since 1970
    left       where it left each of those before it, by their numbers; empty without a history file
    parent     the one that it comes from, and whether it `continues` that to its end
    """

    number: int
    since: float = 0
    left: Mapping[int, int] = field(default_factory=dict)
    parent: int = 0
    continues: bool = False

    def has(self, backup: Backup) -> bool:
        """Whether the state of that backup is in its history."""
        return backup.timeline == self.number or backup.end <= self.left.get(backup.timeline, -1)

    def holder(self, segment: int) -> int:
        """The timeline whose file has that segment.  A new timeline copies the segment in which it begins."""
        for number, end in sorted(self.left.items()):
            if segment < end // SEGMENT:
                return number
        return self.number


@dataclass(frozen=True, kw_only=True)
class Run:
    """Consecutive WAL segments of a timeline, by their numbers; the last was archived at `time`."""

    timeline: int
    first: int
    last: int
    time: float


@dataclass(frozen=True, kw_only=True)
class Inventory:
    """The content of a repository.  Its timelines are in the order of their numbers."""

    repository: Repository
    timelines: Sequence[Timeline] = ()
    runs: Sequence[Run] = ()


@dataclass(frozen=True, kw_only=True, order=True)
class End:
    """The last WAL segment with writes of a database that was shut down."""

    timeline: int
    segment: int


def inventory(answer: Mapping[str, Any]) -> Inventory:
    """The content of a repository, from inventory() in the nodes' postgresql/repository.py."""
    content = repository.parse(answer["info"])
    content = replace(content, owner=answer.get("successor") or content.owner)
    runs = [Run(**run) for run in answer["runs"]]

    timelines = {1: Timeline(number=1)}
    for name, file in answer["histories"].items():
        timeline = _timeline(name, file["text"], file["time"])
        timelines[timeline.number] = timeline

    # A history file may be missing, or have been archived long after its timeline began.
    signs = [(backup.timeline, _seconds(backup)) for backup in content.backups]
    signs += [(run.timeline, run.time) for run in runs]
    for number, time in signs:
        timeline = timelines.get(number, Timeline(number=number, since=time))
        timelines[number] = replace(timeline, since=min(timeline.since, time))

    ordered = [timelines[number] for number in sorted(timelines)]
    return Inventory(repository=content, timelines=ordered, runs=runs)


def _timeline(name: str, history: str, since: float) -> Timeline:
    timeline = Timeline(number=int(name.partition(".")[0], 16), since=since)
    rows = [line.split("\t") for line in history.splitlines() if line.count("\t") == 2]
    if not rows:
        return timeline
    left = {int(number): position(end) for number, end, _ in rows}
    parent, _, reason = rows[-1]
    return replace(timeline, left=left, parent=int(parent), continues=reason == _TO_THE_END)


def _seconds(backup: Backup) -> float:
    return datetime.fromisoformat(backup.time).timestamp()


def at(timelines: Sequence[Timeline], moment: datetime | None) -> Timeline:
    """The timeline to follow to the state at a moment; None: now."""
    if moment is None:
        return timelines[-1]
    chosen = timelines[0]
    for timeline in timelines:
        # A new primary needs a moment to begin its own, which then has the last writes of the old one.
        successor = timeline.parent == chosen.number and timeline.continues
        if successor or timeline.since <= moment.timestamp():
            chosen = timeline
    return chosen


def target(content: Inventory, moment: datetime | None = None, end: End | None = None) -> Target:
    """The way to the state at a moment; None: to the newest state.

    `end` is where the database was shut down, if that is known.  Raises UsageError if there is no way.
    """
    timeline = at(content.timelines, moment)
    if end and moment is None:
        numbered = {each.number: each for each in content.timelines}
        timeline = numbered.get(end.timeline, Timeline(number=end.timeline))
    backup = _start(content.repository.backups, timeline, moment)

    last = _last_segment(content, timeline, backup)
    if end and end.timeline == timeline.number:
        last = max(last, end.segment)
    gap, complete_until = _first_gap(content, timeline, backup, last)
    # The times of files are in whole seconds.
    if gap and (moment is None or moment.timestamp() > complete_until + 1):
        limit = datetime.fromtimestamp(complete_until, UTC).isoformat(sep=" ")
        raise UsageError(
            f"the WAL segment {gap} is missing in the archive. Choose a time before {limit}, or after a"
            " later backup"
        )
    return Target(
        label=backup.label,
        timeline=timeline.number,
        until=moment.isoformat() if moment else "",
        last=last,
        gap=gap,
        newest=content.timelines[-1].number,
    )


def _start(backups: Sequence[Backup], timeline: Timeline, moment: datetime | None) -> Backup:
    """The last backup from which that timeline leads to the state at a moment."""
    if not backups:
        raise UsageError("there is no backup")
    earlier = [backup for backup in backups if moment is None or _seconds(backup) <= moment.timestamp()]
    if not earlier:
        raise UsageError(f"there is no backup from before {moment}: the first one is of {backups[0].time}")
    for backup in reversed(earlier):
        if timeline.has(backup):
            return backup
    cause = "" if timeline.left else f", because {timeline.number:08X}.history is missing in the archive"
    raise UsageError(f"no backup leads to timeline {timeline.number}{cause}. Choose an earlier time")


def _last_segment(content: Inventory, timeline: Timeline, backup: Backup) -> int:
    segments = [(backup.end - 1) // SEGMENT]
    segments += [run.last for run in content.runs if run.timeline == timeline.number]
    if timeline.left:
        beginning = timeline.left[timeline.parent] // SEGMENT
        # Without the first file after a restore, PostgreSQL would replay the writes that the restore undid.
        segments.append(beginning - 1 if timeline.continues else beginning)
    return max(segments)


def _first_gap(content: Inventory, timeline: Timeline, backup: Backup, last: int) -> tuple[str, float]:
    """The name of the first missing segment after a backup, if any, and the time of the WAL before it."""
    segment = backup.start // SEGMENT
    time = _seconds(backup)
    while segment <= last:
        holder = timeline.holder(segment)
        runs = [run for run in content.runs if run.timeline == holder and run.first <= segment <= run.last]
        if not runs:
            return f"{holder:08X}{segment >> 8:08X}{segment & 0xFF:08X}", time
        time = runs[0].time
        segment = runs[0].last + 1
        if holder in timeline.left:
            segment = min(segment, timeline.left[holder] // SEGMENT)
    return "", time


def restorable_since(content: Inventory) -> str:
    """The time of the oldest backup after which no WAL is missing; empty if there is none."""
    timeline = at(content.timelines, None)
    for backup in content.repository.backups:
        if timeline.has(backup):
            gap, _ = _first_gap(content, timeline, backup, _last_segment(content, timeline, backup))
            if not gap:
                return backup.time
    return ""


def shutdown_end(control: Mapping[str, str]) -> End | None:
    """Where a stopped server ends, by its pg_controldata; None unless that is a primary's clean shutdown.

    A primary that archives completes its segment, and writes its last checkpoint at the start of the next.
    """
    if not control.get("Database cluster state", "").startswith("shut down"):
        return None
    checkpoint = position(control["Latest checkpoint location"])
    redo = position(control["Latest checkpoint's REDO location"])
    replayed = position(control["Minimum recovery ending location"])
    segment_start = checkpoint - checkpoint % SEGMENT
    if checkpoint != redo or max(checkpoint, replayed) > segment_start + _CHECKPOINT_END:
        return None
    timeline = int(control["Latest checkpoint's TimeLineID"])
    return End(timeline=timeline, segment=checkpoint // SEGMENT - 1)
