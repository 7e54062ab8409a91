"""volumes.disks.holder DISK: sirikata-volumes-disk@.service, which has a disk mounted on this node."""

import ctypes
import json
import os
import signal
import sys
import time
from threading import Event

from ... import files
from ...actions import Failure, must
from ...commands import run
from ...notify import notify
from ...shared.volumes import layout
from ...shared.volumes.settings import Settings
from .. import mount, settings
from . import lock, loop, renewal, settle

_INTERVAL = 2  # seconds
_SET_IO_FLUSHER = 57  # prctl(2)
_CORRECTED = 1  # an exit code of e2fsck(8)
# A new image consists of zeros, so its tables need no initialisation.
_MOUNT_OPTIONS = "errors=remount-ro,noatime,nodev,noinit_itable"


def _hold(disk: str, known: Settings) -> None:
    top = f"{layout.DISKS}/{disk}"
    os.makedirs(top, exist_ok=True)
    with lock.for_writing(disk, len(known["holders"])) as held:
        _settle(disk, held)
        with loop.attached(held.descriptor) as device:
            _check(device)
            must("mount", "--types=ext4", f"--options={_MOUNT_OPTIONS}", device, top)
        _watch(disk, known["node"], held)

        # Another mount namespace may have a copy of the mount, so that `umount` would write nothing.
        must("sync", "--file-system", top)
        must("mount", "--options=remount,ro", top)
        must("umount", "--lazy", top)


def _settle(disk: str, held: lock.Lock) -> None:
    result = run(*settle.COMMAND, disk, *map(str, held.replicas()))
    if not result.ok:
        raise Failure(result.reason)
    settle.blame_missing(held.descriptor)


def _check(device: str) -> None:
    result = run("e2fsck", "-p", device)
    print(result.out, result.err, sep="", end="", flush=True)
    if result.code not in (0, _CORRECTED):
        raise Failure("e2fsck has failed. See: journalctl -u 'sirikata-volumes-disk@*'")


def _watch(disk: str, node: str, held: lock.Lock) -> None:
    """Return when systemd stops the unit.  Raises Failure or OSError when the disk takes no more writes."""
    stopped = Event()
    signal.signal(signal.SIGTERM, lambda *_: stopped.set())
    schedule = renewal.Schedule(time.monotonic(), held.count, refused=held.was_refused)
    while not stopped.is_set():
        locked = held.replicas()
        # This fails once ext4 has met an error.
        os.close(os.open(f"{layout.DISKS}/{disk}/probe", os.O_WRONLY | os.O_CREAT, 0o600))
        files.replace(layout.locks_file(disk), json.dumps(locked).encode())
        notify("READY=1\nWATCHDOG=1")

        reached = mount.connected(held.count) if len(locked) < held.count else locked
        if schedule.is_due(time.monotonic(), locked, reached) and renewal.request(disk, node):
            print("a replica has returned, so the services move to lock it", flush=True)
            schedule.postpone(time.monotonic())
        stopped.wait(_INTERVAL)


def main(arguments: list[str]) -> int:
    [disk] = arguments
    known = settings.read()
    if known is None:
        return 1
    # When memory is short, the client must not wait for the writes that it serves.  Containers ignore it.
    ctypes.CDLL(None).prctl(_SET_IO_FLUSHER, *map(ctypes.c_ulong, (1, 0, 0, 0)))
    files.remove(layout.error_file(disk))
    try:
        _hold(disk, known)
    except (Failure, OSError) as error:
        print(error, file=sys.stderr)
        files.replace(layout.error_file(disk), str(error).encode())
        return 1
    finally:
        renewal.withdraw(disk)
    return 0
