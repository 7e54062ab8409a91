"""volumes.disks.use DISK COMMAND...: runs a program while this node has a disk.

systemd keeps a disk mounted for as long as a unit is bound to it.  So a process gets such a unit.
"""

import fcntl
import os
import re
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from ... import files
from ...actions import Failure
from ...commands import Result, run
from ...shared.contract import SERVICE_UNIT_PREFIX
from ...shared.volumes import layout

_IS_STOPPING = re.compile(r"disk@\S+ has 'stop' job queued")
_POLL_INTERVAL = 0.2  # seconds


def size(disk: str) -> int:
    """The bytes of its image; 0 for a volume of plain files.  Raises OSError if that is unknown."""
    try:
        return os.stat(layout.image(disk)).st_size
    except FileNotFoundError:
        return 0


def files_of(volume: str, root: str = layout.MOUNT) -> str:
    """The folder that the services of any volume see."""
    return f"{layout.DISKS}/{volume}/files" if size(volume) else layout.files_of(volume, root)


def is_mounted(disk: str) -> bool:
    return os.path.exists(layout.locks_file(disk))


def properties(disks: Sequence[str]) -> dict[str, str]:
    """The settings of a unit that needs those disks, and ends when this node loses one."""
    units = " ".join(map(layout.disk_unit, disks))
    return {"BindsTo": units, "After": units} if units else {}


def users(disk: str) -> tuple[list[str], bool]:
    """The ids of the services that use a disk on this node, and whether anything else does."""
    units = run("systemctl", "show", "--value", "--property=BoundBy", layout.disk_unit(disk)).out.split()
    services = [unit for unit in units if unit.startswith(SERVICE_UNIT_PREFIX)]
    ids = [unit.removeprefix(SERVICE_UNIT_PREFIX).removesuffix(".service") for unit in services]
    return ids, units != services


def claim(disk: str) -> int:
    """Have a disk mounted until the returned descriptor is closed, or this process ends.  Raises Failure."""
    name = f"sirikata-volumes-claim-{os.urandom(4).hex()}"
    path = f"{layout.RUNTIME}/{name}"
    os.makedirs(layout.RUNTIME, exist_ok=True)
    descriptor = os.open(path, os.O_CREAT, 0o600)
    fcntl.flock(descriptor, fcntl.LOCK_EX)

    options = ["--quiet", "--collect", f"--unit={name}", f"--description=Use of the disk {disk}"]
    options += [f"--property={key}={value}" for key, value in properties([disk]).items()]
    result = _start_unit(*options, "flock", path, "rm", path)
    if not result.ok:
        os.close(descriptor)
        files.remove(path)
        reason = files.read_text(layout.error_file(disk)) or result.reason
        raise Failure(f"the disk {disk} cannot be mounted: {reason}")
    return descriptor


def _start_unit(*arguments: str) -> Result:
    """systemd-run refuses to replace a job, such as the stop of a disk whose last user has just ended."""
    while True:
        result = run("systemd-run", *arguments)
        if not _IS_STOPPING.search(result.err) or run("systemctl", "is-system-running").out == "stopping\n":
            return result
        time.sleep(_POLL_INTERVAL)


@contextmanager
def mounted(disk: str) -> Iterator[str]:
    """Yields the top of a disk.  Raises Failure."""
    descriptor = claim(disk)
    try:
        yield f"{layout.DISKS}/{disk}"
    finally:
        os.close(descriptor)


@contextmanager
def opened(volume: str) -> Iterator[str]:
    """Yields the folder in which any volume is the folder `files`.  Raises Failure."""
    if size(volume):
        with mounted(volume) as top:
            yield top
    else:
        yield layout.home(volume)


def main(arguments: list[str]) -> int:
    disk, *command = arguments
    try:
        with mounted(disk) as top:
            return subprocess.call(command) or subprocess.call(["sync", "--file-system", top])
    except Failure as error:
        print(error, file=sys.stderr)
        return 1
