"""The actions of volumes.admin that create, replace and delete the files of a volume.

New files are first put beside the volume.  `disk` is the size in bytes of the replicated disk that is to have
them, or 0 for plain files.
"""

import glob
import os
import pwd

from .. import accounts, files, locks
from ..actions import Failure, must, remove_folder, require_caller
from ..backups import restic
from ..shared.backups import Repository
from ..shared.volumes import layout
from . import bulk, contents, mount, sqlite, untouched
from .disks import images, use


def create(volume: str, disk: int = 0) -> None:
    """Unless it exists."""
    mount.require_working()
    if use.size(volume):
        return
    if not disk or os.path.isdir(layout.files_of(volume)):
        os.makedirs(layout.files_of(volume), mode=0o755, exist_ok=True)
        return
    clear_incoming(volume, disk)
    with use.mounted(volume + layout.INCOMING) as top:
        os.mkdir(f"{top}/files", 0o755)
        contents.sync(top)
    replace_all(volume)


def delete(volume: str) -> None:
    mount.require_working()
    _discard(layout.home(volume), "files")
    images.remove(volume)
    for folder in glob.glob(f"{layout.ASIDE}/*/{volume}"):
        remove_folder(folder)
    remove_folder(layout.home(volume))


def clear_incoming(volume: str, disk: int = 0) -> str:
    """An empty folder beside a volume, in which its next files are to be put as `files`."""
    mount.require_working()
    incoming = volume + layout.INCOMING
    images.remove(incoming)
    remove_folder(layout.home(incoming))
    os.makedirs(layout.home(incoming))
    if not disk:
        return layout.home(incoming)
    images.create_incoming(volume, disk)
    return f"{layout.DISKS}/{incoming}"


def fetch(volume: str, repository: Repository, snapshot: str, path: str, disk: int = 0) -> bool:
    """Restore a snapshot, or one path of it, beside a volume.  Returns whether the snapshot has that path."""
    clear_incoming(volume, 0 if path else disk)
    with use.opened(volume + layout.INCOMING) as folder:
        restic.restore(repository, snapshot, folder, path)
        # A disk that fails while it is unmounted would lose files without an error.
        must("sync", "--file-system", "--", folder)
        return os.path.lexists(f"{folder}/files/{path}")


def is_occupied(volume: str, path: str) -> bool:
    """Whether commit() would replace something.  A whole disk may be too damaged to be mounted."""
    mount.require_working()
    if path:
        with use.opened(volume) as top:
            return os.path.lexists(f"{top}/files/{path}")
    folder = layout.files_of(volume)
    return bool(use.size(volume)) or (os.path.isdir(folder) and not contents.is_empty(folder))


def commit(volume: str, user: str, path: str = "") -> None:
    """Let the incoming files replace those of a volume, or those at one path.  `user` gets them."""
    mount.require_working()
    with use.opened(volume + layout.INCOMING) as incoming:
        if user:
            contents.give(f"{incoming}/files", _account(user))
        contents.sync(f"{incoming}/files")

    if not path:
        files.remove(f"{layout.home(volume)}/owner")
        replace_all(volume)
    elif use.size(volume):
        _replace_on_disk(volume, path)
    else:
        _replace(layout.home(volume), path)


def first_database(volume: str) -> str:
    """The path of an SQLite database on a disk; empty if there is none."""
    with use.opened(volume) as top:
        return sqlite.printable(next(sqlite.search(f"{top}/files"), ""))


def begin_copy(volume: str) -> None:
    """From now on, whatever starts on a volume makes finish_copy() refuse."""
    mount.require_working()
    untouched.mark(volume)


def copy(volume: str, disk: int = 0) -> None:
    """Copy the files of a volume whose services have stopped, for finish_copy().

    That is a call of its own, since an interrupted command starts the services again while this still runs.
    """
    mount.require_working()
    try:
        with locks.held(f"{layout.home(volume)}/copying", waits=False):
            _copy_to_incoming(volume, disk)
    except BlockingIOError:
        raise Failure(f"an interrupted command is still copying {volume}. Try again later") from None


def _copy_to_incoming(volume: str, disk: int) -> None:
    # A job that is still running would change files that are copied already.
    images.await_unused(volume)
    try:
        clear_incoming(volume, disk)
        with use.opened(volume) as source, use.opened(volume + layout.INCOMING) as target:
            _copy(f"{source}/files", f"{target}/files")
    except Failure:
        clean(volume)
        raise


def finish_copy(volume: str) -> bool:
    """Let the copy replace the files of a volume, unless they may have changed.  Returns whether it did."""
    with untouched.checked(volume) as is_untouched:
        if is_untouched:
            replace_all(volume)
    if not is_untouched:
        clean(volume)
    return is_untouched


def clean(volume: str) -> None:
    """Delete what a restore or a conversion has left beside a volume."""
    images.remove(volume + layout.INCOMING)
    if use.size(volume):
        _discard(layout.home(volume), "files")
    _remove_leftovers(layout.home(volume))


def replace_all(volume: str) -> None:
    """Let the incoming files or their disk be those of a volume.

    An image counts for as long as it exists, so its arrival or its removal is the moment of the change.
    """
    incoming = volume + layout.INCOMING
    with images.locked(incoming), images.locked(volume):
        # An interrupted command has started the services again, on the present files.
        require_caller()
        if use.size(incoming):
            os.rename(layout.image(incoming), layout.image(volume))
            _discard(layout.home(volume), "files")
        else:
            _replace(layout.home(volume), "")
            if use.size(volume):
                os.remove(layout.image(volume))


def _replace_on_disk(volume: str, path: str) -> None:
    with use.mounted(volume) as top:
        _remove_leftovers(top)
        try:
            _copy(layout.home(volume + layout.INCOMING), f"{top}/incoming")
            _replace(top, path)
        finally:
            _remove_leftovers(top)
        contents.sync(top)


def _replace(top: str, path: str) -> None:
    """Move a path from `incoming/files` to `files`, which are both in the folder `top`."""
    inner = _topmost_missing(f"{top}/files", path)
    target = os.path.normpath(f"files/{inner}")
    _discard(top, target)
    os.rename(f"{top}/incoming/{target}", f"{top}/{target}")


def _copy(source: str, target: str) -> None:
    must(*bulk.command("cp", "--archive", "--no-target-directory", "--", source, target))
    contents.sync(target)


def _remove_leftovers(top: str) -> None:
    remove_folder(f"{top}/incoming")
    remove_folder(f"{top}/outgoing")


def _discard(top: str, path: str) -> None:
    """Move files out of sight at once; deleting them takes long."""
    if os.path.lexists(f"{top}/{path}"):
        os.makedirs(f"{top}/outgoing", exist_ok=True)
        os.rename(f"{top}/{path}", f"{top}/outgoing/{os.urandom(4).hex()}")


def _account(user: str) -> pwd.struct_passwd:
    try:
        return accounts.provide(user)
    except accounts.Unavailable as error:
        raise Failure(str(error)) from error


def _topmost_missing(folder: str, path: str) -> str:
    """A path, up to its first part that is no folder.  A service's link must not lead root elsewhere."""
    parts = path.split("/")
    for count in range(1, len(parts)):
        parent = "/".join(parts[:count])
        if os.path.islink(f"{folder}/{parent}") or not os.path.isdir(f"{folder}/{parent}"):
            return parent
    return path
