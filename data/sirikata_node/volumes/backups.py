"""volumes.backups: each node's timer runs it every hour.  The first that finds a backup due makes it."""

import json
import sys
import time
from datetime import datetime
from typing import TypedDict

from .. import files, locks
from ..actions import Failure
from ..backups import restic
from ..backups.nights import NIGHTLY, is_due
from ..backups.settings import Repository
from . import brick, compare, layout, mount, settings, sizes

_RETENTION = ("--keep-within=7d", "--keep-weekly=5")


class Record(TypedDict):
    """The `place` of a volume's backups, the `time` of the last good one, and the `error` of a later one."""

    place: str
    time: float
    error: str


def record(volume: str, repository: Repository) -> Record:
    """Backups in an earlier place do not count."""
    content = files.read_bytes(_record_file(volume))
    known: Record | None = json.loads(content) if content else None
    if known and known["place"] == repository["place"]:
        return known
    return Record(place=repository["place"], time=0, error="")


def back_up(volume: str, repository: Repository, *, tag: str = "", only_if_due: bool = False) -> None:
    """Make and check a backup, after any that another node is making.  Raises Failure, OSError."""
    with locks.held(f"{layout.home(volume)}/backup.lock"):
        known = record(volume, repository)
        hours = repository.get("hours", NIGHTLY)
        if only_if_due and not is_due(known["time"], datetime.now().astimezone(), hours):
            return
        try:
            compare.call("--volume", volume)
            restic.back_up(repository, layout.home(volume), tag)
            restic.maintain(repository, *_RETENTION, only_if_due=only_if_due)
        except (Failure, OSError) as error:
            known["error"] = str(error)
            raise
        else:
            known["time"] = time.time()
            known["error"] = ""
        finally:
            files.replace(_record_file(volume), json.dumps(known).encode())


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
