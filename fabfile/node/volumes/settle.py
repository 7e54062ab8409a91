"""volumes.settle: makes the replicas that this node reaches agree on the writes that a lost client has begun.

Such a write may have reached only some replicas, and none blames another.  GlusterFS chooses a version when
it heals, which waits for all replicas.  A program that has read the other version by then has built on bytes
that change: SQLite loses all later commits.  So we let GlusterFS heal these files at once, among the replicas
that run.  It does so under its own locks, which makes that safe while services write.
"""

import errno
import fcntl
import glob
import os
import re
import sys
import time
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import contextmanager, suppress

from .. import files, locks
from ..actions import Failure, must
from ..commands import run
from ..polling import wait_until
from ..shared.contract import LAUNCH
from ..shared.volumes import layout
from . import brick, bulk, mount, settings, views

COMMAND = (*bulk.UNSHARE, LAUNCH, "volumes.settle")
# All in seconds.
_POLL_INTERVAL = 0.05
_RETRY_INTERVAL = 0.5
_PATIENCE = 30  # for which failures are followed by another attempt
_SEARCH = 1  # for the path of a file
# Makes the file of each id a child of the folder .gfid.
_BY_ID = "--aux-gfid-mount"
_REQUEST = ".waiting-"
_RUNNING = f"{layout.RUNTIME}/settling"
# Each block of a file costs several round trips.  Few blocks differ, so they are large.
_BLOCK = 8 << 20  # bytes
_REQUESTS_PER_BLOCK = 4  # to each replica, counted with GlusterFS 11


def await_settled(volumes: Collection[str]) -> None:
    """Return once a program can rely on what it reads in those volumes, however long that takes.

    The mount must work.  Raises Failure, OSError.
    """
    known = settings.read()
    if known is None or len(known["holders"]) == 1:
        return
    holders = known["holders"]
    reached = [holders[replica] for replica in mount.connected(len(holders))]
    if known["node"] in reached:
        _settle_here(volumes)
    elif _is_any_write_under_way():
        _have_settled_elsewhere()


def _settle_here(volumes: Collection[str]) -> None:
    deadline = time.monotonic() + _PATIENCE
    while any(_may_be_in(volumes, gfid) for gfid in brick.unfinished_writes()):
        result = run(*COMMAND)
        if result.ok:
            return
        if time.monotonic() >= deadline:
            raise Failure(f"a file has an unfinished write: {result.reason}")
        time.sleep(_RETRY_INTERVAL)


def _may_be_in(volumes: Collection[str], gfid: str) -> bool:
    paths = brick.paths_of([gfid], _SEARCH)
    return not paths or paths[0].split("/")[1] in volumes


def _is_any_write_under_way() -> bool:
    return os.getxattr(layout.MOUNT, "glusterfs.xattrop_dirty_count").rstrip(b"\0") != b"0"


def _have_settled_elsewhere() -> None:
    """Only a node with a replica can tell an unfinished write from a busy service.

    Its healer finds the file that this creates, settles all writes, and deletes the file.
    """
    request = f"{layout.MOUNT}/{_REQUEST}{os.urandom(8).hex()}"
    try:
        os.close(os.open(request, os.O_CREAT, 0o600))
    except OSError as error:
        if error.errno != errno.ENOSPC:
            raise
        # Full volumes take no writes either, so the number of those under way falls to zero.
        request = layout.MOUNT
    wait_until(lambda: not (_is_any_write_under_way() and _exists(request)), poll=_POLL_INTERVAL)


def _exists(path: str) -> bool:
    """Raises OSError if that is unknown."""
    try:
        os.stat(path)
    except OSError as error:
        if error.errno not in views.GONE:
            raise
        return False
    return True


def requests() -> list[str]:
    """The names of the files by which other nodes wait for this one."""
    return glob.glob(f"{_REQUEST}*", root_dir=layout.BRICK)


