"""backups.folders ACTION: the backups of the data folders of services, and their restore: see actions.py."""

import json
import os
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import asdict
from datetime import datetime

from .. import actions, corosync, files, locks
from ..actions import Failure, remove_folder
from ..service import pause
from ..shared.backups import HOME, RECORDS, Folder, Record
from . import copies, nights, owners, restic

_RETENTION = ("--keep-within=7d", "--keep-weekly=5")
# Two scratch folders, since the timer may back up one service while fetched files of another wait.
_COPY = "copy"
_FETCHED = "fetched"


def adopt(folder: Folder) -> None:
    """Record that this machine has the data, so that its timer backs them up.  Raises Failure."""
    restic.create(folder["repository"])
    with _locked():
        if _record(folder) is None:
            _save(folder, Record(folder["folder"], folder["repository"]["place"]))


def back_up(folder: Folder) -> None:
    """Make and check a backup.  Raises Failure, OSError."""
    with _locked():
        record = _record(folder)
        assert record
        _attempt(folder, record, is_hourly=False)


def back_up_if_due(folder: Folder) -> None:
    """For the timer.  Raises Failure, OSError."""
    with _locked():
        record = _record(folder)
        # A machine that was replaced may still run, and its outdated files must not become the last backup.
        if record is None or not corosync.has_quorum():
            return
        now = datetime.now().astimezone()
        hours = folder["repository"].get("hours", nights.NIGHTLY)
        # Another attempt would pause the service each hour, to no avail.
        if not nights.is_due(record.gave_up, now, hours):
            raise Failure(record.error)
        if record.error or nights.is_due(record.time, now, hours):
            _attempt(folder, record, is_hourly=True)


def fetch(folder: Folder, snapshot: str, tags: list[str]) -> str:
    """Unpack a backup in this node's scratch folder.  Returns the path of its files."""
    with _locked():
        scratch = _new_scratch(_FETCHED)
        restic.restore(folder["repository"], snapshot, scratch)
        [name] = os.listdir(scratch)
        owners.renumber(f"{scratch}/{name}", tags)
        return f"{scratch}/{name}"


def discard() -> None:
    """Delete what a restore has left of the fetched files."""
    with _locked():
        remove_folder(f"{HOME}/{_FETCHED}")


def _attempt(folder: Folder, record: Record, *, is_hourly: bool) -> None:
    began = time.time()
    record.limit = folder["limit"]
    record.gave_up = 0
    try:
        outcome = _make_snapshot(folder)
        record.time = began
        record.paused = outcome.paused
        record.consistent = outcome.consistent
        restic.maintain(folder["repository"], *_RETENTION, only_if_due=is_hourly)
        if not (outcome.paused or outcome.consistent):
            raise Failure(
                f"{HOME} has no room for the copy that a short pause needs, and files changed while they were"
                " read, so a database may not start from this backup. Free some space"
            )
        record.error = ""
    except pause.TooLong as error:
        record.gave_up = began
        record.error = (
            f"a pause of {folder['limit']} s was too short to copy its changes. Raise 'backup-pause'"
        )
        raise Failure(record.error) from error
    except (Failure, OSError) as error:
        record.error = str(error)
        raise
    finally:
        _save(folder, record)
        remove_folder(f"{HOME}/{_COPY}")


def _make_snapshot(folder: Folder) -> copies.Outcome:
    path = os.path.realpath(folder["path"])
    if not os.path.isdir(path):
        raise Failure(f"{folder['path']} is not a folder. Create it, or correct 'data'")
    tags = owners.tags(path) if folder["has_node_users"] else []

    scratch = _new_scratch(_COPY)
    try:
        outcome = copies.make(path, f"{scratch}/files", folder["paused"], folder["limit"])
    except copies.NoRoom:
        return _snapshot_without_pause(folder, path, tags)
    restic.back_up(folder["repository"], scratch, ",".join(tags))
    return outcome


def _snapshot_without_pause(folder: Folder, path: str, tags: list[str]) -> copies.Outcome:
    """A backup of the live files, which is as good as any if none of them changes meanwhile."""
    began = copies.watch(path)
    restic.back_up(folder["repository"], os.path.dirname(path), ",".join(tags), name=os.path.basename(path))
    return copies.Outcome(0, consistent=not copies.changed(path, began))


def _new_scratch(name: str) -> str:
    scratch = f"{HOME}/{name}"
    remove_folder(scratch)
    os.mkdir(scratch, 0o700)
    return scratch


@contextmanager
def _locked() -> Iterator[None]:
    """All folders share the file of records and the scratch folders."""
    os.makedirs(HOME, exist_ok=True)
    with locks.held(f"{HOME}/lock"):
        yield


def _records() -> dict[str, Record]:
    by_name = json.loads(files.read_bytes(f"{HOME}/{RECORDS}") or b"{}")
    return {name: Record(**values) for name, values in by_name.items()}


def _record(folder: Folder) -> Record | None:
    """A record of another folder or of another repository does not count."""
    record = _records().get(folder["name"])
    if record and (record.folder, record.place) == (folder["folder"], folder["repository"]["place"]):
        return record
    return None


def _save(folder: Folder, record: Record) -> None:
    records = _records() | {folder["name"]: record}
    content = json.dumps({name: asdict(known) for name, known in records.items()})
    files.replace(f"{HOME}/{RECORDS}", content.encode())


def main(arguments: list[str]) -> int:
    os.umask(0o022)
    return actions.dispatch((adopt, back_up, fetch, discard), arguments)
