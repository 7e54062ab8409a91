"""The owners of the files in a backup.  restic restores numbers, which a new machine may give to others."""

import grp
import os
import pwd
from collections.abc import Sequence
from contextlib import suppress

from . import copies


def tags(folder: str) -> list[str]:
    """A tag such as `user:112:mysql` for each user and each group that has a file in a folder."""
    pairs = {(status.st_uid, status.st_gid) for _, status in copies.entries(folder)}
    made = set()
    for uid, gid in pairs:
        with suppress(KeyError):
            made.add(f"user:{uid}:{pwd.getpwuid(uid).pw_name}")
        with suppress(KeyError):
            made.add(f"group:{gid}:{grp.getgrgid(gid).gr_name}")
    return sorted(made)


def renumber(folder: str, snapshot_tags: Sequence[str]) -> None:
    """Give restored files the numbers that their users and groups have on this machine."""
    uids = {}
    gids = {}
    for tag in snapshot_tags:
        with suppress(KeyError):  # its files keep their number
            match tag.split(":"):
                case ["user", uid, name]:
                    uids[int(uid)] = pwd.getpwnam(name).pw_uid
                case ["group", gid, name]:
                    gids[int(gid)] = grp.getgrnam(name).gr_gid

    # All are read first, since a file with several names must be renumbered once.
    for path, status in list(copies.entries(folder)):
        owner = uids.get(status.st_uid, status.st_uid), gids.get(status.st_gid, status.st_gid)
        if owner != (status.st_uid, status.st_gid):
            os.lchown(path, *owner)
