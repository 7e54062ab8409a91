"""volumes.bulk COMMAND...: runs a program that works on many files of volumes, several times as fast.

The node's mount asks all replicas about each folder of each path.  The program gets a mount of its own, whose
answers the kernel keeps for a second.  That mount ends with it, since both have their own namespaces.
"""

import os
from typing import NoReturn

from .layout import MOUNT, MOUNT_VOLFILE

UNSHARE = ("unshare", "--mount", "--pid", "--kill-child", "--")
_MOUNT = (
    f"glusterfs --secure-mgmt --log-file=/dev/null --volfile={MOUNT_VOLFILE} {MOUNT} </dev/null >/dev/null"
)


def command(*words: str, cwd: str = "/") -> list[str]:
    """The command line that runs a program so, in that folder."""
    return [*UNSHARE, "sh", "-c", f'{_MOUNT} && cd "$0" && exec "$@"', cwd, *words]


def main(arguments: list[str]) -> NoReturn:
    os.execvp(UNSHARE[0], command(*arguments))
