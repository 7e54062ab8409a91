"""volumes.disks.settle DISK REPLICA...: makes those replicas agree on the last writes of a former holder.

volumes/settle.py has the reason.  GlusterFS does not know where such a write went, so it compares the whole
image.  The caller holds the lock.
"""

import os
import sys
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor, wait

from ... import files
from ...actions import Failure
from ...shared.contract import LAUNCH
from ...shared.volumes import layout
from .. import bulk, settle, views

COMMAND = (*bulk.UNSHARE, LAUNCH, "volumes.disks.settle")
_PROGRESS_INTERVAL = 1  # seconds


def _current(path: str, replicas: Sequence[int]) -> list[int]:
    """The replicas that no other one blames.  Only these are read, so the others can heal later."""
    return [
        replica
        for replica in replicas
        if not any(views.marks(other, path, f"replica-{replica}").data for other in replicas)
    ]


def blame_missing(descriptor: int) -> None:
    """A write marks the missing replicas as outdated.  ext4 does not use the first sector."""
    os.pwrite(descriptor, bytes(512), 0)


def _touch(image: str) -> None:
    """A replica whose own disk is full refuses fallocate(2), but still overwrites."""
    with open(image, "r+b", buffering=0) as file:
        blame_missing(file.fileno())


def _settle(disk: str, replicas: Sequence[int]) -> None:
    path = layout.image(disk, ".")
    views.prepare()
    with ThreadPoolExecutor() as pool:
        list(pool.map(views.mount_replica, replicas))

    current = _current(path, replicas)
    if not current:
        raise Failure("each replica that this node reaches lacks some of its writes")
    if len(current) > 1 and any(views.marks(replica, path, "dirty").data for replica in current):
        _compare(disk, path, current)


def _compare(disk: str, path: str, replicas: Sequence[int]) -> None:
    """Meanwhile a file tells the status how many bytes are done."""
    files.replace(layout.settling_file(disk), b"0")
    clients = settle.Clients(replicas)
    with ThreadPoolExecutor() as pool:
        settling = pool.submit(clients.settle, path, _touch)
        while wait([settling], timeout=_PROGRESS_INTERVAL).not_done:
            files.replace(layout.settling_file(disk), str(clients.compared()).encode())
        settling.result()
    files.remove(layout.settling_file(disk))


def main(arguments: list[str]) -> int:
    disk, *replicas = arguments
    try:
        _settle(disk, list(map(int, replicas)))
    except (Failure, OSError) as error:
        print(error, file=sys.stderr)
        return 1
    return 0
