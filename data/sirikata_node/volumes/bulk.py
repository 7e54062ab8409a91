"""volumes.bulk COMMAND...: runs a program that works on many files of volumes, several times as fast.

The node's mount asks all replicas about each folder of each path.  The program gets a mount of its own, whose
answers the kernel keeps for a second, and which joins small writes.  That mount ends with it, since both have
their own namespaces.
"""

import os
from typing import NoReturn

from .layout import BULK_VOLFILE, MOUNT, MOUNT_VOLFILE

UNSHARE = ("unshare", "--mount", "--pid", "--kill-child", "--")


def command(*words: str, cwd: str = "/") -> list[str]:
    """The command line that runs a program so, in that folder."""
    # A node gets this program before `up` configures its volumes.
    volfile = BULK_VOLFILE if os.path.exists(BULK_VOLFILE) else MOUNT_VOLFILE
    mount = f"glusterfs --secure-mgmt --log-file=/dev/null --volfile={volfile} {MOUNT} </dev/null >/dev/null"
    return [*UNSHARE, "sh", "-c", f'{mount} && cd "$0" && exec "$@"', cwd, *words]


def main(arguments: list[str]) -> NoReturn:
    os.execvp(UNSHARE[0], command(*arguments))
