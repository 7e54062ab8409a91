"""Closes a data folder to the own accounts of other services, by an entry in its ACL: acl(5).

A mode would not do.  Images and daemons start as root and become another user, who must get into the folder.
"""

import os
import stat
import struct
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from . import accounts

# The format of linux/posix_acl_xattr.h: a version, and then entries in the order of their tags and ids.
_ATTRIBUTE = "system.posix_acl_access"
_VERSION = struct.pack("<I", 2)
_ENTRY = struct.Struct("<HHI")
_NO_ID = 0xFFFFFFFF
_OWNER, _OWNING_GROUP, _MASK, _OTHERS = ((tag, _NO_ID) for tag in (0x01, 0x04, 0x10, 0x20))
_GROUP = 0x08

# The permissions of each tag and id.
Acl = dict[tuple[int, int], int]


def close(path: str, own_group: int | None = None) -> None:
    """Keep own accounts out of a folder, unless it belongs to them or to their group.  Raises OSError.

    The account of `own_group` keeps what it may do there.  A folder that all share, as /tmp, stays open.
    """
    folder = os.open(path, os.O_RDONLY | os.O_DIRECTORY)
    try:
        mode = os.stat(folder).st_mode
        if not mode & stat.S_IRWXO or mode & stat.S_ISVTX or _may_be_misled(path, folder):
            return
        present = _read(folder)
        wanted = present | {(_GROUP, accounts.COMMON_GROUP_ID): 0}
        # Linux ignores an ACL whose mask is empty.
        wanted[_MASK] = (mode >> 3 | mode) & 7
        if own_group:
            wanted[_GROUP, own_group] = mode & 7
        if wanted != present:
            _write(folder, wanted)
    finally:
        os.close(folder)


@contextmanager
def opened(path: str) -> Iterator[None]:
    """Take the ACL of a closed folder away meanwhile, so that a copy of the folder does not get it."""
    present = _read(path)
    if (_GROUP, accounts.COMMON_GROUP_ID) not in present:
        yield
        return
    os.removexattr(path, _ATTRIBUTE)
    try:
        yield
    finally:
        _write(path, present)


def _may_be_misled(path: str, folder: int) -> bool:
    """Whether a link has led to the open folder, and a user other than root could have made that link."""
    is_elsewhere = os.readlink(f"/proc/self/fd/{folder}") != os.path.normpath(path)
    return is_elsewhere and any(accounts.owners_along(os.path.dirname(path)))


def _read(folder: str | int) -> Acl:
    with suppress(OSError):
        entries = _ENTRY.iter_unpack(os.getxattr(folder, _ATTRIBUTE)[len(_VERSION) :])
        return {(tag, number): permissions for tag, permissions, number in entries}
    mode = os.stat(folder).st_mode
    return {_OWNER: mode >> 6 & 7, _OWNING_GROUP: mode >> 3 & 7, _OTHERS: mode & 7}


def _write(folder: str | int, acl: Acl) -> None:
    entries = (_ENTRY.pack(tag, acl[tag, number], number) for tag, number in sorted(acl))
    os.setxattr(folder, _ATTRIBUTE, _VERSION + b"".join(entries))
