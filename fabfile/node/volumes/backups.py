"""volumes.backups: each node's timer runs it every hour.  The first that finds a backup due makes it."""

import json
import sys
import time
from datetime import datetime
from typing import TypedDict

from .. import files
from ..actions import Failure
from ..backups import restic
from ..backups.nights import NIGHTLY, is_due
from ..service.pause import TooLong
from ..shared.backups import Repository
from ..shared.volumes import layout
from . import brick, bulk, compare, mount, settings, sizes
from .disks import backups as disk_backups
from .disks import lock, use

_RETENTION = ("--keep-within=7d", "--keep-weekly=5")


class Record(TypedDict):
    """The `place` of a volume's backups, the `time` of the last good one, and the `error` of a later one.

    For a disk, the seconds for which it has `paused` the services, and when a pause last `gave_up`.
    """

    place: str
    time: float
    error: str
    paused: float
    gave_up: float


def record(volume: str, repository: Repository) -> Record:
    """Backups in an earlier place do not count."""
    content = files.read_bytes(_record_file(volume))
    known = Record(place=repository["place"], time=0, error="", paused=0, gave_up=0)
    saved = json.loads(content or b"{}")
    if saved.get("place") == known["place"]:
        known.update(saved)
    return known


def back_up(volume: str, repository: Repository, *, tag: str = "", only_if_due: bool = False) -> None:
    """Make and check a backup, after any that another node is making.  Raises Failure, OSError."""
    with bulk.locked(f"{layout.home(volume)}/backup.lock"):
        known = record(volume, repository)
        hours = repository.get("hours", NIGHTLY)
        # After a pause that was too short, another attempt would pause the services each hour, to no avail.
        last = max(known["time"], known["gave_up"])
        if only_if_due and not is_due(last, datetime.now().astimezone(), hours):
            return
        if only_if_due and use.size(volume) and not (use.is_mounted(volume) or lock.is_free(volume)):
            return
        try:
            _make_snapshot(volume, repository, tag, known)
            restic.maintain(repository, *_RETENTION, only_if_due=only_if_due)
        except (Failure, OSError) as error:
            known["error"] = str(error)
            raise
        else:
            known["time"] = time.time()
            known["error"] = ""
        finally:
            files.replace(_record_file(volume), json.dumps(known).encode())


def _make_snapshot(volume: str, repository: Repository, tag: str, known: Record) -> None:
    if not use.size(volume):
        compare.call("--volume", volume)
        restic.back_up(repository, layout.home(volume), tag)
        return

    limit = settings.pause(volume)
    try:
        known["paused"] = disk_backups.back_up(volume, repository, tag, limit)
    except TooLong as error:
        known["gave_up"] = time.time()
        raise Failure(
            f"a pause of {limit} s was too short to copy its changes. Raise 'backup-pause'"
        ) from error


def _record_file(volume: str) -> str:
    return f"{layout.home(volume)}/backup.json"


def main(_arguments: list[str]) -> int:
    known = settings.read()
    if known is None or not mount.await_working(60):
        return 0
    code = 0
    for volume, repository in known["volumes"].items():
        if brick.has_data():
            sizes.measure(volume)
        try:
            if repository:
                back_up(volume, repository, only_if_due=True)
        except (Failure, OSError) as error:
            print(f"{volume}: {error}", file=sys.stderr)
            code = 1
    return code
