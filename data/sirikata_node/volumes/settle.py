"""volumes.settle: makes the replicas that this node reaches agree on the writes that a lost client has begun.

Such a write may have reached only some replicas, and none blames another.  GlusterFS chooses a version when
it heals, which waits for all replicas.  A program that has read the other version by then has built on bytes
that change: SQLite loses all later commits.  So we let GlusterFS heal these files at once, among the replicas
that run.  It does so under its own locks, which makes that safe while services write.
"""

import errno
import os
import re
import sys
import time
from collections.abc import Callable, Sequence

from .. import files
from ..actions import Failure, must
from ..commands import run
from ..contract import LAUNCH
from . import brick, bulk, layout, mount, settings, views

COMMAND = (*bulk.UNSHARE, LAUNCH, "volumes.settle")
# All in seconds.
_POLL_INTERVAL = 0.05
_RETRY_INTERVAL = 0.5
_PATIENCE = 30
# For a node without a replica, while all replicas run: it cannot tell unfinished writes from busy services.
_GLANCE = 2
# Makes the file of each id a child of the folder .gfid.
_BY_ID = "--aux-gfid-mount"
# Each block of a file costs several round trips.  Few blocks differ, so they are large.
_BLOCK = 8 << 20  # bytes
_REQUESTS_PER_BLOCK = 4  # to each replica, counted with GlusterFS 11


def await_mount(seconds: float, root: str = layout.MOUNT) -> bool:
    """Wait at most that long until a mount works, and its files are settled.  Returns whether it works."""
    deadline = time.monotonic() + seconds
    if not mount.await_working(seconds, root):
        return False
    if root == layout.MOUNT:
        _await_settled(deadline - time.monotonic())
    return True


def require_mount() -> None:
    if not await_mount(_PATIENCE):
        raise Failure("it reaches no majority of the volumes' replicas")


def _await_settled(seconds: float) -> None:
    """Return once a program can rely on what it reads, or with a warning after that time."""
    known = settings.read()
    if known is None or len(known["holders"]) == 1:
        return
    holders = known["holders"]
    reached = [holders[replica] for replica in mount.connected(len(holders))]

    if known["node"] in reached:
        is_settled = not brick.unfinished_writes() or run(*COMMAND, timeout=seconds).ok
    else:
        is_settled = _await_no_writes(seconds if reached != holders else min(seconds, _GLANCE))
    if not is_settled:
        print("volumes: a file may have an unfinished write, whose bytes can still change", file=sys.stderr)


def _await_no_writes(seconds: float) -> bool:
    """Only the nodes of the replicas can list the files, and their healers settle them."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        try:
            count = os.getxattr(layout.MOUNT, "glusterfs.xattrop_dirty_count")
        except OSError:
            return False
        if count.rstrip(b"\0") == b"0":
            return True
        time.sleep(_POLL_INTERVAL)
    return False


class Clients:
    """The private mounts that settle files among those replicas.  Raises Failure."""

    def __init__(self, reached: Sequence[int]) -> None:
        self._reached = reached
        self._among_all = views.mount_volfile("all", views.only(reached), 0, _BY_ID)
        self._among_reached = _mount_reached(reached)

    def settle(self, path: str, touch: Callable[[str], None]) -> None:
        """`touch` makes a write that changes no byte, and so blames the missing replica.

        Raises Failure, OSError.
        """
        # A missing replica has a version of its own, which must not win when it returns.
        touch(f"{self._among_all}/{path}")
        _heal(f"{self._among_reached}/{path}", self._reached)
        # That healing has taken the file off the list of those that the missing replica needs.
        touch(f"{self._among_all}/{path}")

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
            if error.errno != errno.ENOTCONN or not set(reached).issubset(mount.connected(max(reached) + 1)):
                raise
        time.sleep(_RETRY_INTERVAL)


def main(_arguments: list[str]) -> int:
    known = settings.read()
    if known is None:
        return 1
    count = len(known["holders"])
    reached = mount.connected(count)
    if len(reached) < 2:
        return 1
    views.prepare()
    clients = Clients(reached)

    code = 0
    for gfid in brick.unfinished_writes():
        try:
            clients.settle(f".gfid/{gfid}", _touch)
        except (Failure, OSError) as error:
            print(f"cannot settle the file {gfid}: {error}", file=sys.stderr)
            code = 1
    return code
