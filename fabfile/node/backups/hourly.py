"""backups.hourly: each node's timer runs it.  It backs up new certificates, Redis and data folders."""

import glob
import hashlib
import json
import os
import signal
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime
from typing import NoReturn

from .. import files
from ..actions import Failure
from ..proxy import layout as proxy
from ..quorum import standing
from ..redis import backups as redis
from ..shared.backups import Repository
from . import documents, folders, nights, places, restic, settings


def back_up_certificates(repository: Repository) -> None:
    """The nodes renew them without a command.  A node with outdated ones finds these backed up."""
    paths = sorted(glob.glob(f"{proxy.FOLDER}/acme-*.pem"))
    certificates = {os.path.basename(path): files.read_text(path) for path in paths}
    checksum = hashlib.sha256(json.dumps(certificates).encode()).hexdigest()[:16]
    if certificates and not any(checksum in snapshot["tags"] for snapshot in restic.snapshots(repository)):
        documents.put(repository, certificates, f"certificates,{checksum}")


def _is_due(repository: Repository) -> bool:
    """For a Redis, whose last backup may have been made by another node."""
    hours = repository.get("hours", 1)
    return hours == 1 or nights.is_due(restic.last_time(repository), datetime.now().astimezone(), hours)


def _require_place(repository: Repository) -> None:
    places.require_own(repository)
    if places.files_of(repository).is_empty():
        raise Failure(f"{repository['place']} has lost its repositories. If it is a file server, mount it")


@contextmanager
def _noting(problems: dict[str, str], subject: str) -> Iterator[None]:
    try:
        yield
    except (Failure, OSError) as error:
        problems[subject] = f"the hourly backup of {subject} has failed: {error}"
        print(problems[subject], file=sys.stderr)


def _give_up(*_: object) -> NoReturn:
    raise Failure("it took too long, or was stopped")


def main(_arguments: list[str]) -> int:
    signal.signal(signal.SIGTERM, _give_up)
    known = settings.read()
    problems: dict[str, str] = {}
    with _noting(problems, "the cluster"):
        _require_place(known["secrets"])
        for redis_id, repository in known["redis"].items():
            with _noting(problems, redis_id):
                if redis.is_primary(redis_id) and _is_due(repository):
                    redis.back_up(redis_id, repository, is_hourly=True)
        if known["certificates"]:
            back_up_certificates(known["secrets"])
        for folder in known["folders"]:
            with _noting(problems, folder["service"]):
                folders.back_up_if_due(folder)
    # A node that is cut off has an alert of its own.  This one would outlast it until the next hour.
    if not problems or standing.denial() != standing.NO_QUORUM:
        files.replace(settings.PROBLEMS, json.dumps(problems).encode())
    return 1 if problems else 0
