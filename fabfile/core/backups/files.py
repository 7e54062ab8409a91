"""The files that a node needs for backups.  node/backups/settings.py has the same paths."""

import json
from collections.abc import Mapping

from ..files.contents import Files
from ..spec.cluster import ClusterSpec
from ..templates import text
from . import folders, places
from .places import Access, Repository

_UNIT = "/etc/systemd/system/sirikata-backups"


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

    settings: dict[str, object] = {
        "secrets": places.repository(place, places.SECRETS, spec.id, access),
        "certificates": bool(access.passphrase),
        "redis": {redis.id: repository(redis.repository) for redis in spec.redis},
        "folders": [
            folders.settings(held, repository(held.repository)) for held in folders.of(spec.services)
        ],
    }
    return wanted | {
        f"{places.ETC}/settings.json": (json.dumps(settings, sort_keys=True), 0o600),
        f"{_UNIT}.service": (text("backups/hourly.service"), 0o644),
        f"{_UNIT}.timer": (text("backups/hourly.timer"), 0o644),
    }
