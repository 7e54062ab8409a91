"""volumes.bulk COMMAND...: runs a program that works on many files of volumes, several times as fast.

The node's mount asks all replicas about each folder of each path.  The program gets a mount of its own, whose
answers the kernel keeps for a second, and which joins small writes.  That mount ends with it, since both have
their own namespaces.
"""

import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from typing import NoReturn

from ..actions import Failure
from ..shared.volumes.layout import BULK_VOLFILE, MOUNT, MOUNT_VOLFILE

UNSHARE = ("unshare", "--mount", "--pid", "--kill-child", "--")


def command(*words: str, cwd: str = "/", options: str = "") -> list[str]:
    """The command line that runs a program so, in that folder.  `options` are for glusterfs(8)."""
    # A node gets this program before `up` configures its volumes.
    volfile = BULK_VOLFILE if os.path.exists(BULK_VOLFILE) else MOUNT_VOLFILE
    options += f" --secure-mgmt --log-file=/dev/null --volfile={volfile}"
    mount = f"glusterfs {options} {MOUNT} </dev/null >/dev/null"
    return [*UNSHARE, "sh", "-c", f'{mount} && cd "$0" && exec "$@"', cwd, *words]


@contextmanager
def locked(path: str) -> Iterator[None]:
    """Hold the lock of a file for a long block.  Raises Failure.

    If the node's mount had that lock, a replica that forgets it would cost the services a restart.
    """
    holding = command("flock", path, "sh", "-c", "echo locked && exec cat")
    with subprocess.Popen(holding, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        assert holder.stdout
        if not holder.stdout.readline():
            raise Failure(f"cannot lock {path}")
        yield


def main(arguments: list[str]) -> NoReturn:
    # A listing has the times of its folder's replica, which differ slightly from those of the replica that
    # serves a file.  tar would take that for a change while it reads, and fail.
    os.execvp(UNSHARE[0], command(*arguments, options="--use-readdirp=no"))
