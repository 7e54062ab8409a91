"""The backups of a Redis: its snapshot as files/dump.rdb, in a repository of restic."""

import os
from contextlib import AbstractContextManager

from .. import files, locks
from ..actions import Failure, remove_folder
from ..backups import restic
from ..polling import wait_until
from ..shared.backups import Repository
from . import client, look, member
from .member import Member

_RETENTION = ("--keep-within=1d", "--keep-daily=7", "--keep-weekly=5")
_TIMEOUT = 30  # seconds for an answer, which waits for the fork of a large server
_POLL_INTERVAL = 0.2  # seconds


def snapshot_lock(redis_id: str) -> AbstractContextManager[None]:
    """All snapshots of a server have the same file."""
    return locks.held(f"/run/sirikata-redis-{redis_id}.snapshot")


def is_primary(redis_id: str) -> bool:
    return redis_id in member.ids() and look.state(Member.load(redis_id)).role == "primary"


def back_up(redis_id: str, repository: Repository, *, is_hourly: bool = False) -> None:
    """Make and check a backup of this node's server, whose clients go on meanwhile.  Raises Failure.

    `is_hourly`: the repository is checked only once a day.
    """
    own = Member.load(redis_id)
    folder = f"{own.home}.backup"
    with snapshot_lock(redis_id):
        restic.create(repository)
        remove_folder(folder)
        os.mkdir(folder, 0o700)
        os.mkdir(f"{folder}/files")
        try:
            os.rename(_save_in_background(own), f"{folder}/files/dump.rdb")
            restic.back_up(repository, folder)
        except client.Unavailable as error:
            raise Failure(f"{redis_id} cannot save its data: {error}") from error
        finally:
            remove_folder(folder)
        restic.maintain(repository, *_RETENTION, only_if_due=is_hourly)


def _save_in_background(own: Member) -> str:
    """The path of a new snapshot.  Redis gives the file its name only when it is complete."""
    server = client.server(own, own.host, _TIMEOUT)
    path = f"{own.home}/dump.rdb"
    _await_children(server)
    files.remove(path)
    server.call("BGSAVE")
    _await_children(server)
    if not os.path.exists(path):
        raise Failure(f"{own.id} has written no snapshot. Its log has the reason")
    return path


def _await_children(server: client.Client) -> None:
    busy = {"rdb_bgsave_in_progress:1", "aof_rewrite_in_progress:1"}
    wait_until(lambda: busy.isdisjoint(server.call("INFO", "persistence").split()), poll=_POLL_INTERVAL)
