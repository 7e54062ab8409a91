"""How root uses the folders in which the user `sirikata` may create files, and so links, too.

The folders are root's and sticky: the user cannot replace an entry that root owns (inode(7)).  Root opens
any other entry without following links, and changes it only through that descriptor.
"""

import os
import stat

HOME = "/var/lib/sirikata"
LOGS = "/var/log/sirikata"


def claim_file(path: str, group: int | None = None) -> None:
    """Create a file or take it over, so that root can use it by its name from now on.  Raises OSError.

    `group` may write to it.  Without one, the former owner keeps that right through the file's group.
    """
    if not os.path.lexists(path):
        os.close(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o644))

    descriptor = _open(path, os.O_NONBLOCK)  # a named pipe would block
    try:
        status = os.fstat(descriptor)
        if _is_roots_link(path):
            if not stat.S_ISREG(status.st_mode):  # as /dev/null
                return
        elif not stat.S_ISREG(status.st_mode) or status.st_nlink > 1:
            raise OSError(f"{path} is a hard link, or not a regular file: remove it")

        if group is None and status.st_uid != os.getuid():
            group = status.st_gid
        if group is not None:
            os.fchown(descriptor, os.getuid(), group)
            os.fchmod(descriptor, status.st_mode & 0o666 | 0o060)
        if not _is_roots_link(path) and not os.path.samestat(status, os.lstat(path)):
            raise OSError(f"{path} was replaced while root opened it")
    finally:
        os.close(descriptor)


def give_folder(path: str, user: int, group: int) -> None:
    """Create a folder unless it exists, and give it to a user.  Raises OSError."""
    if not os.path.lexists(path):
        os.mkdir(path, 0o755)

    descriptor = _open(path, os.O_DIRECTORY)
    try:
        if user == 0 and os.fstat(descriptor).st_uid != 0:  # it may be full of links
            raise OSError(f"{path} belongs to another user, and the service runs as root: move it away")
        os.fchown(descriptor, user, group)
    finally:
        os.close(descriptor)


def _open(path: str, flags: int) -> int:
    if _is_roots_link(path):
        creates = 0 if flags & os.O_DIRECTORY else os.O_CREAT
        return os.open(path, os.O_RDONLY | flags | creates, 0o644)
    if os.path.islink(path):
        raise OSError(f"{path} is a link that root did not make: remove it")
    return os.open(path, os.O_RDONLY | os.O_NOFOLLOW | flags)


def _is_roots_link(path: str) -> bool:
    status = os.lstat(path)
    return stat.S_ISLNK(status.st_mode) and status.st_uid == os.getuid()
