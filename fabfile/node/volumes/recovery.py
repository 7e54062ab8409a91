"""Repairs the entries of a stopped replica that its server has left half made.

GlusterFS creates an entry, gives it an id, and then links its handle.  It removes the handle first when it
renames a folder or deletes a file.  If the server ends between these steps, the folder may never heal.
"""

import errno
import os
import sys
import uuid

from ..shared.volumes.layout import BRICK
from .brick import ROOT_GFID, handle_of


def recover() -> None:
    """No index lists such entries, so this visits all.  No failure keeps the replica from starting."""
    folders = [(BRICK, ROOT_GFID)]
    while folders:
        folder, parent = folders.pop()
        for entry in _entries(folder):
            if entry.path == f"{BRICK}/.glusterfs":
                continue
            try:
                if not entry.is_dir(follow_symlinks=False):
                    _recover_file(entry)
                elif gfid := _recover_folder(entry, parent):
                    folders.append((entry.path, gfid))
            except OSError as error:
                _log(f"left as it is: {error}")


def _entries(folder: str) -> list[os.DirEntry[str]]:
    try:
        return list(os.scandir(folder))
    except OSError as error:
        _log(f"left as it is: {error}")
        return []


def _recover_file(entry: os.DirEntry[str]) -> None:
    status = os.lstat(entry.path)
    # The handle is a hard link.
    if status.st_nlink > 1:
        return
    if gfid := _gfid(entry.path):
        os.link(entry.path, _new_handle(gfid), follow_symlinks=False)
        _log(f"completed {entry.path!a}")
    elif entry.is_symlink() or status.st_size == 0:
        os.unlink(entry.path)
        _log(f"removed the half-made {entry.path!a}")


def _recover_folder(entry: os.DirEntry[str], parent: str) -> str:
    """Returns its id; empty if it had none, and was removed.  That fails unless it is empty."""
    gfid = _gfid(entry.path)
    if not gfid:
        os.rmdir(entry.path)
        _log(f"removed the half-made {entry.path!a}")
    elif not os.path.lexists(handle_of(gfid)):
        os.symlink(f"../../{parent[:2]}/{parent[2:4]}/{parent}/{entry.name}", _new_handle(gfid))
        _log(f"completed {entry.path!a}")
    return gfid


def _gfid(path: str) -> str:
    """Empty if the entry has none.  This replica has then never acknowledged it."""
    try:
        return str(uuid.UUID(bytes=os.getxattr(path, "trusted.gfid", follow_symlinks=False)))
    except OSError as error:
        if error.errno != errno.ENODATA:
            raise
        return ""


def _new_handle(gfid: str) -> str:
    path = handle_of(gfid)
    os.makedirs(os.path.dirname(path), mode=0o700, exist_ok=True)
    return path


def _log(text: str) -> None:
    print(f"recovery: {text}", file=sys.stderr)
