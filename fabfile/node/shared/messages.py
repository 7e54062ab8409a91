"""The values that the tool and the programs on the nodes send each other as JSON.

They are not in contract.py, since the resource agent imports that for each operation, and dataclasses load
slowly.  Either side may be older than the other, so a new field needs a default.
"""

from dataclasses import dataclass

from .contract import VOLUMES_FOLDER

# Local nodes have no power of their own, and a replica in memory returns empty, like a new disk.
NEVER_BEHIND = ("overlay", "tmpfs")

# Bytes that a node must have free beside a copy of a database, for its WAL.
COPY_RESERVE = 1 << 30


@dataclass(frozen=True)
class CopyOrder:
    """The database `source` is to become `name`, and all of it the `owner`'s.

    `standby_room`: the free bytes of the nodes that follow the primary.
    """

    source: str
    name: str
    owner: str
    standby_room: dict[str, int]


@dataclass(frozen=True)
class Danger:
    """A problem that Pacemaker does not see.

    kind  one of those in the nodes' events/incidents/dangers.py
    node  the node that it concerns
    """

    kind: str
    subject: str
    node: str
    text: str


@dataclass(frozen=True, kw_only=True)
class Target:
    """What to restore.

    label     the backup to start from
    timeline  the timeline to follow
    until     the time to stop at, in ISO 8601; empty: the end of the WAL
    last      the segment that the replay must reach, unless it reaches that time
    gap       the name of a missing segment, before which the replay must reach that time
    newest    the highest timeline in the repository
    """

    label: str
    timeline: int
    until: str
    last: int
    gap: str
    newest: int


def storage_weakness(file_system: str) -> str:
    """Why a replica of the volumes cannot write each change at once, and the remedy; empty if it can.

    `file_system`: the columns FSTYPE and OPTIONS of findmnt(8), whose last line is the mount on top.
    """
    kind, options = file_system.split()[-2:] or ("unknown", "")
    if kind not in ("ext3", "ext4", "xfs", *NEVER_BEHIND):
        return f"its file system is {kind}. Give {VOLUMES_FOLDER} a disk with ext4"
    # XFS applies chattr(1)'s flag S only to the content of files.
    if kind == "xfs" and "wsync" not in options.split(","):
        return "its XFS lacks the mount option wsync. Add it, and restart that node"
    return ""


@dataclass(frozen=True, kw_only=True)
class VolumeState:
    """A volume, as one node sees it.

    size          bytes in the node's replica; None if it has none, or has not counted them
    backed_up     the time of its last backup, in seconds since 1970; `backup_error`: of a later attempt
    misnumbered   its owner's name, if that user has another id on this node than `owner_id`
    can_renumber  whether that user can get the id without harm
    disk          the bytes of its replicated disk, or 0; `paused`: the seconds of its last backup's pause
    locked        if this node has that disk, the replicas that get its writes.  `size` and `free` are then
                  those inside the disk
    is_claimed    whether something else than a service keeps that disk on this node
    is_settling   whether this node compares the replicas of that disk before it mounts it
    compared      an estimate of the bytes that it has done of that
    databases     the paths of some SQLite databases among its plain files, if the node has a replica
    """

    size: int | None = None
    backed_up: float = 0
    backup_error: str = ""
    misnumbered: str = ""
    owner_id: int = 0
    can_renumber: bool = False
    disk: int = 0
    locked: tuple[int, ...] = ()
    free: int | None = None
    paused: float = 0
    is_claimed: bool = False
    is_settling: bool = False
    compared: int = 0
    databases: tuple[str, ...] = ()

    def sqlite_problem(self, path: str) -> str:
        """What to do about an SQLite database among its plain files."""
        return (
            f"{path!a} is an SQLite database, which needs a replicated disk. {self.disk_advice()}."
            " If no program changes that file, make it read-only instead: chmod a-w"
        )

    def disk_advice(self) -> str:
        """The line that gives it a replicated disk, with room for twice its files."""
        gibibytes = (2 * (self.size or 0) >> 30) + 1
        return f"Add 'disk: {gibibytes}G' to the volume, and run `up --file`"

    def lacks(self, replica: int) -> bool:
        """Whether this node writes to it as a disk, but not to that replica."""
        return bool(self.locked) and replica not in self.locked


def broken_link(node: str, unreached: list[str]) -> str:
    """Why a node keeps away from the others: node/quorum/isolation.py."""
    return (
        f"the link between {node} and {', '.join(unreached)} has failed, so {node} has left the cluster."
        " Check their network and firewalls; it returns by itself once the link has worked for a while"
    )