class Clients:
    """The private mounts that settle files among those replicas.  Raises Failure."""

    def __init__(self, reached: Sequence[int]) -> None:
        self._reached = reached
        self.among_all = views.mount_volfile("all", views.only(reached), 0, _BY_ID)
        self._among_reached = _mount_reached(reached)

    def settle(self, path: str, touch: Callable[[str], None]) -> None:
        """`touch` makes a write that changes no byte, and so blames the missing replica.

        Raises Failure, OSError.
        """
        # A missing replica has a version of its own, which must not win when it returns.
        touch(f"{self.among_all}/{path}")
        _heal(f"{self._among_reached}/{path}", self._reached)
        # That healing has taken the file off the list of those that the missing replica needs.
        touch(f"{self.among_all}/{path}")

    def compared(self) -> int:
        """An estimate of the bytes that settle() has compared so far.  GlusterFS reports no progress."""
        # The kernel follows no link on this mount.
        graph = os.path.realpath(f"{self._among_reached}/.meta/graphs/active")
        state = files.read_text(f"{graph}/replica-{self._reached[0]}/private")
        requests = re.search(r"(?m)^msgs_sent = (\d+)", state)
        return int(requests[1]) // _REQUESTS_PER_BLOCK * _BLOCK if requests else 0


def _mount_reached(reached: Sequence[int]) -> str:
    """A client that knows no other replicas, and so heals without them."""
    *clients, replicate = views.translators()
    names = [f"replica-{replica}" for replica in reached]
    replicate = re.sub(r"afr-pending-xattr .*", f"afr-pending-xattr {','.join(names)}", replicate)
    replicate = re.sub(r"subvolumes .*", f"subvolumes {' '.join(names)}", replicate)
    volfile = "".join([*(clients[replica] for replica in reached), replicate])
    # If the two blame each other, the missing replica has the right version.
    options = ["data-self-heal=on", "favorite-child-policy=none"]
    options.append(f"data-self-heal-window-size={_BLOCK // (128 << 10)}")
    flags = [f"--xlator-option=replicate.{option}" for option in options]
    # The healing occupies the thread that has read its request, and compared() needs another.
    return views.mount_volfile("reached", volfile, 0, _BY_ID, "--reader-thread-count=2", *flags)


def _touch(file: str) -> None:
    """To GlusterFS, this is a write, although it changes no byte.  Raises Failure if the file is unusable."""
    must("fallocate", "--keep-size", "--length=1", "--", file)


def _heal(file: str, reached: Sequence[int]) -> None:
    """Raises OSError."""
    while True:
        try:
            return views.request_healing(file)
        except OSError as error:
            # GlusterFS gives the same error while another node is healing the file.
            if error.errno != errno.ENOTCONN or not _are_connected(reached):
                raise
        time.sleep(_RETRY_INTERVAL)


def _is_unreadable(file: str, reached: Sequence[int]) -> bool:
    """A file that is deleted, or in a split brain, gives a program no bytes to build on."""
    return not run("head", "--bytes=1", "--", file).ok and _are_connected(reached)


def _are_connected(replicas: Sequence[int]) -> bool:
    return set(replicas).issubset(mount.connected(max(replicas) + 1))


@contextmanager
def _announced() -> Iterator[None]:
    """Several processes may settle at once, so they share the lock."""
    with open(_RUNNING, "wb") as file:
        fcntl.flock(file, fcntl.LOCK_SH)
        yield


def is_running() -> bool:
    """Whether this node is settling files."""
    try:
        with locks.held(_RUNNING, waits=False):
            return False
    except OSError as error:
        return isinstance(error, BlockingIOError)


def _settle_all(gfids: Sequence[str], reached: Sequence[int]) -> bool:
    clients = Clients(reached)
    are_settled = True
    for gfid in gfids:
        try:
            clients.settle(f".gfid/{gfid}", _touch)
        except (Failure, OSError) as error:
            if not _is_unreadable(f"{clients.among_all}/.gfid/{gfid}", reached):
                name = "".join(layout.names(brick.paths_of([gfid], _SEARCH))) or gfid
                print(f"cannot settle {name}: {error}", file=sys.stderr)
                are_settled = False
    return are_settled


def main(_arguments: list[str]) -> int:
    known = settings.read()
    if known is None:
        return 1
    holders = known["holders"]
    reached = mount.connected(len(holders))
    if len(reached) < 2 or known["node"] not in [holders[replica] for replica in reached]:
        return 1

    # In this order, the answer to a request covers all writes before it.
    waiting = requests()
    gfids = brick.unfinished_writes()
    if gfids:
        views.prepare()
        with _announced():
            if not _settle_all(gfids, reached):
                return 1
    for name in waiting:
        with suppress(OSError):  # another node has answered
            os.remove(f"{layout.MOUNT}/{name}")
    return 0
