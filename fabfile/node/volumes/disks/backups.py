"""The backup of a disk has its files as they were at one moment, and not its image."""

import os

from ...actions import Failure, remove_folder
from ...backups import copies, restic
from ...shared.backups import Repository
from . import use

_SCRATCH = "/var/lib/sirikata-cluster/backups"


def back_up(volume: str, repository: Repository, tag: str, limit: int) -> float:
    """Returns the seconds of the pause, `limit` at most.  Raises pause.TooLong, Failure, OSError."""
    scratch = f"{_SCRATCH}/disk-{volume}"
    remove_folder(scratch)
    os.makedirs(scratch, 0o700)
    try:
        # Not during the upload, since the services cannot move to another node meanwhile.
        with use.mounted(volume) as top:
            services, _ = use.users(volume)
            outcome = copies.make(f"{top}/files", f"{scratch}/files", services, limit)
        if not outcome.consistent:
            raise Failure("a job or a command has changed its files during the pause")
        restic.back_up(repository, scratch, tag)
    finally:
        remove_folder(scratch)
    return outcome.paused if services else 0
