"""The first files of a volume, and their owner."""

import os
import pwd
from typing import NamedTuple

from .. import files, locks, privacy
from ..actions import Failure, must
from ..shared.volumes import layout
from . import bulk
from .disks import use

_STARTED = b"started"
_DONE = b"done"


class Owner(NamedTuple):
    """The user who writes to a volume.  Files have only the id, so that must be the same on each node."""

    name: str
    uid: int


def owner(volume: str) -> Owner | None:
    """None until a user other than root has had the volume."""
    name, _, uid = files.read_text(f"{layout.home(volume)}/owner").partition(" ")
    return Owner(name, int(uid)) if uid.isdecimal() else None


def fill_once(volume: str, source: str) -> None:
    """Copy the content of a folder into a volume that has never had a file.  Raises Failure, OSError."""
    mark = f"{layout.home(volume)}/filled"
    if files.read_bytes(mark) == _DONE:
        return
    with locks.held(f"{layout.home(volume)}/lock"):
        _fill(use.files_of(volume), source, mark)


def _fill(target: str, source: str, mark: str) -> None:
    progress = files.read_bytes(mark)
    if progress == _DONE:
        return
    if progress != _STARTED and not is_empty(target):
        files.replace(mark, _DONE)
        return
    if is_empty(source):
        return

    files.replace(mark, _STARTED)
    # Without hard links: equal files of a release are one.
    with privacy.opened(source):
        _run_on(target, "cp", "-RP", "--preserve=mode,ownership,timestamps", "--", f"{source}/.")
    must("chmod", "-R", "u+w", "--", target)
    sync(target)
    files.replace(mark, _DONE)


def sync(folder: str) -> None:
    """Bring the files of a folder onto the disks, also of replicas that do not write each change at once."""
    if folder.startswith(layout.DISKS):
        must("sync", "--file-system", "--", folder)
    else:
        must(*bulk.command("find", folder, "-type", "f", "-exec", "sync", "--", "{}", "+"))


def _run_on(folder: str, *words: str) -> None:
    """A replicated disk is fast without a mount for bulk work."""
    if folder.startswith(layout.DISKS):
        must(*words, folder)
    else:
        must(*bulk.command(*words, folder))


def is_empty(folder: str) -> bool:
    with os.scandir(folder) as entries:
        return next(entries, None) is None


def claim(volume: str, account: pwd.struct_passwd) -> None:
    """Give a volume to the user of a service.  Raises Failure if other nodes know that user by another id."""
    wanted = Owner(account.pw_name, account.pw_uid)
    known = owner(volume)
    if known and known.name == wanted.name and known.uid != wanted.uid:
        raise Failure(f"{wanted.name} has the id {wanted.uid} on this node, but {known.uid} in {volume}")
    give(use.files_of(volume), account)
    if known != wanted:
        files.replace(f"{layout.home(volume)}/owner", f"{wanted.name} {wanted.uid}".encode())


def give(folder: str, account: pwd.struct_passwd) -> None:
    give_to_ids(folder, account.pw_uid, account.pw_gid)


def give_to_ids(folder: str, uid: int, gid: int) -> None:
    """Let a user have the files of a folder's owner.  The folder changes last, so this can be resumed."""
    former = os.stat(folder).st_uid
    if former != uid:
        new = f"{uid}:{gid}"
        _run_on(folder, "chown", "-R", "--no-dereference", f"--from={former}", new, "--")
