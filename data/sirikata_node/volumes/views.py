"""Private mounts that show each replica by itself, and one that heals on request.

Paths are relative to the top of the file system.  Replicas are named by their numbers.
"""

import errno
import hashlib
import os
import re
import stat
import struct
from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple

from .. import files
from ..actions import must
from . import layout

# Seconds for which the kernel answers from a listing, instead of asking about each file.
CACHED = 1
# The errors of a path that has been renamed or deleted.
GONE = (errno.ENOENT, errno.ESTALE, errno.ENOTDIR, errno.ELOOP)

_FOLDER = f"{layout.RUNTIME}/views"
_HEALING = f"{_FOLDER}/healing"
_PIECE = 1 << 20  # bytes


class Entry(NamedTuple):
    """`identity` is the number of the inode, which GlusterFS derives from the id of a file."""

    identity: int
    mode: int
    uid: int
    gid: int
    size: int

    @classmethod
    def of(cls, status: os.stat_result) -> "Entry":
        size = 0 if stat.S_ISDIR(status.st_mode) else status.st_size
        return cls(status.st_ino, status.st_mode, status.st_uid, status.st_gid, size)


class Changes(NamedTuple):
    """The counters of an attribute `trusted.afr.*`."""

    data: int = 0
    metadata: int = 0
    entries: int = 0


def mount(replicas: Sequence[int]) -> None:
    """The caller has namespaces of its own, with which the mounts end.  Raises Failure."""
    os.makedirs(_FOLDER, exist_ok=True)
    must("mount", "--types=tmpfs", "--options=mode=700", "views", _FOLDER)
    # The clients of the replicas, then the translator that joins them.
    translators = re.findall(r"(?ms)^volume replica.*?^end-volume\n", files.read_text(layout.MOUNT_VOLFILE))
    for replica in replicas:
        _mount(place(replica, ""), translators[replica], CACHED)
    heals = [f"--xlator-option=replicate.{kind}-self-heal=on" for kind in ("entry", "data")]
    _mount(_HEALING, "".join(translators), 0, *heals)


def _mount(folder: str, volfile: str, cached: int, *more: str) -> None:
    os.mkdir(folder)
    files.replace(f"{folder}.vol", volfile.encode())
    caches = [f"--attribute-timeout={cached}", f"--entry-timeout={cached}", "--fopen-keep-cache=off"]
    options = ["--secure-mgmt", "--log-file=/dev/null", "--lru-limit=8192", *caches, *more]
    must("glusterfs", *options, f"--volfile={folder}.vol", folder)
    # A service's link must not lead root elsewhere.
    must("mount", "--options=remount,bind,nosymfollow,nodev", folder)


def place(replica: int, path: str) -> str:
    return os.path.normpath(f"{_FOLDER}/{replica}/{path}")


def entry(replica: int, path: str) -> Entry | None:
    try:
        return Entry.of(os.lstat(place(replica, path)))
    except FileNotFoundError:
        return None


def listing(replica: int, folder: str) -> dict[str, Entry]:
    """The entries of a folder by their paths, without those of GlusterFS itself."""
    entries = {}
    with os.scandir(place(replica, folder)) as children:
        for child in children:
            if folder or not child.name.startswith("."):
                with suppress(FileNotFoundError):
                    entries[os.path.join(folder, child.name)] = Entry.of(child.stat(follow_symlinks=False))
    return entries


def checksum(replica: int, path: str) -> str:
    digest = hashlib.sha256()
    with open(os.open(place(replica, path), os.O_RDONLY | os.O_NONBLOCK), "rb", buffering=0) as file:
        while piece := file.read(_PIECE):
            digest.update(piece)
    return digest.hexdigest()


def marks(replica: int, path: str, name: str) -> Changes:
    """The changes that `replica-N` lacks, or for `dirty` those that have begun and not ended."""
    try:
        value = os.getxattr(place(replica, path), f"trusted.afr.{name}", follow_symlinks=False)
    except OSError as error:
        if error.errno != errno.ENODATA:
            raise
        return Changes()
    return Changes(*struct.unpack("!3i", value))


def blame(replica: int, path: str, outdated: int) -> None:
    """Let a replica note that another one lacks the content of a file."""
    value = struct.pack("!3i", *Changes(data=1))
    os.setxattr(place(replica, path), f"trusted.afr.replica-{outdated}", value, follow_symlinks=False)


def heal(path: str) -> None:
    """Create a path in the replica that lacks it, and heal what its marks say.  The caller checks the result.

    `gluster volume heal split-brain` asks for this attribute, too.  Without a policy, that is a plain heal.
    """
    with suppress(OSError):
        os.getxattr(f"{_HEALING}/{path}", "glusterfs.heal-sbrain", follow_symlinks=False)
