"""A repository of restic.  Each snapshot has one folder, usually `files`.  restic's manual, "Scripting"."""

import json
import os
import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass
from datetime import date, datetime
from typing import Any

from .. import files
from ..actions import Failure
from ..commands import Result, run
from ..shared.backups import Repository, Snapshot
from ..shared.volumes import layout
from ..volumes import bulk
from . import places

# The exit code of a backup that could not read everything.
_INCOMPLETE = 3
_VANISHED = re.compile("no such file or directory|stale (NFS )?file handle", re.IGNORECASE)
_WRONG_PASSWORD = "wrong password or no key found"
PROGRAM = "/usr/bin/restic"
# In the repository, since any node may make the next backup.  restic ignores the file.
_CHECKS = "checks.json"
_MOST_ATTEMPTS = 3


@dataclass
class _Checks:
    """The `attempts` to check a repository on a `day`, and the `error` of the last one."""

    day: str
    attempts: int = 0
    error: str = ""


def identity(repository: Repository) -> str:
    """The id of a repository; empty if there is none at its place.  Raises Failure."""
    require_known_region(repository)
    if not places.files_of(repository).read("config"):
        return ""
    return str(json.loads(_must(repository, "--no-lock", "cat", "config"))["id"])


def accepts_password(repository: Repository) -> bool:
    """Raises Failure if an existing repository cannot be read for another reason."""
    result = _run(repository, "--no-lock", "cat", "config")
    return _WRONG_PASSWORD not in result.err and bool(_output(repository, result))


def require_known_region(repository: Repository) -> None:
    """restic has a list of Amazon's endpoints, and sends the requests for any other region to us-east-1."""
    location = repository["variables"]["RESTIC_REPOSITORY"]
    amazon = re.match(r"s3:https://s3\.([a-z0-9-]+)\.amazonaws\.com/", location)
    if amazon and f".{amazon[1]}.amazonaws.com".encode() not in files.read_bytes(PROGRAM):
        raise Failure(
            f"this node's restic does not know the region {amazon[1]}. Use a bucket in an older region"
        )


def create(repository: Repository) -> None:
    """Create it, unless it exists."""
    if not identity(repository):
        _must(repository, "init")


def snapshots(repository: Repository) -> list[Snapshot]:
    """Oldest first; none if there is no repository."""
    if not identity(repository):
        return []
    listed: list[dict[str, Any]] = json.loads(_must(repository, "--no-lock", "snapshots", "--json"))
    return [
        Snapshot(
            id=item["short_id"],
            time=int(datetime.fromisoformat(item["time"]).timestamp()),
            cluster=item["hostname"],
            tags=item.get("tags", []),
        )
        for item in listed
    ]


def back_up(repository: Repository, folder: str, tag: str = "", *, name: str = "files") -> None:
    """Make a snapshot of FOLDER/NAME, unless another cluster has taken the repository over."""
    places.require_own(repository)
    # Only locks without a sign of life for 30 minutes: a node that is cut off may still be pruning.
    _must(repository, "unlock")
    host = f"--host={repository['cluster']}"
    tags = [f"--tag={tag}"] if tag else []
    result = _run(repository, "backup", "--quiet", "--json", host, *tags, "--", name, folder=folder)
    if result.code == _INCOMPLETE:
        _require_whole(repository, result)
    else:
        _output(repository, result)


def maintain(repository: Repository, *retention: str, only_if_due: bool = False) -> None:
    """Expire old snapshots, also of a cluster that this one has replaced, and verify the repository.

    `retention` applies unless the user has chosen how long backups are kept.
    This downloads a seventh of the repository.  So with `only_if_due` it does nothing once it has succeeded
    today, and after a few failures it only raises the last one again.  Raises Failure, OSError.
    """
    # The backup before this may have taken hours.
    places.require_own(repository)
    today = datetime.now().astimezone().date()
    checks = _read_checks(repository, today)
    if only_if_due and checks.attempts and not checks.error:
        return
    if only_if_due and checks.attempts >= _MOST_ATTEMPTS:
        raise Failure(checks.error)

    checks.attempts += 1
    checks.error = f"the check of {repository['place']} was interrupted"
    _write_checks(repository, checks)
    try:
        _expire(repository, retention)
        # All structures, and in the course of a week all data.
        _must(repository, "--no-lock", "check", "--quiet", f"--read-data-subset={today.isoweekday()}/7")
    except Failure as error:
        checks.error = str(error)
        _write_checks(repository, checks)
        raise
    _write_checks(repository, _Checks(checks.day, attempts=1))


def _read_checks(repository: Repository, day: date) -> _Checks:
    content = places.files_of(repository).read(_CHECKS)
    with suppress(ValueError, TypeError):  # it is missing or damaged
        checks = _Checks(**json.loads(content))
        if checks.day == day.isoformat():
            return checks
    return _Checks(day.isoformat())


def _write_checks(repository: Repository, checks: _Checks) -> None:
    places.files_of(repository).write(_CHECKS, json.dumps(asdict(checks)).encode())


def _expire(repository: Repository, retention: Sequence[str]) -> None:
    if "days" in repository:
        retention = [f"--keep-within={repository['days']}d"]
    # One group, since the host and the path of the snapshots may change.
    result = _run(repository, "forget", "--quiet", "--prune", "--group-by=", *retention)
    # The lock of a node that was lost during a backup only postpones that.
    if "already locked" not in result.err:
        _output(repository, result)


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


def last_time(repository: Repository) -> int:
    """The time of the last snapshot; 0 if there is none."""
    return max((snapshot["time"] for snapshot in snapshots(repository)), default=0)


def restore(repository: Repository, snapshot: str, folder: str, path: str = "") -> None:
    """Unpack a snapshot, or one path of it, as FOLDER/files.  The written files are verified."""
    only = ["--include=/files/" + re.sub(r"[][*?\\]", r"\\\g<0>", path)] if path else []
    arguments = ["--no-lock", "restore", "--quiet", "--verify", f"--target={folder}", *only, snapshot]
    _output(repository, _run(repository, *arguments, folder=folder))


def _run(repository: Repository, *arguments: str, folder: str = "") -> Result:
    """`folder`: where it works, which may be in a volume."""
    # The cache grows with the volumes, which may have a disk of their own.
    cache = f"{layout.ROOT}/cache" if os.path.isdir(layout.ROOT) else "/var/cache/sirikata-backups"
    variables = {
        "PATH": f"{os.defpath}:/usr/sbin",
        "RESTIC_CACHE_DIR": cache,
        **repository["variables"],
    }
    words = ["nice", "restic", *arguments]
    if folder.startswith(layout.MOUNT):
        return run(*bulk.command(*words, cwd=folder), cwd="/", env=variables)
    return run(*words, cwd=folder or "/", env=variables)


def _must(repository: Repository, *arguments: str) -> str:
    return _output(repository, _run(repository, *arguments))


def _output(repository: Repository, result: Result) -> str:
    if result.ok:
        return result.out
    if _WRONG_PASSWORD in result.err:
        raise Failure(
            f"the backups in {repository['place']} have another key. Export the secret with which they were"
            " made, and name it as 'key' of 'backup'. For new backups, choose another folder"
        )
    fatal = [line for line in result.err.splitlines() if "Fatal: " in line]
    raise Failure(f"restic cannot use {repository['place']}: {fatal[0] if fatal else result.reason}")
