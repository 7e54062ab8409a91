"""The files that a node needs for backups."""

import json
from collections.abc import Mapping

from ...node.shared.backups import SETTINGS_FILE, TIMER, UNIT, Repository, Settings
from ..files.contents import Files
from ..spec.cluster import ClusterSpec
from ..templates import text
from . import folders, places
from .places import Access

_UNITS = "/etc/systemd/system"


def authority(access: Access) -> Files:
    return {access.ca_file: (access.ca, 0o644)} if access.ca else {}


def files(spec: ClusterSpec, by_place: Mapping[str, Access]) -> Files:
    """The text and the mode of each file, by its path; none for most clusters without the key `backup`."""
    wanted: dict[str, tuple[str, int]] = {}
    for access in by_place.values():
        wanted.update(authority(access))
    place = spec.writable(spec.backup.to)
    if not place:
        return wanted

    access = by_place[place]

    def repository(name: str) -> Repository:
        return places.scheduled(places.repository(place, name, spec.id, access), spec.backup)

    settings: Settings = {
        "secrets": places.repository(place, places.SECRETS, spec.id, access),
        "certificates": bool(access.passphrase),
        "redis": {redis.id: repository(redis.repository) for redis in spec.redis},
        "folders": [
            folders.settings(held, repository(held.repository)) for held in folders.of(spec.services)
        ],
    }
    return wanted | {
        SETTINGS_FILE: (json.dumps(settings, sort_keys=True), 0o600),
        f"{_UNITS}/{UNIT}": (text("backups/hourly.service"), 0o644),
        f"{_UNITS}/{TIMER}": (text("backups/hourly.timer"), 0o644),
    }
