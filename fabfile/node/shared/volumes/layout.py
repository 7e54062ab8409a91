"""Where volumes are on a node.

MOUNT/volumes/NAME/files        what services see; a volume exists once this folder or its image does
                  /disk         the image of a replicated disk, whose own folder `files` then counts
                  /owner        the name and the id of the user who writes there
                  /filled       `done` once nothing may fill it any more
                  /backup.json  the last backup
                  /untouched    exists while nothing has started since a copy to or from a disk began
                  /incoming     files on their way into the volume
                  /outgoing     files on their way out
MOUNT/aside/TIME-NODE/NAME      the versions of a node's replica that have lost a comparison
MOUNT/.generation-NUMBER        its size is the generation that the replica of that number has reached
MOUNT/.waiting-ID               exists until a node with a replica has settled the unfinished writes
"""

from collections.abc import Iterable

from ..contract import (
    BRICK_UNIT,
    COMPARE_TIMER,
    HEAL_UNIT,
    MOUNT_UNIT,
    VOLUME_BACKUP_TIMER,
    VOLUME_SETTINGS,
    VOLUMES_FOLDER,
)

ETC = VOLUME_SETTINGS
SETTINGS = f"{ETC}/settings.json"
MOUNT_VOLFILE = f"{ETC}/mount.vol"
BULK_VOLFILE = f"{ETC}/bulk.vol"
# Only root may enter it.
ROOT = VOLUMES_FOLDER
BRICK = f"{ROOT}/brick"
MOUNT = f"{ROOT}/mount"
# Until `up` has replaced a mount with a cache, services with `:direct` get this second one.
DIRECT = f"{ROOT}/direct"
MOUNTS = (MOUNT, DIRECT)
# The mount points of replicated disks.
DISKS = f"{ROOT}/disks"
DISK_RUNTIME = "/run/sirikata-volumes-disks"
DISK_UNIT_FILE = "/etc/systemd/system/sirikata-volumes-disk@.service"
# After the name of a volume, for the files or the image in its folder `incoming`.
INCOMING = ".incoming"
ASIDE = f"{MOUNT}/aside"
# An attribute of the top folder of a new replica.  GlusterFS's healer copies no attribute with this prefix.
INCOMPLETE = "trusted.afr.incomplete"
# Empty in a new replica, and absent in one from an earlier version.
GENERATION = f"{BRICK}/.glusterfs/generation"
RUNTIME = "/run/sirikata-volumes"
# For clients that heal.  Their sources explain them, and the healer's unit has the same list.
HEALING_PRELOADS = (
    "/usr/local/lib/sirikata-cluster/gluster-sources.so",
    "/usr/local/lib/sirikata-cluster/gluster-zeros.so",
)

DIRECT_UNIT = "sirikata-volumes-direct.service"
MOUNT_UNIT_FILE = f"/etc/systemd/system/{MOUNT_UNIT}"
BACKUP_UNIT = "sirikata-volumes-backup.service"
COMPARE_UNIT = "sirikata-volumes-compare.service"
UNITS = (
    DIRECT_UNIT,
    MOUNT_UNIT,
    HEAL_UNIT,
    BRICK_UNIT,
    VOLUME_BACKUP_TIMER,
    BACKUP_UNIT,
    COMPARE_TIMER,
    COMPARE_UNIT,
)


def home(volume: str, root: str = MOUNT) -> str:
    return f"{root}/volumes/{volume.replace(INCOMING, '/incoming')}"


def files_of(volume: str, root: str = MOUNT) -> str:
    return f"{home(volume, root)}/files"


def image(disk: str, root: str = MOUNT) -> str:
    return f"{home(disk, root)}/disk"


def is_image(path: str) -> bool:
    """For a path below the top of the file system."""
    parts = path.split("/")
    return parts[0] == "volumes" and parts[2:] in (["disk"], ["incoming", "disk"])


def disk_unit(disk: str) -> str:
    return f"sirikata-volumes-disk@{disk}.service"


def locks_file(disk: str) -> str:
    """While this node has a disk mounted, it lists the replicas that get the writes."""
    return f"{DISK_RUNTIME}/{disk}/locks.json"


def settling_file(disk: str) -> str:
    """It exists while this node compares the replicas of a disk, and has the bytes that are done."""
    return f"{DISK_RUNTIME}/{disk}/settling"


def error_file(disk: str) -> str:
    return f"{DISK_RUNTIME}/{disk}.error"


def names(paths: Iterable[str]) -> list[str]:
    """Paths below the top of the file system as messages have them: VOLUME:/PATH, printable."""
    short = [path.removeprefix("volumes/").replace("/files", ":", 1) for path in paths]
    return [name if name.isprintable() else ascii(name)[1:-1] for name in short]
