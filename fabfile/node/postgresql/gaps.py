"""Finds WAL that the archive lacks since the last backup.

pgBackRest drops WAL beyond archive-push-queue-max, and reports success to PostgreSQL.  So only the repository
can tell.  The name of a segment is its timeline, its folder and its place there, 8 digits each.
"""

import re
from collections.abc import Collection

from .repository import Repository

_SEGMENT = re.compile(r"[0-9A-F]{24}")
_FOLDER = re.compile(r"[0-9A-F]{16}")
_SEGMENTS_IN_FOLDER = 256


def find(repository: Repository, last_archived: str) -> str:
    """A segment that is missing after the last backup; empty if none is.  Raises Failure.

    `last_archived` is the last file that PostgreSQL takes for archived.
    """
    info = repository.info()
    if not info["backup"]:
        return ""
    start = info["backup"][-1]["archive"]["start"]
    archive = f"archive/{repository.server.id}/{info['archive'][-1]['id']}"

    folders = [name for name in repository.call("repo-ls", archive).split() if _FOLDER.fullmatch(name)]
    # Weeks of older WAL are not listed.  A timeline may begin in the folder after that of its parent.
    lowest = min((int(name[8:], 16) for name in folders if name >= start[:16]), default=0) - 1
    stored: set[str] = set()
    for folder in folders:
        if int(folder[8:], 16) >= lowest:
            files = repository.call("repo-ls", f"{archive}/{folder}").split()
            stored.update(name[:24] for name in files if name[24:25] == "-")
    return missing(stored, start, last_archived)


def missing(stored: Collection[str], start: str, last_archived: str) -> str:
    """The last segment of the first gap after the segment `start`; empty if there is no gap."""
    first_of_timeline: dict[str, str] = {}
    first_with_position: dict[str, str] = {}
    for segment in sorted(stored):
        first_of_timeline.setdefault(segment[:8], segment)
        first_with_position.setdefault(segment[8:], segment)

    for segment in sorted(stored):
        if segment <= start:
            continue
        previous = _previous(segment)
        # A timeline continues any earlier one: after a restore, that is not the last.
        begins_timeline = first_of_timeline[segment[:8]] == segment and segment[:8] != start[:8]
        continues = begins_timeline and first_with_position.get(previous[8:], segment) < segment
        if previous not in stored and not continues:
            return previous

    if _SEGMENT.fullmatch(last_archived) and last_archived > start and last_archived not in stored:
        return last_archived
    return ""


def _previous(segment: str) -> str:
    number = int(segment[8:16], 16) * _SEGMENTS_IN_FOLDER + int(segment[16:], 16)
    folder, place = divmod(number - 1, _SEGMENTS_IN_FOLDER)
    return f"{segment[:8]}{folder:08X}{place:08X}"
