"""The repository of a volume.  Each snapshot has one folder, `files`.  restic's manual, "Scripting"."""

import json
import os
import re
from datetime import datetime
from typing import Any, TypedDict

from ..actions import Failure
from ..commands import Result, run
from . import bulk, layout
from .settings import Repository

# The exit code of a backup that could not read everything.
_INCOMPLETE = 3
_VANISHED = re.compile("no such file or directory|stale (NFS )?file handle", re.IGNORECASE)
_ABSENT = re.compile("no such file or directory|key does not exist|repository does not exist")
_RETENTION = ("--keep-within=7d", "--keep-weekly=5")


class Snapshot(TypedDict):
    """`time` is in whole seconds since 1970."""

    id: str
    time: int
    cluster: str
    tags: list[str]


def identity(repository: Repository) -> str:
    """The id of a repository; empty if there is none at its place.  Raises Failure."""
    result = _run(repository, "--no-lock", "cat", "config")
    if not result.ok and _ABSENT.search(result.err):
        return ""
    return str(json.loads(_output(repository, result))["id"])


def create(repository: Repository) -> None:
    _must(repository, "init")


def snapshots(repository: Repository) -> list[Snapshot]:
    """Oldest first; none if there is no repository."""
    if not identity(repository):
        return []
    listed: list[dict[str, Any]] = json.loads(_must(repository, "--no-lock", "snapshots", "--json"))
    return [
        Snapshot(
            id=item["short_id"],
            time=_seconds(item["time"]),
            cluster=item["hostname"],
            tags=item.get("tags", []),
        )
        for item in listed
    ]


def _seconds(text: str) -> int:
    """Python 3.10 reads neither nanoseconds nor Z."""
    return int(datetime.fromisoformat(re.sub(r"\.\d+", "", text).replace("Z", "+00:00")).timestamp())


def back_up(repository: Repository, volume: str, tag: str = "") -> None:
    """Make a snapshot, expire old ones, and verify the repository.  The caller is the only writer."""
    # A node that was lost during a backup has left its lock.
    _must(repository, "unlock", "--remove-all")
    host = f"--host={repository['cluster']}"
    tags = [f"--tag={tag}"] if tag else []
    result = _run(repository, "backup", "--quiet", "--json", host, *tags, "files", folder=layout.home(volume))
    if result.code == _INCOMPLETE:
        _require_whole(repository, result)
    else:
        _output(repository, result)

    _must(repository, "forget", "--quiet", "--prune", host, *_RETENTION)
    # All structures, and in the course of a week all data.
    _must(repository, "check", "--quiet", f"--read-data-subset={datetime.now().astimezone().isoweekday()}/7")


def _require_whole(repository: Repository, result: Result) -> None:
    """Files may be deleted during a backup.  A snapshot that lacks others must not be the one restored."""
    errors = [line for line in result.err.splitlines() if '"message_type":"error"' in line]
    # restic 0.14 prints the number of an error: ENOENT and ESTALE.
    lasting = [line for line in errors if not (_VANISHED.search(line) or re.search(r'"Err":(2|116)\b', line))]
    if not lasting:
        return
    summary = json.loads(result.out.splitlines()[-1])
    _must(repository, "forget", "--quiet", summary["snapshot_id"])
    raise Failure(f"restic cannot read {json.loads(lasting[0]).get('item', 'all files')}")


def restore(repository: Repository, snapshot: str, folder: str, path: str = "") -> None:
    """Unpack a snapshot, or one path of it, as FOLDER/files.  The written files are verified."""
    only = ["--include=/files/" + re.sub(r"[][*?\\]", r"\\\g<0>", path)] if path else []
    arguments = ["--no-lock", "restore", "--quiet", "--verify", f"--target={folder}", *only, snapshot]
    _output(repository, _run(repository, *arguments, folder=folder))


def _run(repository: Repository, *arguments: str, folder: str = "") -> Result:
    """`folder`: the one of a volume in which it works."""
    variables = {
        "PATH": f"{os.defpath}:/usr/sbin",
        "RESTIC_CACHE_DIR": f"{layout.ROOT}/cache",
        **repository["variables"],
    }
    words = ["nice", "restic", *arguments]
    return run(*(bulk.command(*words, cwd=folder) if folder else words), cwd="/", env=variables)


def _must(repository: Repository, *arguments: str) -> str:
    return _output(repository, _run(repository, *arguments))


def _output(repository: Repository, result: Result) -> str:
    if result.ok:
        return result.out
    fatal = [line for line in result.err.splitlines() if "Fatal: " in line]
    raise Failure(f"restic cannot use {repository['place']}: {fatal[0] if fatal else result.reason}")
