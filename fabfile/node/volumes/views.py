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
from ..shared.volumes import layout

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


class Listing(NamedTuple):
    """The `entries` of a folder by path, and the paths that `vanished` while it was read, by identity."""

    entries: dict[str, Entry]
    vanished: dict[int, str]


class Changes(NamedTuple):
    """The counters of an attribute `trusted.afr.*`."""

    data: int = 0
    metadata: int = 0
    entries: int = 0


def mount(replicas: Sequence[int]) -> None:
    """The caller has namespaces of its own, with which the mounts end.  Raises Failure."""
    prepare()
    for replica in replicas:
        mount_replica(replica)
    heals = [f"--xlator-option=replicate.{kind}-self-heal=on" for kind in ("entry", "data")]
    mount_volfile("healing", "".join(translators()), 0, *heals)


def prepare() -> None:
    """Make the private folder of the mounts.  Raises Failure."""
    # Containers, such as local nodes, boot without the device, and a replica starts before the node's mount.
    with suppress(FileExistsError):
        os.mknod("/dev/fuse", stat.S_IFCHR | 0o600, os.makedev(10, 229))
    os.makedirs(_FOLDER, exist_ok=True)
    must("mount", "--types=tmpfs", "--options=mode=700", "views", _FOLDER)


def translators() -> list[str]:
    """From this node's volume file: the clients of the replicas, then the translator that joins them."""
    return re.findall(r"(?ms)^volume replica.*?^end-volume\n", files.read_text(layout.MOUNT_VOLFILE))


def only(replicas: Sequence[int]) -> str:
    """A volume file in which the other replicas refuse at once.  A silent one would cost ten seconds."""
    *clients, replicate = translators()
    for other in set(range(len(clients))).difference(replicas):
        clients[other] = re.sub(r"remote-host \S+", "remote-host localhost", clients[other])
        clients[other] = re.sub(r"remote-port \S+", "remote-port 1", clients[other])
    return "".join([*clients, replicate])


def mount_replica(replica: int) -> None:
    mount_volfile(str(replica), translators()[replica], CACHED)


def mount_volfile(name: str, volfile: str, cached: int, *more: str) -> str:
    """Returns the folder.  `cached` is in seconds, and `more` are options of glusterfs(8)."""
    folder = f"{_FOLDER}/{name}"
    os.mkdir(folder)
    files.replace(f"{folder}.vol", volfile.encode())
    caches = [f"--attribute-timeout={cached}", f"--entry-timeout={cached}", "--fopen-keep-cache=off"]
    options = ["--secure-mgmt", "--log-file=/dev/null", "--lru-limit=8192", *caches, *more]
    preload = f"LD_PRELOAD={':'.join(layout.HEALING_PRELOADS)}"
    must("env", preload, "glusterfs", *options, f"--volfile={folder}.vol", folder)
    # A service's link must not lead root elsewhere.
    must("mount", "--options=remount,bind,nosymfollow,nodev", folder)
    return folder


def place(replica: int, path: str) -> str:
    return os.path.normpath(f"{_FOLDER}/{replica}/{path}")


def entry(replica: int, path: str) -> Entry | None:
    try:
        return Entry.of(os.lstat(place(replica, path)))
    except FileNotFoundError:
        return None


def listing(replica: int, folder: str) -> Listing:
    """The content of a folder, without the files of GlusterFS itself."""
    content = Listing({}, {})
    with os.scandir(place(replica, folder)) as children:
        for child in children:
            if folder or not child.name.startswith("."):
                path = os.path.join(folder, child.name)
                try:
                    content.entries[path] = Entry.of(child.stat(follow_symlinks=False))
                except FileNotFoundError:
                    content.vanished[child.inode()] = path
    return content


def checksum(replica: int, path: str) -> str:
    digest = hashlib.sha256()
    with open(os.open(place(replica, path), os.O_RDONLY | os.O_NONBLOCK), "rb", buffering=0) as file:
        while piece := file.read(_PIECE):
            digest.update(piece)
    return digest.hexdigest()


def marks(replica: int, path: str, name: str) -> Changes:
    """The changes that `replica-N` lacks, or for `dirty` those that have begun and not ended."""
    value = _attribute(replica, path, f"trusted.afr.{name}")
    return Changes(*struct.unpack("!3i", value)) if value else Changes()


def _attribute(replica: int, path: str, name: str) -> bytes:
    """Empty if the file lacks it."""
    try:
        return os.getxattr(place(replica, path), name, follow_symlinks=False)
    except OSError as error:
        if error.errno != errno.ENODATA:
            raise
        return b""


def blame(replica: int, path: str, outdated: int) -> None:
    """Let a replica note that another one lacks the content of a file."""
    value = struct.pack("!3i", *Changes(data=1))
    os.setxattr(place(replica, path), f"trusted.afr.replica-{outdated}", value, follow_symlinks=False)


def is_incomplete(replica: int) -> bool:
    """Whether no comparison has yet found that a new replica has all files."""
    return _attribute(replica, "", layout.INCOMPLETE) == b"1"


def declare_complete(replica: int) -> None:
    os.removexattr(place(replica, ""), layout.INCOMPLETE)


def heal(path: str) -> None:
    """Create a path where it is missing, and heal what its marks say.  The caller checks the result."""
    with suppress(OSError):
        request_healing(f"{_HEALING}/{path}")


def request_healing(file: str) -> None:
    """Heal a file of a mount, and wait for that.  Raises OSError.

    `gluster volume heal split-brain` asks for this attribute, too.  Without a policy, that is a plain heal.
    """
    try:
        os.getxattr(file, "glusterfs.heal-sbrain", follow_symlinks=False)
    except OSError as error:
        if error.errno != errno.ENODATA:
            raise
