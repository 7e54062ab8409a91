"""The files of volumes on a node.

All volumes are folders of one GlusterFS file system.  Its volume files are those that glusterd would write,
without the translators of features that are not used.
"""

import hashlib
import json
from collections.abc import Collection, Mapping

from ...node.shared.backups import Repository
from ...node.shared.contract import (
    BRICK_UNIT,
    COMPARE_TIMER,
    GLUSTER_PORT,
    HEAL_UNIT,
    MOUNT_UNIT,
    VOLUME_BACKUP_TIMER,
)
from ...node.shared.volumes import layout
from ...node.shared.volumes.settings import Settings
from ..files.contents import Files
from ..spec import replicas
from ..spec.cluster import ClusterSpec
from ..spec.node import Node
from ..spec.volume import Volume
from ..templates import render, text

_UNITS = "/etc/systemd/system"

# The files that each unit reads when it starts.
_INPUTS = {
    MOUNT_UNIT: (layout.MOUNT_VOLFILE,),
    BRICK_UNIT: (f"{layout.ETC}/brick.vol",),
    HEAL_UNIT: (f"{layout.ETC}/heal.vol",),
}
_CERTIFICATES = (f"{layout.ETC}/ca.crt", f"{layout.ETC}/node.pem")

# The percent of a replica's disk that volumes cannot fill.
_RESERVE = 10


def volume_id(spec: ClusterSpec) -> str:
    """The UUID of the file system, which each replica has on its disk."""
    digits = hashlib.sha256(spec.id.encode()).hexdigest()
    return "-".join([digits[:8], digits[8:12], digits[12:16], digits[16:20], digits[20:32]])


def files(
    spec: ClusterSpec, node: Node, tls: Mapping[str, str], repositories: Mapping[str, Repository]
) -> Files:
    """`tls`: the texts of ca.crt and node.pem.  `repositories`: of the volumes that have backups, by name."""
    values = {
        "id": volume_id(spec),
        "folder": layout.ETC,
        "brick": layout.BRICK,
        "port": GLUSTER_PORT,
        "family": "inet6" if ":" in node.address else "inet",
        "holders": {f"replica-{number}": host for number, host in enumerate(replicas.hosts(spec))},
    }
    settings: Settings = {
        "node": node.name,
        "holders": spec.holder_names,
        "reserve": _RESERVE,
        "compares": node.name == comparer(spec),
        "disks": {volume.name: volume.backup_pause for volume in spec.volumes if volume.disk},
        "volumes": {volume.name: repositories.get(volume.name) for volume in spec.volumes},
    }
    public = {
        layout.MOUNT_VOLFILE: render("volumes/client.vol.j2", is_healer=False, **values),
        layout.BULK_VOLFILE: render("volumes/bulk.vol.j2", is_healer=False, **values),
        layout.MOUNT_UNIT_FILE: text("volumes/mount.service"),
        layout.DISK_UNIT_FILE: text("volumes/disk.service"),
        f"{_UNITS}/{VOLUME_BACKUP_TIMER}": text("volumes/backup.timer"),
        f"{_UNITS}/{layout.BACKUP_UNIT}": text("volumes/backup.service"),
    }
    if node.index in spec.holders:
        public |= {
            f"{layout.ETC}/brick.vol": render("volumes/brick.vol.j2", **values),
            f"{layout.ETC}/heal.vol": render("volumes/client.vol.j2", is_healer=True, **values),
            f"{_UNITS}/{BRICK_UNIT}": text("volumes/brick.service"),
            f"{_UNITS}/{HEAL_UNIT}": text("volumes/heal.service"),
        }
    if node.name == comparer(spec):
        public |= {
            f"{_UNITS}/{COMPARE_TIMER}": text("volumes/compare.timer"),
            f"{_UNITS}/{layout.COMPARE_UNIT}": text("volumes/compare.service"),
        }
    private = {f"{layout.ETC}/{name}": content for name, content in tls.items()}
    private[layout.SETTINGS] = json.dumps(settings, sort_keys=True)
    return {
        **{path: (content, 0o644) for path, content in public.items()},
        **{path: (content, 0o600) for path, content in private.items()},
    }


def comparer(spec: ClusterSpec) -> str:
    """The node that compares the replicas, which needs all of them; empty if there is only one."""
    return spec.holder_names[0] if len(spec.holders) > 1 else ""


def units(*, is_holder: bool, compares: bool = False) -> list[str]:
    """The units that run on a node."""
    of_replica = [BRICK_UNIT, HEAL_UNIT] if is_holder else []
    names = [*of_replica, MOUNT_UNIT, VOLUME_BACKUP_TIMER]
    return [*names, COMPARE_TIMER] if compares else names


def readers(paths: Collection[str]) -> list[str]:
    """The units that have to restart for a change of those files."""
    return [
        unit
        for unit, inputs in _INPUTS.items()
        if any(path in paths for path in (f"{_UNITS}/{unit}", *inputs, *_CERTIFICATES))
    ]


def arguments(volume: Volume) -> dict[str, object]:
    """A volume for the nodes' actions that give it new files."""
    return {"volume": volume.name, "disk": volume.disk_bytes}
